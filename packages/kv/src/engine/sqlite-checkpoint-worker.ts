// A worker thread that copies SQLite's write-ahead log into the database file, because the flushes for that would block
// the event loop. It answers each request except `close`.
import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { parentPort, workerData } from 'node:worker_threads';

/** `truncate` also empties the log's file if all of it is copied and unused. `close` ends the thread. */
export type CheckpointRequest = 'checkpoint' | 'truncate' | 'close';

/** The answer after the log was copied. */
export type Checkpointed = {
  /** The length of the WAL, in pages. */
  readonly logPages: number;
};

assert(parentPort !== null && typeof workerData === 'string', 'this file is the script of a worker');
const port = parentPort;
const database = new DatabaseSync(workerData, { timeout: 5000 });
database.exec('PRAGMA synchronous = NORMAL; PRAGMA checkpoint_fullfsync = ON');
// From now on checkpoints do not wait for locks. They copy as much as they can.
database.exec('PRAGMA busy_timeout = 0');
const checkpoint = database.prepare('PRAGMA wal_checkpoint(PASSIVE)');
const truncate = database.prepare('PRAGMA wal_checkpoint(TRUNCATE)');

port.on('message', (request: CheckpointRequest) => {
  if (request === 'close') {
    database.close();
    port.unref(); // This ends the thread. Deno's `parentPort` has no `close`.
    return;
  }
  const statement = request === 'truncate' ? truncate : checkpoint;
  const answer: Checkpointed = { logPages: Number(statement.get()?.['log']) };
  port.postMessage(answer);
});
