// A worker thread that reads records from open segments, so that the event loop does not wait for the disk. It answers each
// request except `close`, in order.
import assert from 'node:assert/strict';
import { readSync } from 'node:fs';
import { parentPort } from 'node:worker_threads';
import type { JoinedRecords } from '../read-thread.ts';
import { decodeItem } from './commit-format.ts';

/** `items` has four numbers for each record: its position, the descriptor of its file, its offset and its length. */
export type SegmentReadRequest = { readonly items: readonly number[]; readonly maxBytes: number };

/** The read buffer. A longer item is read only in part, and is left out of the answer. */
const item = new Uint8Array(16 * 1024);

assert(parentPort !== null, 'this file is the script of a worker');
const port = parentPort;

port.on('message', (request: SegmentReadRequest | 'close') => {
  if (request === 'close') {
    port.unref(); // This ends the thread. Deno's `parentPort` has no `close`.
    return;
  }
  const answer = read(request);
  port.postMessage([answer], [answer.bytes.buffer]);
});

/** Leaves out a record with a wrong checksum. The main thread then reads it, and reports the damage. */
function read({ items, maxBytes }: SegmentReadRequest): JoinedRecords {
  let neededBytes = 0;
  for (let at = 3; at < items.length; at += 4)
    if ((items[at] as number) <= item.length) neededBytes += items[at] as number;
  const bytes = new Uint8Array(Math.min(neededBytes, maxBytes));
  const numbers: number[] = [];
  for (let at = 0, end = 0; at < items.length; at += 4) {
    const position = items[at] as number;
    const length = items[at + 3] as number;
    const count = readSync(
      items[at + 1] as number,
      item,
      0,
      Math.min(length, item.length),
      items[at + 2] as number,
    );
    const record =
      count === length && end + length <= bytes.length ? decodeItem(position, item, 0, length) : null;
    if (record === null) continue;
    const { header, value } = record;
    bytes.set(header, end);
    bytes.set(value, end + header.length);
    end += header.length + value.length;
    numbers.push(position, header.length, value.length);
  }
  return { numbers: numbers.join(), bytes };
}
