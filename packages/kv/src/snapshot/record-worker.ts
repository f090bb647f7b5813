// A worker thread that encodes the records of a database for a snapshot: see `RecordThread`.
import assert from 'node:assert/strict';
import { parentPort, workerData } from 'node:worker_threads';
import { recordChunks } from './snapshot-encoder.ts';
import { decodeState } from '../store-state.ts';
import type { PositionedRecord } from '../engine/engine.ts';
import type { EncodedRecords, RecordTask } from '../engine/record-thread.ts';
import { SqliteView } from '../engine/sqlite-view.ts';

assert(parentPort !== null, 'this file is the script of a worker');
const port = parentPort;
const { file, state, allowance } = workerData as RecordTask;

/** Waits until another chunk may be sent. Returns false if no more are wanted. */
function mayContinue(sent: number): boolean {
  for (;;) {
    const allowed = Atomics.load(allowance, 0);
    if (allowed < 0) return false;
    if (sent < allowed) return true;
    Atomics.wait(allowance, 0, allowed);
  }
}

/**
 * Whether no record was removed since the wanted state. Only a compaction or the installation of a snapshot removes
 * records.
 */
function isUnchanged(): boolean {
  const { appliedIndex, compactedRevision } = decodeState(view.facts());
  return appliedIndex >= state.appliedIndex && compactedRevision === state.compactedRevision;
}

function sendRecords(): void {
  const counts = { facts: 0, records: 0 };
  let lastPosition = 0;
  function* records(): Iterable<PositionedRecord> {
    for (const record of view.records(1, state.nextPosition)) {
      lastPosition = record.position;
      yield record;
    }
  }
  let sent = 0;
  for (const chunk of recordChunks(records(), counts)) {
    if (!mayContinue(sent)) return;
    const message: EncodedRecords = { chunk, records: counts.records, lastPosition };
    port.postMessage(message, [chunk.buffer]);
    sent += 1;
  }
}

const view = SqliteView.open(file, new Set());
try {
  if (isUnchanged()) sendRecords();
} finally {
  view.close();
}
