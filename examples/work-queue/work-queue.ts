/**
 * A work queue in three prefixes:
 *
 * - `queue/tasks/ID` is a task that has no result yet.
 * - `queue/claims/ID` is the lock of the worker that runs it, which expires if that worker dies.
 * - `queue/results/ID` replaces the task, and is written exactly once. It stays until you delete it.
 *
 * Each worker keeps a live map of the tasks, so looking for work takes no request. It tries the tasks that are due in the
 * order of their ids. That suits a few workers, and a queue that fits into their memory.
 *
 * For priorities, delays, flows and a dashboard, use BullMQ on Quorate: see docs/guides/bullmq.md.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Live, Lock, QuorateClient, Values } from 'quorate';

type Task = { readonly input: string; readonly attempts: number; readonly dueAtMs: number };
type LiveTasks = Live<ReadonlyMap<string, Task>>;
export type Result =
  | { readonly status: 'done'; readonly attempts: number; readonly output: string }
  | { readonly status: 'failed'; readonly attempts: number; readonly error: string };

export type Attempt = {
  readonly id: string;
  readonly input: string;
  /** It is 1 for the first attempt. */
  readonly attempt: number;
  /** Aborts when the claim is lost. Another worker may then run the task. */
  readonly signal: AbortSignal;
};

/**
 * A worker can die after its work and before its result is stored, so a task may run again. Use `id` as the
 * idempotency key of any effect outside Quorate. A handler that awaits forever keeps its claim, so give its calls
 * timeouts. A handler that blocks the event loop for longer than `claimTtlSeconds` loses its claim, because the
 * client cannot renew it. Its result is then discarded and the task runs again, so do such work in a worker thread.
 */
export type Handler = (attempt: Attempt) => Promise<string>;

export type WorkOptions = {
  /** Stops the worker after its present task. */
  readonly signal: AbortSignal;
  /** Gets the errors of the handler and of the cluster. The worker goes on after both. */
  readonly onError: (error: unknown) => void;
};

const attemptsMax = 3;
const claimTtlSeconds = 3;
const retryDelayMs = 1000;
const pollIntervalMs = 500;

export class WorkQueue {
  readonly results: Values<Result>;
  readonly #tasks: Values<Task>;
  readonly #client: QuorateClient;

  constructor(client: QuorateClient) {
    this.results = client.values<Result>('queue/results/');
    this.#tasks = client.values<Task>('queue/tasks/');
    this.#client = client;
  }

  /** Resolves to false if the id has a task or a result already, so it is safe to retry. */
  async add(id: string, input: string): Promise<boolean> {
    return this.#client.transact(async (tx) => {
      const [task, result] = await Promise.all([this.#tasks.in(tx).get(id), this.results.in(tx).get(id)]);
      if (task !== undefined || result !== undefined) return false;
      await this.#tasks.in(tx).put(id, { input, attempts: 0, dueAtMs: 0 });
      return true;
    });
  }

  /** Runs one task at a time, so that a task that kills the process uses up no attempts of other tasks. */
  async work(handler: Handler, { signal, onError }: WorkOptions): Promise<void> {
    let tasks: LiveTasks | undefined;
    try {
      while (!signal.aborted) {
        try {
          tasks ??= await this.#tasks.liveMap();
          if (await this.#runNext(tasks, handler)) continue;
          const problem = tasks.outage ?? tasks.errors[0];
          if (problem !== undefined) onError(problem);
        } catch (error) {
          onError(error);
        }
        await sleep(pollIntervalMs);
      }
    } finally {
      await tasks?.close();
    }
  }

  /** Resolves to false if it could claim no task. */
  async #runNext(tasks: LiveTasks, handler: Handler): Promise<boolean> {
    // An outdated map would offer the same finished task again and again.
    if (!tasks.isInTouch) return false;
    const nowMs = Date.now();
    const due: string[] = [];
    for (const [id, { dueAtMs }] of tasks.current) if (dueAtMs <= nowMs) due.push(id);
    for (const id of due.sort()) {
      const claim = await this.#client.tryLock(`queue/claims/${id}`, { ttlSeconds: claimTtlSeconds });
      if (claim === null) continue;
      try {
        await this.#run(id, claim, handler);
      } finally {
        await claim.release();
      }
      return true;
    }
    return false;
  }

  /** Every write has the condition `held`, so a worker that has lost its claim changes nothing. */
  async #run(id: string, claim: Lock, handler: Handler): Promise<void> {
    const { held, lost } = claim;
    // The live map lags a little, and another worker may have run the task before the claim.
    const task = await this.#tasks.get(id);
    if (task === undefined || task.dueAtMs > Date.now()) return;
    if (task.attempts >= attemptsMax) {
      const error = 'the last worker died or could not store its result';
      return this.#finish(id, claim, { status: 'failed', attempts: task.attempts, error });
    }

    // Count the attempt before it begins. Otherwise a task that kills its worker would be retried forever.
    const attempts = task.attempts + 1;
    await this.#tasks.put(id, { ...task, attempts }, { held });
    let output: string;
    try {
      output = await handler({ id, input: task.input, attempt: attempts, signal: lost });
    } catch (cause) {
      if (attempts < attemptsMax) {
        await this.#tasks.put(id, { ...task, attempts, dueAtMs: Date.now() + retryDelayMs }, { held });
      } else {
        await this.#finish(id, claim, { status: 'failed', attempts, error: String(cause) });
      }
      throw new Error(`attempt ${attempts} of the task ${id} failed: ${String(cause)}`, { cause });
    }
    await this.#finish(id, claim, { status: 'done', attempts, output });
  }

  /** One transaction replaces the task with its result, so no later claim finds the task. */
  async #finish(id: string, { held }: Lock, result: Result): Promise<void> {
    await this.#client.transact(
      async (tx) => {
        await this.results.in(tx).put(id, result);
        this.#tasks.in(tx).delete(id);
      },
      { held },
    );
  }
}
