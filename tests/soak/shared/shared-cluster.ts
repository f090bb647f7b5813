import assert from 'node:assert/strict';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { createSecretFile } from '@quorate/certificates/internal';
import { type OpenMemberOptions, QuorateClient } from 'quorate';
import { eventually } from '../../system/harness/eventually.ts';
import { freePorts } from '../../system/harness/free-ports.ts';
import { hostOf, SharingProcess } from '../../system/harness/sharing-process.ts';
import { createBulk, patient } from './bulk.ts';
import type { WorkerCommands } from './worker-program.ts';

const program = join(import.meta.dirname, 'worker-program.ts');
export const memberNames = ['a', 'b', 'c'] as const;
export const endings = ['kill', 'close', 'exit'] as const;

export type MemberName = (typeof memberNames)[number];
export type Ending = (typeof endings)[number];
export type Progress = ReturnType<WorkerCommands['progress']>;
export type Worker = {
  readonly name: string;
  readonly member: MemberName;
  readonly process: SharingProcess<WorkerCommands>;
  leaseId: bigint | null;
};

/** Three members, the processes that share their directories, and a client of each member that never becomes a host. */
export class SharedCluster implements AsyncDisposable {
  readonly directory: string;
  readonly backupUrl: string;
  readonly running: Set<Worker> = new Set();
  /** For every process that has ever run, what it has last reported. */
  readonly reported: Map<string, Progress> = new Map();
  readonly clients: Readonly<Record<MemberName, QuorateClient>>;
  readonly #seed: number;
  #addresses: Record<string, string> = {};
  #orphanedLeases: bigint[] = [];
  #startCount = 0;

  constructor(directory: string, seed: number) {
    this.directory = directory;
    this.backupUrl = pathToFileURL(join(directory, 'backup')).href;
    this.#seed = seed;
    const clientOf = (name: MemberName): QuorateClient =>
      new QuorateClient({ endpoints: [`unix://${join(directory, name, 'sockets/client.sock')}`] });
    this.clients = { a: clientOf('a'), b: clientOf('b'), c: clientOf('c') };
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
    for (const id of this.#orphanedLeases.splice(0)) await this.clients.a.revokeLease(id, patient);
  }

  async end(worker: Worker, how: Ending): Promise<void> {
    await this.progressOf(worker);
    await worker.process.end(how);
    this.running.delete(worker);
    if (worker.leaseId !== null) this.#orphanedLeases.push(worker.leaseId);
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

  async progressOf({ name, process }: Worker): Promise<Progress> {
    const progress = await process.call('progress');
    this.reported.set(name, progress);
    return progress;
  }

  /** Waits until each of these counts has grown in each of these processes. */
  async awaitProgress(workers: Iterable<Worker>, counts: readonly (keyof Progress)[]): Promise<void> {
    const awaitOne = async (worker: Worker): Promise<void> => {
      const before = await this.progressOf(worker);
      await eventually(`process ${worker.name} makes progress`, async () => {
        const now = await this.progressOf(worker);
        for (const count of counts) assert.ok(now[count] > before[count], `${count} stays at ${now[count]}`);
      });
    };
    await Promise.all([...workers].map(awaitOne));
  }

  /** Waits until every loop of every process has made a step. No call needs older history then, so that is compacted. */
  async settle(): Promise<void> {
    const reports = await Promise.all([...this.running].map(async (worker) => this.progressOf(worker)));
    const counts = [
      'increments',
      'transactions',
      'locks',
      'revision',
      'writes',
      'holdings',
      'ranges',
      'rewrites',
    ] as const;
    await this.awaitProgress(this.running, counts);
    // A watch that has delivered nothing yet reports 0.
    const revision = Math.min(...reports.map((report) => report.revision));
    if (revision > 0) await this.clients.a.compact(revision, patient);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(Object.values(this.clients).map(async (client) => client.close()));
    await Promise.all([...this.running].map(async ({ process }) => process.kill()));
  }
}
