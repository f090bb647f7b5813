import type { Message, Persist } from '@quorate/raft';
import type { WriteAheadLog } from '@quorate/storage';
import { DiskDelay } from './delays.ts';
import type { Clock } from '../ports.ts';
import { ReplicaError } from '../replica-error.ts';

/** The events of the persister. */
export type PersisterEvents = {
  /**
   * Called when the write with the number `batch` and all earlier writes are durable. `messages` may now be sent.
   * `batch` is null if only messages were queued, and no write.
   */
  durable(batch: number | null, messages: readonly Message[]): void;
  /** The disk has failed. The current write may or may not be durable, so the member must stop. */
  failed(error: unknown): void;
};

/**
 * One group commit: the disk writes that consecutive outputs of the Raft core have asked for, and the messages to
 * send once those writes are durable.
 */
type Group = {
  readonly kind: 'group';
  readonly persists: Persist[];
  readonly messages: Message[];
  bytes: number;
};

/** An operation that `exclusive` has queued. No group is written while the operation runs. */
type Task = {
  readonly kind: 'task';
  readonly run: () => Promise<void>;
  readonly settle: (error: unknown) => void;
};

/**
 * Performs the disk writes that the Raft core asks for, in order. Holds back each message until the writes that it
 * depends on are durable (Raft, figure 2: "updated on stable storage before responding to RPCs").
 *
 * Group commit: everything that is queued during one write goes to the disk as one write with one fsync.
 */
export class Persister {
  readonly delay: DiskDelay;
  readonly #log: WriteAheadLog;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #events: PersisterEvents;
  #queue: (Group | Task)[] = [];
  #queuedBytes = 0;
  #running: Promise<void> | null = null;
  #stopped = false;

  constructor(log: WriteAheadLog, clock: Pick<Clock, 'monotonicMs'>, events: PersisterEvents) {
    this.delay = new DiskDelay(clock.monotonicMs());
    this.#clock = clock;
    this.#log = log;
    this.#events = events;
  }

  /** The bytes of command data in the entries that are queued or being written, and so are not durable yet. */
  get backlogBytes(): number {
    return this.#queuedBytes;
  }

  /**
   * Whether any command data is queued or being written. If so, `durable` will be called once that data is on disk.
   */
  get isWriting(): boolean {
    return this.#queuedBytes > 0;
  }

  /**
   * Queues the disk writes of one output of the Raft core, and the messages that depend on those writes. Call `flush`
   * to start writing.
   */
  add(persist: Persist | null, messages: readonly Message[]): void {
    if (persist === null && messages.length === 0) {
      return;
    }
    let group = this.#queue.at(-1);
    if (group?.kind !== 'group') {
      group = { kind: 'group', persists: [], messages: [], bytes: 0 };
      this.#queue.push(group);
    }
    for (const message of messages) group.messages.push(message);
    if (persist === null) return;
    const bytes = bytesOf(persist);
    group.persists.push(persist);
    group.bytes += bytes;
    this.#queuedBytes += bytes;
  }

  /**
   * Runs `task` once everything queued before it is durable. Later writes wait for the task. A task that rejects counts
   * as a disk failure. Rejects with `stopped` if the persister is closed before the task starts.
   */
  async exclusive(task: () => Promise<void>): Promise<void> {
    if (this.#stopped) {
      throw stoppedError();
    }
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const settle = (error: unknown): void => (error === null ? resolve() : reject(error));
    this.#queue.push({ kind: 'task', run: task, settle });
    this.#running ??= this.#run();
    return promise;
  }

  /** Starts writing the queue. If a write is already in progress, the queue is written when that write ends. */
  flush(): void {
    const first = this.#queue[0];
    if (this.#stopped || this.#running !== null || first === undefined) {
      return;
    }
    if (this.#queue.length === 1 && first.kind === 'group' && first.persists.length === 0) {
      this.#queue = [];
      this.#events.durable(null, first.messages);
      return;
    }
    this.#running = this.#run();
  }

  /** Waits for the write in progress, and drops the queue. That is safe, because nothing in the queue was acknowledged. */
  async close(): Promise<void> {
    this.#stop();
    await this.#running;
  }

  async #run(): Promise<void> {
    try {
      for (let next = this.#queue.shift(); next !== undefined && !this.#stopped; next = this.#queue.shift()) {
        if (next.kind === 'task') {
          this.delay.began(this.#clock.monotonicMs());
          await runTask(next);
          this.delay.ended(this.#clock.monotonicMs(), false);
        } else {
          await this.#write(next);
        }
      }
    } catch (error) {
      this.#stop();
      this.#events.failed(error);
    } finally {
      this.#running = null;
    }
  }

  async #write({ persists, messages, bytes }: Group): Promise<void> {
    if (persists.length > 0) {
      const flushes = persists.some(({ sync }) => sync);
      this.delay.began(this.#clock.monotonicMs());
      await this.#log.append(persists);
      this.delay.ended(this.#clock.monotonicMs(), flushes);
    }
    this.#queuedBytes -= bytes;
    if (!this.#stopped) {
      this.#events.durable(persists.at(-1)?.batch ?? null, messages);
    }
  }

  #stop(): void {
    this.#stopped = true;
    const dropped = this.#queue;
    this.#queue = [];
    for (const item of dropped) {
      if (item.kind === 'task') {
        item.settle(stoppedError());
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
