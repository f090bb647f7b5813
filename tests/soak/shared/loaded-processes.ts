import assert from 'node:assert/strict';
import type { QuorateClient } from 'quorate';
import { eventually } from '../../system/harness/eventually.ts';
import { patient } from './bulk.ts';
import type { Progress } from './load-commands.ts';

export const endings = ['kill', 'close', 'exit'] as const;

export type Ending = (typeof endings)[number];

/** A process that has the `LoadCommands`. */
export type Loaded = {
  readonly name: string;
  readonly process: {
    readonly errors: string;
    call(name: 'progress'): Promise<Progress>;
    call(name: 'stopLoad'): Promise<void>;
    end(how: Ending): Promise<void>;
    kill(): Promise<void>;
  };
  /** Null until its load has started. */
  leaseId: bigint | null;
};

/** The processes that put load on one store. Disposal kills them. */
export abstract class LoadedProcesses<Each extends Loaded = Loaded> implements AsyncDisposable {
  /** It has the journals. */
  abstract readonly directory: string;
  abstract readonly backupUrl: string;
  /** A client of each member, which never becomes a host. */
  abstract readonly observers: readonly [QuorateClient, ...QuorateClient[]];
  readonly running: Set<Each> = new Set();
  /** For every process that has ever run, what it has last reported. */
  readonly reported: Map<string, Progress> = new Map();
  readonly #orphanedLeases: bigint[] = [];

  async end(worker: Each, how: Ending): Promise<void> {
    await this.progressOf(worker);
    await worker.process.end(how);
    this.running.delete(worker);
    if (worker.leaseId !== null) this.#orphanedLeases.push(worker.leaseId);
  }

  /** Frees the locks that ended processes hold with a long lease. */
  async revokeOrphanedLeases(): Promise<void> {
    for (const id of this.#orphanedLeases.splice(0)) await this.observers[0].revokeLease(id, patient);
  }

  async progressOf({ name, process }: Each): Promise<Progress> {
    const progress = await process.call('progress');
    this.reported.set(name, progress);
    return progress;
  }

  /** Waits until each of these counts has grown in each of these processes. */
  async awaitProgress(workers: Iterable<Each>, counts: readonly (keyof Progress)[]): Promise<void> {
    const awaitOne = async (worker: Each): Promise<void> => {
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
    if (revision > 0) await this.observers[0].compact(revision, patient);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.observers.map(async (client) => client.close()));
    await Promise.all([...this.running].map(async ({ process }) => process.kill()));
  }
}
