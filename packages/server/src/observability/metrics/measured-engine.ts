import type { Engine, EngineBatch, EngineView, PositionedRecord, StoredRecord } from '@quorate/kv';
import type { Clock } from '@quorate/replica';

/** Receives the duration of each commit. */
export type CommitMeter = { committed(durationMs: number): void };

/** Measures the commits of an engine. */
export class MeasuredEngine implements Engine {
  readonly isPersistent: boolean;
  readonly indexFile: Engine['indexFile'];
  readonly #inner: Engine;
  readonly #clock: Clock;
  readonly #meter: CommitMeter;

  constructor(inner: Engine, clock: Clock, meter: CommitMeter) {
    this.isPersistent = inner.isPersistent;
    this.indexFile = inner.indexFile;
    this.#inner = inner;
    this.#clock = clock;
    this.#meter = meter;
  }

  commit(batch: EngineBatch): void {
    const startMs = this.#clock.monotonicMs();
    this.#inner.commit(batch);
    this.#meter.committed(this.#clock.monotonicMs() - startMs);
  }

  get upkeep(): Engine['upkeep'] {
    return this.#inner.upkeep;
  }

  read(position: number): StoredRecord | null {
    return this.#inner.read(position);
  }

  valueBytes(position: number): number | null {
    return this.#inner.valueBytes(position);
  }

  readFrom(position: number, maxRecords: number): readonly PositionedRecord[] {
    return this.#inner.readFrom(position, maxRecords);
  }

  readAhead(positions: readonly number[], maxBytes: number): Promise<readonly PositionedRecord[]> | null {
    return this.#inner.readAhead?.(positions, maxBytes) ?? null;
  }

  openView(): EngineView {
    return this.#inner.openView();
  }

  async sync(): Promise<void> {
    return this.#inner.sync();
  }

  size(): ReturnType<Engine['size']> {
    return this.#inner.size();
  }

  get isShrinkOverdue(): boolean {
    return this.#inner.isShrinkOverdue === true;
  }

  shrink(): boolean {
    return this.#inner.shrink();
  }

  async defragment(pause: () => Promise<void>): Promise<void> {
    await this.#inner.defragment?.(pause);
  }

  async close(): Promise<void> {
    return this.#inner.close();
  }
}
