import assert from 'node:assert/strict';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type OpenMemberOptions, QuorateClient } from 'quorate';
import { eventually, HopelessError } from '../../../system/harness/eventually.ts';
import { createBulk } from '../bulk.ts';
import { type Ending, LoadedProcesses } from '../loaded-processes.ts';
import { readHostId } from './host-id.ts';
import type { Installation, ReleaseName } from './installation.ts';
import { ProgramProcess } from './program-process.ts';

type Traits = {
  readonly release?: ReleaseName;
  readonly isRoot?: true;
  readonly hasBackup?: true;
  readonly options?: Partial<OpenMemberOptions>;
};

/** Unless stated, a program has the current release, runs as `nobody`, and gives only `dataDir` and `shared`. */
const kinds = {
  service: { hasBackup: true, options: { thread: true } },
  second: {},
  'old-service': { release: '2.0.0', hasBackup: true },
  'old-second': { release: '2.0.0' },
  script: {},
  'client-script': { options: { mayHost: false } },
  'old-script': { release: '2.0.0' },
  'root-script': { isRoot: true },
  'root-client-script': { isRoot: true, options: { mayHost: false } },
  'root-backup-script': { isRoot: true, hasBackup: true },
} as const satisfies Record<string, Traits>;

export type Kind = keyof typeof kinds;
export type Program = {
  readonly name: string;
  readonly kind: Kind;
  readonly process: ProgramProcess;
  leaseId: bigint | null;
};

/** One store, and the programs that share it. Between two faults, two workers of the service, the second program and one of 2.0.0 run. */
export class UntidyMachine extends LoadedProcesses<Program> {
  readonly installation: Installation;
  readonly directory: string;
  readonly dataDir: string;
  readonly backupDir: string;
  readonly backupUrl: string;
  readonly observers: readonly [QuorateClient];
  /** How many processes of each kind have run. */
  readonly startCounts: Map<Kind, number> = new Map();
  #nextSeed: number;

  constructor(installation: Installation, seed: number) {
    super();
    this.installation = installation;
    this.directory = installation.home;
    this.dataDir = join(this.directory, 'data');
    this.backupDir = join(this.directory, 'backup');
    this.backupUrl = pathToFileURL(this.backupDir).href;
    this.observers = [new QuorateClient({ endpoints: [`unix://${this.dataDir}/sockets/client.sock`] })];
    this.#nextSeed = seed;
  }

  get workers(): readonly Program[] {
    return [...this.running].filter(({ kind }) => kind === 'service');
  }

  get second(): Program {
    return this.#find('second');
  }

  get old(): Program {
    return this.#find('old-service', 'old-second');
  }

  async start(): Promise<void> {
    const first = await this.#open('service');
    await createBulk(this.observers[0]);
    await this.#startLoad(first);
    for (const kind of ['second', 'service', 'old-service'] as const) await this.launch(kind);
  }

  /** Starts a process, and resolves when its load runs. */
  async launch(kind: Kind): Promise<Program> {
    const program = await this.#open(kind);
    await this.#startLoad(program);
    return program;
  }

  /** Starts a script, and ends it when it has written and has held a lock. */
  async runScript(kind: Kind, how: Ending): Promise<void> {
    const script = await this.launch(kind);
    await eventually(`${script.name} does its work`, async () => {
      const { writes, holdings } = await this.progressOf(script);
      assert.ok(writes > 0 && holdings > 0);
    });
    await this.end(script, how);
  }

  /** Waits until a process of one of these kinds is the host. */
  async awaitHost(...wanted: readonly Kind[]): Promise<Program> {
    return eventually(`the host is one of ${wanted.join(', ')}`, () => {
      const complainer = [...this.running].find(({ process }) => process.errors !== '');
      if (complainer !== undefined) throw new HopelessError(`${complainer.name} has printed an error`);
      const pid = readHostId(this.dataDir);
      const host = [...this.running].find(({ process }) => process.pid === pid);
      assert.ok(host !== undefined && wanted.includes(host.kind), `the host is ${host?.name ?? pid}`);
      return host;
    });
  }

  /** A host without the backup must hand over to a service. */
  async lastingHost(): Promise<Program> {
    return this.awaitHost('service', 'old-service');
  }

  #find(...wanted: readonly Kind[]): Program {
    const program = [...this.running].find(({ kind }) => wanted.includes(kind));
    assert.ok(program !== undefined);
    return program;
  }

  async #open(kind: Kind): Promise<Program> {
    const { release = 'current', isRoot, hasBackup, options }: Traits = kinds[kind];
    const count = (this.startCounts.get(kind) ?? 0) + 1;
    this.startCounts.set(kind, count);
    const user = isRoot ? { uid: 0, gid: 0 } : this.installation.nobody;
    const process = ProgramProcess.start(this.installation, release, user);
    const program = { name: `${kind}-${count}`, kind, process, leaseId: null };
    this.running.add(program);
    // The log reaches its full length early in the run.
    const backup = hasBackup && { backupUrl: this.backupUrl, settings: { 'snapshot-count': 2_000 } };
    const all = { dataDir: this.dataDir, shared: true, ...backup, ...options };
    // The hold keeps the store at a version that the old release can host.
    const settings = { 'hold-cluster-version': true, ...all.settings };
    await process.call('open', { ...all, settings }, this.directory, program.name);
    return program;
  }

  async #startLoad(program: Program): Promise<void> {
    const seed = (this.#nextSeed += 1);
    program.leaseId = await program.process.call('startLoad', program.name, seed);
    await program.process.call('startLastingLock', program.name, this.dataDir, seed);
  }
}
