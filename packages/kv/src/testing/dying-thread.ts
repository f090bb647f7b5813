import type { EngineView, PositionedRecord } from '../engine/engine.ts';
import type { EncodedRecords } from '../engine/record-thread.ts';
import { recordChunks } from '../snapshot/snapshot-encoder.ts';

/** Simulates a `RecordThread` in this thread. It dies if it is to send more than `chunksMax` chunks. */
export class DyingThread {
  failure: Error | null = null;
  readonly #view: EngineView;
  readonly #chunksMax: number;
  #lastPosition = 0;
  #isClosed = false;

  constructor(view: EngineView, chunksMax: number) {
    this.#view = view;
    this.#chunksMax = chunksMax;
  }

  async *chunks(): AsyncGenerator<EncodedRecords, void> {
    if (this.#isClosed) return;
    const counts = { facts: 0, records: 0 };
    let sent = 0;
    for (const chunk of recordChunks(this.#records(), counts)) {
      if (sent === this.#chunksMax) {
        this.failure = new Error(`it has died after ${sent} chunks`);
        return;
      }
      yield { chunk, records: counts.records, lastPosition: this.#lastPosition };
      if (this.#isClosed) return;
      sent += 1;
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
  }

  *#records(): Iterable<PositionedRecord> {
    for (const record of this.#view.records()) {
      this.#lastPosition = record.position;
      yield record;
    }
  }
}
