import { BinaryReader, BinaryWriter, type TimeMark } from '@quorate/protocol';
import { invalidMetadata, type MetadataChanges } from '../engine/changed-metadata.ts';
import type { Fact } from '../engine/engine.ts';
import { type PlacedMark, Timeline } from './timeline.ts';

const marksName = 'time-marks';
/** The metadata entry that exists if the cluster was founded with the default retention. */
export const defaultRetentionName = 'default-retention';

/** What the state machine knows of the age of its history. It never reads a clock: the leader logs the marks. */
export class TimeTable {
  #timeline = new Timeline();
  #hasDefaultRetention = false;
  #isChanged = false;

  /** When revisions were the latest, the oldest revision first. Dates may go back, because clocks may be wrong. */
  get marks(): readonly Readonly<TimeMark>[] {
    return this.#timeline.marks;
  }

  /** Whether old history is compacted although no option asks for it. False for upgraded and restored stores. */
  get hasDefaultRetention(): boolean {
    return this.#hasDefaultRetention;
  }

  /** Restores the table from an engine's metadata. Throws an EngineError. */
  restore(facts: readonly Fact[]): void {
    const content = facts.find(({ name }) => name === marksName)?.content;
    this.#timeline = new Timeline(content === undefined ? [] : decodeMarks(content));
    this.#hasDefaultRetention = facts.some(({ name }) => name === defaultRetentionName);
    this.#isChanged = false;
  }

  /** Ignores marks above `revision`, the current one. */
  mark(marks: readonly TimeMark[], revision: number): void {
    for (const mark of marks) if (mark.revision <= revision) this.#timeline.add(mark);
    this.#isChanged = true;
  }

  setDefaultRetention(): void {
    this.#hasDefaultRetention = true;
    this.#isChanged = true;
  }

  facts(): readonly Fact[] {
    const { marks } = this.#timeline;
    return [
      ...(this.#hasDefaultRetention ? [{ name: defaultRetentionName, content: Uint8Array.of(1) }] : []),
      ...(marks.length > 0 ? [{ name: marksName, content: encodeMarks(marks) }] : []),
    ];
  }

  /** What has changed since the last call, for the engine. */
  takeMetadata(): MetadataChanges {
    const facts = this.#isChanged ? this.facts() : [];
    this.#isChanged = false;
    return { facts, removedFacts: [] };
  }
}

const origin: PlacedMark = { revision: 0, dateMs: 0, elapsedMs: 0 };

function encodeMarks(marks: readonly PlacedMark[]): Uint8Array {
  const writer = new BinaryWriter().uint32(marks.length);
  let last = origin;
  for (const mark of marks) {
    writer.uint64(mark.revision - last.revision);
    writer.int64(mark.dateMs - last.dateMs);
    writer.uint64(mark.elapsedMs - last.elapsedMs);
    last = mark;
  }
  return writer.finish();
}

function decodeMarks(content: Uint8Array): PlacedMark[] {
  const reader = new BinaryReader(content);
  const marks: PlacedMark[] = [];
  try {
    for (let left = reader.uint32(); left > 0; left -= 1) {
      const last = marks.at(-1) ?? origin;
      marks.push({
        revision: last.revision + reader.uint64Number(),
        dateMs: last.dateMs + reader.int64Number(),
        elapsedMs: last.elapsedMs + reader.uint64Number(),
      });
    }
  } catch (error) {
    throw invalidMetadata(marksName, error);
  }
  return marks;
}
