import assert from 'node:assert/strict';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { createSecretFile } from '@quorate/certificates/secret';
import { type OpenMemberOptions, QuorateClient } from 'quorate';
import { eventually } from '../../system/harness/eventually.ts';
import { freePorts } from '../../system/harness/free-ports.ts';
import { hostOf, SharingProcess } from '../../system/harness/sharing-process.ts';
import { createBulk } from './bulk.ts';
import { type Ending, LoadedProcesses } from './loaded-processes.ts';
import type { WorkerCommands } from './worker-program.ts';

const program = join(import.meta.dirname, 'worker-program.ts');
export const memberNames = ['a', 'b', 'c'] as const;

export type MemberName = (typeof memberNames)[number];
export type Worker = {
  readonly name: string;
  readonly member: MemberName;
  readonly process: SharingProcess<WorkerCommands>;
  leaseId: bigint | null;
};

/** Three members, the processes that share their directories, and a client of each member that never becomes a host. */
export class SharedCluster extends LoadedProcesses<Worker> {
  readonly directory: string;
  readonly backupUrl: string;
  readonly observers: readonly [QuorateClient, ...QuorateClient[]];
  readonly clients: Readonly<Record<MemberName, QuorateClient>>;
  readonly #seed: number;
  #addresses: Record<string, string> = {};
  #startCount = 0;

  constructor(directory: string, seed: number) {
    super();
    this.directory = directory;
    this.backupUrl = pathToFileURL(join(directory, 'backup')).href;
    this.#seed = seed;
    const clientOf = (name: MemberName): QuorateClient =>
      new QuorateClient({ endpoints: [`unix://${join(directory, name, 'sockets/client.sock')}`] });
    this.clients = { a: clientOf('a'), b: clientOf('b'), c: clientOf('c') };
    this.observers = [this.clients.a, this.clients.b, this.clients.c];
  }

  async start(): Promise<void> {
    await createSecretFile(join(this.directory, 'cluster.secret'));
    const [a = '', b = '', c = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    this.#addresses = { a, b, c };
    await Promise.all([...memberNames, ...memberNames].map(async (member) => this.open(member)));
    await createBulk(this.clients.a);
    await this.startLoads();
  }

  /** Starts a process, which has no load yet. That needs no majority. */
  async open(member: MemberName): Promise<void> {
    const options: OpenMemberOptions = {
      dataDir: join(this.directory, member),
      name: member,
      members: this.#addresses,
      clusterSecret: join(this.directory, 'cluster.secret'),
      backupUrl: this.backupUrl,
      // The log reaches its full length early in the run.
      settings: { 'snapshot-count': 2_000 },
    };
    const name = `${member}${(this.#startCount += 1)}`;
    const process = SharingProcess.start<WorkerCommands>('process', program);
    this.running.add({ name, member, process, leaseId: null });
    await process.call('open', options, this.directory, name);
  }

  /** Starts the load in the new processes, and frees the locks that ended processes hold with a long lease. */
  async startLoads(): Promise<void> {
    for (const worker of this.running) {
      const seed = this.#seed + Number(worker.name.slice(1));
      worker.leaseId ??= await worker.process.call('startLoad', worker.name, seed);
    }
    await this.revokeOrphanedLeases();
  }

  async replace(worker: Worker, how: Ending): Promise<void> {
    await this.end(worker, how);
    await this.open(worker.member);
    await this.startLoads();
  }

  async rolesOf(member: MemberName): Promise<{ host: Worker; guest: Worker }> {
    const workers = [...this.running].filter((worker) => worker.member === member);
    const hosting = await hostOf(workers.map(({ process }) => process));
    const host = workers.find(({ process }) => process === hosting);
    const guest = workers.find(({ process }) => process !== hosting);
    assert.ok(host !== undefined && guest !== undefined);
    return { host, guest };
  }

  /** The leader writes the backup, so a fault of its host also interrupts the backup. */
  async makeLeader(member: MemberName): Promise<void> {
    const statusOf = async (client: QuorateClient) => client.status(client.endpoints[0] ?? '');
    await eventually(`${member} becomes the leader`, async () => {
      const { memberId } = await statusOf(this.clients[member]);
      for (const client of Object.values(this.clients)) {
        const { isLeader, endpoint } = await statusOf(client);
        if (isLeader && client !== this.clients[member]) await client.moveLeader(endpoint, memberId);
      }
      assert.ok((await statusOf(this.clients[member])).isLeader);
    });
  }
}
