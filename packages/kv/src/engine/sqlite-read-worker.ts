// A worker thread that reads records by position, so that the event loop does not wait for pages that are on the disk. It
// answers each request except `close`, in order.
import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { parentPort, workerData } from 'node:worker_threads';
import type { JoinedRecords } from './read-thread.ts';

export type ReadRequest = { readonly positions: readonly number[]; readonly maxBytes: number };

/** Each statement is a read transaction, which prevents a reset of SQLite's WAL while it lasts. */
const recordsPerStatement = 128;
/** Of longer records only the first page is read. */
const recordMaxBytes = 16 * 1024;

assert(parentPort !== null && typeof workerData === 'string', 'this file is the script of a worker');
const port = parentPort;
const database = new DatabaseSync(workerData, { readOnly: true, timeout: 5000 });
// Join all records into one row, because allocating a buffer costs V8 more than reading a record costs SQLite.
const join = database.prepare(`
  SELECT group_concat(concat_ws(',', position, length(header), length(record.value))) AS numbers,
    CAST(group_concat(header || record.value, '') AS BLOB) AS bytes
  FROM json_each(?) CROSS JOIN record ON position = atom
  WHERE length(header) + length(record.value) BETWEEN 1 AND ${recordMaxBytes}`);
const touch = database.prepare('SELECT count(*) FROM json_each(?) CROSS JOIN record ON position = atom');

port.on('message', (request: ReadRequest | 'close') => {
  if (request === 'close') {
    database.close();
    port.unref(); // This ends the thread. Deno's `parentPort` has no `close`.
    return;
  }
  const answer: JoinedRecords[] = [];
  let readBytes = 0;
  for (let at = 0; at < request.positions.length; at += recordsPerStatement) {
    const positions = JSON.stringify(request.positions.slice(at, at + recordsPerStatement));
    if (readBytes >= request.maxBytes) {
      touch.get(positions);
      continue;
    }
    const row = join.get(positions) as JoinedRecords | { readonly bytes: null };
    if (row.bytes === null) continue;
    readBytes += row.bytes.length;
    if (readBytes <= request.maxBytes) answer.push(row);
  }
  port.postMessage(
    answer,
    answer.map(({ bytes }) => bytes.buffer),
  );
});
