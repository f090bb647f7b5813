import type { Message, Persist } from '@quorate/raft';
import type { WriteAheadLog } from '@quorate/storage';
import { DiskDelay } from './delays.ts';
import type { Clock } from '../ports.ts';
import { ReplicaError } from '../replica-error.ts';

/** The events of the persister. */
export type PersisterEvents = {
  /** Everything up to `batch` is durable, and `messages` may be sent. `batch` is null if nothing was written. */
  durable(batch: number | null, messages: readonly Message[]): void;
  /** The disk has failed. The current write may or may not be durable, so the member must stop. */
  failed(error: unknown): void;
};

type Write = { readonly persist: Persist | null; readonly messages: readonly Message[] };

/** An operation on the log between two writes. */
type Task = { readonly run: () => Promise<void>; readonly settle: (error: unknown) => void };

type Item =
  | { readonly kind: 'write'; readonly write: Write }
  | { readonly kind: 'task'; readonly task: Task };

/**
 * Makes the outputs of the core durable in their order, and holds back the messages that depend on them (Raft, figure
 * 2: "updated on stable storage before responding to RPCs").
 *
 * Group commit: everything that is queued during one write goes to the disk as one write with one fsync.
 */
export class Persister {
  readonly delay: DiskDelay;
  readonly #log: WriteAheadLog;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #events: PersisterEvents;
  #queue: Item[] = [];
  #queuedBytes = 0;
  #running: Promise<void> | null = null;
  #stopped = false;

  constructor(log: WriteAheadLog, clock: Pick<Clock, 'monotonicMs'>, events: PersisterEvents) {
    this.delay = new DiskDelay(clock.monotonicMs());
    this.#clock = clock;
    this.#log = log;
    this.#events = events;
  }

  /** The bytes of entries that are not durable yet. */
  get backlogBytes(): number {
    return this.#queuedBytes;
  }

  /** Queues the writes of one output and the messages that depend on them. `flush` starts the write. */
  add(persist: Persist | null, messages: readonly Message[]): void {
    if (persist === null && messages.length === 0) {
      return;
    }
    this.#queue.push({ kind: 'write', write: { persist, messages } });
    this.#queuedBytes += persist === null ? 0 : bytesOf(persist);
  }

  /**
   * Runs `task` when everything that was queued before is durable. Later writes wait for it. If it rejects, the disk
   * has failed. Rejects with `stopped` if the persister is closed before the task starts.
   */
  async exclusive(task: () => Promise<void>): Promise<void> {
    if (this.#stopped) {
      throw stoppedError();
    }
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const settle = (error: unknown): void => (error === null ? resolve() : reject(error));
    this.#queue.push({ kind: 'task', task: { run: task, settle } });
    this.#running ??= this.#run();
    return promise;
  }

  /** Starts to write the queue, unless a write is running, which will write the queue when it ends. */
  flush(): void {
    if (this.#stopped || this.#running !== null || this.#queue.length === 0) {
      return;
    }
    if (this.#queue.every((item) => item.kind === 'write' && item.write.persist === null)) {
      this.#release(null, this.#takeWrites());
      return;
    }
    this.#running = this.#run();
  }

  /** Waits for the running write, and drops the queue, of which nothing was acknowledged. */
  async close(): Promise<void> {
    this.#stop();
    await this.#running;
  }

  async #run(): Promise<void> {
    try {
      while (this.#queue.length > 0 && !this.#stopped) {
        const [first] = this.#queue;
        if (first?.kind === 'task') {
          this.#queue.shift();
          this.delay.began(this.#clock.monotonicMs());
          await runTask(first.task);
          this.delay.ended(this.#clock.monotonicMs(), false);
        } else {
          await this.#write(this.#takeWrites());
        }
      }
    } catch (error) {
      this.#stop();
      this.#events.failed(error);
    } finally {
      this.#running = null;
    }
  }

  async #write(writes: readonly Write[]): Promise<void> {
    const persists = writes.flatMap(({ persist }) => (persist === null ? [] : [persist]));
    if (persists.length > 0) {
      const flushes = persists.some(({ sync }) => sync);
      this.delay.began(this.#clock.monotonicMs());
      await this.#log.append(persists);
      this.delay.ended(this.#clock.monotonicMs(), flushes);
    }
    for (const persist of persists) {
      this.#queuedBytes -= bytesOf(persist);
    }
    if (!this.#stopped) {
      this.#release(persists.at(-1)?.batch ?? null, writes);
    }
  }

  #release(batch: number | null, writes: readonly Write[]): void {
    this.#events.durable(
      batch,
      writes.flatMap(({ messages }) => messages),
    );
  }

  /** Takes the writes before the next task. */
  #takeWrites(): readonly Write[] {
    const end = this.#queue.findIndex(({ kind }) => kind === 'task');
    const items = this.#queue.splice(0, end < 0 ? this.#queue.length : end);
    return items.flatMap((item) => (item.kind === 'write' ? [item.write] : []));
  }

  #stop(): void {
    this.#stopped = true;
    const dropped = this.#queue;
    this.#queue = [];
    for (const item of dropped) {
      if (item.kind === 'task') {
        item.task.settle(stoppedError());
      }
    }
  }
}

async function runTask({ run, settle }: Task): Promise<void> {
  try {
    await run();
    settle(null);
  } catch (error) {
    settle(error);
    throw error;
  }
}

function stoppedError(): ReplicaError {
  return new ReplicaError('stopped', 'the member is stopping');
}

function bytesOf(persist: Persist): number {
  let bytes = 0;
  for (const entry of persist.entries) {
    bytes += entry.kind === 'command' ? entry.data.length : 0;
  }
  return bytes;
}
