import { type Commit, forEachRow, type ItemKey, nameRowBytes, recordRowBytes } from './commit-format.ts';
import { type Location, RecordLocations } from './record-locations.ts';
import type { CommitListener } from './segment-log.ts';

/** Where the live items are, which follows from the tables of the commits alone. */
export class ItemIndex implements CommitListener {
  readonly records = new RecordLocations();
  readonly metadata = new Map<string, Location>();
  /** The size of the live items, including their table rows. */
  liveBytes = 0;
  /** The number of live items in each segment that has any. */
  readonly #counts = new Map<number, number>();

  hasItemsIn(segmentId: number): boolean {
    return this.#counts.has(segmentId);
  }

  locationOf(key: ItemKey): Location | null {
    return typeof key === 'number' ? this.records.get(key) : (this.metadata.get(key) ?? null);
  }

  committed(commit: Commit, segmentId: number, start: number): void {
    let added = 0;
    forEachRow(commit, (key, offset, length) => {
      const isRecord = typeof key === 'number';
      const rowBytes = isRecord ? recordRowBytes : nameRowBytes + Buffer.byteLength(key);
      const earlier = isRecord
        ? this.records.set(key, segmentId, start + offset, length)
        : this.#setMetadata(key, { segmentId, offset: start + offset, length });
      if (length > 0) {
        added += 1;
        this.liveBytes += rowBytes + length;
      }
      if (earlier === null) return;
      this.liveBytes -= rowBytes + earlier.length;
      this.#count(earlier.segmentId, -1);
    });
    this.#count(segmentId, added);
  }

  #setMetadata(name: string, location: Location): Location | null {
    const earlier = this.metadata.get(name) ?? null;
    if (location.length === 0) this.metadata.delete(name);
    else this.metadata.set(name, location);
    return earlier;
  }

  #count(segmentId: number, change: number): void {
    const count = (this.#counts.get(segmentId) ?? 0) + change;
    if (count === 0) this.#counts.delete(segmentId);
    else this.#counts.set(segmentId, count);
  }
}
