import type { Worker } from 'node:worker_threads';
import { messageOf } from '@quorate/protocol/realms';
import type { EngineUpkeep } from './engine.ts';
import type { Checkpointed, CheckpointRequest } from './sqlite-checkpoint-worker.ts';
import { startThread } from './start-thread.ts';

/**
 * The number of bytes committed between two WAL checkpoints. It is small, because writes to the Raft log wait behind a
 * checkpoint's flush.
 */
const checkpointBytes = 1024 * 1024;
/** The thread is behind if this many bytes are committed during one checkpoint. */
const behindBytes = 4 * 1024 * 1024;
/** By default, a WAL longer than this (16 MiB) should be reset, so that it restarts from its beginning. */
export const defaultLongLogPages = 2048;
/** If the WAL is this many times longer than that limit, its file should also be truncated. */
const veryLongFactor = 4;
/** After this many threads in a row have died without an answer, no new thread is started. */
const deathsMax = 3;

/**
 * What the thread is doing. SQLite resets its WAL only after all of it was copied, which new commits prevent. So a long
 * WAL is copied in two steps: first while commits continue (`copying`), then the rest while the store postpones its
 * commits (`finishing`). `truncating` shortens the file, which can be long after a snapshot has prevented a reset.
 */
type Phase = 'idle' | 'copying' | 'finishing' | 'truncating' | 'over';

/** The connection that commits. */
export interface CheckpointedConnection {
  /** Ends an open read transaction, which would prevent a reset of the WAL. */
  endReading(): void;
  /** Makes commits do the WAL checkpoints from now on, because no thread does. */
  checkpointInCommits(): void;
  /** Reports a failure that loses no data. */
  warn(warning: Error): void;
}

/**
 * Whether a version of SQLite, such as `3.51.3`, may checkpoint in one connection while another one commits. Earlier
 * ones can lose pages then: https://sqlite.org/wal.html#the_wal_reset_bug
 */
export function mayCheckpointInThread(sqliteVersion: string): boolean {
  const [major = 0, minor = 0, patch = 0] = sqliteVersion.split('.').map(Number);
  return major * 1_000_000 + minor * 1000 + patch >= 3_051_003;
}

/**
 * Copies SQLite's write-ahead log into the database file in another thread, which starts when it is first needed. A
 * thread that dies is replaced. If threads keep dying, commits do the checkpoints instead.
 */
export class SqliteCheckpointer {
  readonly #file: string;
  readonly #connection: CheckpointedConnection;
  readonly #longLogPages: number;
  #worker: Worker | null = null;
  #phase: Phase = 'idle';
  #bytes = 0;
  #deaths = 0;

  constructor(file: string, connection: CheckpointedConnection, longLogPages = defaultLongLogPages) {
    this.#longLogPages = longLogPages;
    this.#file = file;
    this.#connection = connection;
  }

  /** Notes the size of a commit. */
  committed(bytes: number): void {
    this.#bytes += bytes;
    this.#askIfDue();
  }

  /** `behind` if much more was committed since the current copy began. */
  get upkeep(): EngineUpkeep {
    switch (this.#phase) {
      case 'finishing':
      case 'truncating':
        return 'finishing';
      case 'copying':
        return this.#bytes >= behindBytes ? 'behind' : 'done';
      case 'idle':
      case 'over':
        return 'done';
    }
  }

  /** Whether `close` has to end a thread. */
  get isRunning(): boolean {
    return this.#worker !== null && this.#phase !== 'over';
  }

  /** Ends the thread. */
  async close(): Promise<void> {
    if (this.#phase === 'over') return;
    this.#phase = 'over';
    if (this.#worker === null) return;
    const exited = new Promise((resolve) => this.#worker?.once('exit', resolve));
    this.#worker.ref();
    this.#worker.postMessage('close' satisfies CheckpointRequest);
    await exited;
  }

  #askIfDue(): void {
    if (this.#bytes >= checkpointBytes && this.#phase === 'idle') this.#ask('copying', 'checkpoint');
  }

  #ask(phase: Phase, request: CheckpointRequest): void {
    this.#bytes = 0;
    try {
      this.#worker ??= this.#start();
    } catch (error) {
      this.#failed(error, { isFinal: true });
      return;
    }
    this.#phase = phase;
    this.#worker.postMessage(request);
  }

  #start(): Worker {
    const worker = startThread('engine/sqlite-checkpoint-worker', this.#file);
    worker.on('message', (answer: Checkpointed) => this.#checkpointed(answer));
    let failure: unknown = null;
    worker.on('error', (error: unknown) => {
      failure = error;
      if (this.#phase === 'over') this.#warn(error, '');
    });
    worker.once('exit', (code) => this.#ended(failure ?? new Error(`it has ended with code ${code}`)));
    worker.unref(); // Adding a message listener after this call would undo it.
    return worker;
  }

  /** Handles the exit of the thread. The phase must be reset, so that nobody keeps waiting for its work. */
  #ended(cause: unknown): void {
    if (this.#phase === 'over') return;
    this.#connection.endReading(); // If the thread has truncated the WAL, an older transaction cannot write.
    this.#worker = null;
    this.#deaths += 1;
    this.#failed(cause, { isFinal: this.#deaths >= deathsMax });
  }

  /** No data is lost. If the disk is the cause, the next commit reports that. */
  #failed(cause: unknown, { isFinal }: { readonly isFinal: boolean }): void {
    this.#phase = isFinal ? 'over' : 'idle';
    if (isFinal) this.#connection.checkpointInCommits();
    const next = isFinal ? 'commits make them from now on, which delays requests' : 'another one will start';
    this.#warn(cause, `; ${next}`);
  }

  #warn(cause: unknown, consequence: string): void {
    const reason = messageOf(cause);
    const message = `the thread that makes the WAL checkpoints of ${this.#file} has failed: ${reason}${consequence}`;
    const isLasting = this.#phase === 'over';
    this.#connection.warn(Object.assign(new Error(message, { cause }), { isLasting }));
  }

  #checkpointed({ logPages }: Checkpointed): void {
    if (this.#phase === 'over') return;
    this.#deaths = 0;
    const longLogPages = this.#longLogPages;
    // Avoid the reset of a short WAL, because the commit that resets it waits for a flush.
    if (this.#phase !== 'copying' || logPages > longLogPages) this.#connection.endReading();
    if (this.#phase === 'copying' && logPages > longLogPages) {
      this.#ask('finishing', 'checkpoint');
    } else if (this.#phase === 'finishing' && logPages > longLogPages * veryLongFactor) {
      this.#ask('truncating', 'truncate');
    } else {
      this.#phase = 'idle';
      this.#askIfDue();
    }
  }
}
