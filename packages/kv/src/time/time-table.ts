import { BinaryReader, BinaryWriter, type TimeMark } from '@quorate/protocol';
import { invalidMetadata, type MetadataChanges } from '../engine/changed-metadata.ts';
import type { Fact } from '../engine/engine.ts';
import { type ElapsedTimeMark, TimeMarkList } from './time-mark-list.ts';

const marksName = 'time-marks';
const recentMarksName = 'recent-time-marks';
/** The metadata entry of a `LogClock`. */
export const logClockName = 'log-clock';
/** The metadata entry that exists if the cluster was bootstrapped with the default retention. */
export const defaultRetentionName = 'default-retention';

/**
 * Revisions that follow each other faster than this are not all marked. Changing the value needs a new cluster version.
 */
const gapMinMs = 20;
/**
 * Marks move from `recent-time-marks` to `time-marks` in blocks of this size, so most commits write only recent ones.
 */
const blockMarks = 64;

/** The index of the first entry with a timestamp, and the newest timestamp. */
export type LogClock = { readonly sinceIndex: number; wallMs: number };

/** Maps revisions to their timestamps. It never reads a clock: the leader logs the timestamps. */
export class TimeTable {
  clock: LogClock | null = null;
  #markList = new TimeMarkList();
  /** With a `clock`: the current revision and its timestamp, which are not in `#markList` yet. */
  #latest: ElapsedTimeMark = origin;
  /** Whether the newest marks have their own metadata entry, which releases without log timestamps do not read. */
  #isSplit = false;
  /** The last mark and the number of marks in the engine's copy of `time-marks`. */
  #stored: { readonly last: ElapsedTimeMark | undefined; readonly count: number } | null = null;
  #hasDefaultRetention = false;
  #isChanged = false;

  /**
   * The times at which revisions were current, the oldest revision first. Timestamps may go back, because clocks may be
   * wrong.
   */
  get marks(): readonly Readonly<TimeMark>[] {
    const { marks } = this.#markList;
    if (this.clock === null) return marks;
    return [...marks, this.#latest, { revision: this.#latest.revision, dateMs: this.clock.wallMs }];
  }

  /** Whether old history is compacted although no option asks for it. False for upgraded and restored stores. */
  get hasDefaultRetention(): boolean {
    return this.#hasDefaultRetention;
  }

  /** Restores the table from an engine's metadata. Throws an EngineError. */
  restore(facts: readonly Fact[]): void {
    const [older, recent, clock] = [marksName, recentMarksName, logClockName].map((name) =>
      facts.find((fact) => fact.name === name),
    );
    const marks = [older, recent].flatMap((fact) => (fact === undefined ? [] : decodeMarks(fact)));
    this.clock = clock === undefined ? null : decodeClock(clock);
    if (clock !== undefined) this.#latest = marks.pop() ?? origin;
    this.#markList = new TimeMarkList(marks);
    this.#isSplit = recent !== undefined;
    this.#stored = null;
    this.#hasDefaultRetention = facts.some(({ name }) => name === defaultRetentionName);
    this.#isChanged = false;
  }

  /** Notes a command that has led from the revision `before` to `revision`. */
  applied(index: number, timestampMs: number | undefined, before: number, revision: number): void {
    if (timestampMs !== undefined) {
      if (this.clock === null) this.#latest = { revision: before, dateMs: timestampMs, elapsedMs: 0 };
      this.clock ??= { sinceIndex: index, wallMs: timestampMs };
      this.clock.wallMs = timestampMs;
      this.#isSplit = this.#isChanged = true;
    }
    if (this.clock === null || revision === before) return;
    const dateMs = this.clock.wallMs;
    if (Math.abs(dateMs - (this.#markList.marks.at(-1)?.dateMs ?? 0)) >= gapMinMs) {
      this.#markList.add(this.#latest);
      this.#markList.add({ revision: before, dateMs });
    }
    this.#latest = { revision, dateMs, elapsedMs: 0 };
    this.#isChanged = true;
  }

  /** For the command `markTimes`. Ignores marks above `revision`, the current one. */
  mark(marks: readonly TimeMark[], revision: number): void {
    for (const mark of marks) if (mark.revision <= revision) this.#markList.add(mark);
    this.#isChanged = true;
  }

  setDefaultRetention(): void {
    this.#hasDefaultRetention = true;
    this.#isChanged = true;
  }

  facts(hasOlderMarks = true): readonly Fact[] {
    const { clock } = this;
    const { marks } = this.#markList;
    const count = this.#olderCount;
    const facts: Fact[] = [];
    if (this.#hasDefaultRetention) facts.push({ name: defaultRetentionName, content: Uint8Array.of(1) });
    if (hasOlderMarks && (count > 0 || this.#isSplit))
      facts.push({ name: marksName, content: encodeMarks(marks.slice(0, count)) });
    const latest = clock === null ? [] : [{ ...this.#latest, elapsedMs: marks.at(-1)?.elapsedMs ?? 0 }];
    if (this.#isSplit)
      facts.push({ name: recentMarksName, content: encodeMarks([...marks.slice(count), ...latest]) });
    if (clock !== null) {
      const content = new BinaryWriter().uint64(clock.sinceIndex).uint64(clock.wallMs).finish();
      facts.push({ name: logClockName, content });
    }
    return facts;
  }

  /** What has changed since the last call, for the engine. */
  takeMetadata(): MetadataChanges {
    if (!this.#isChanged) return { facts: [], removedFacts: [] };
    const count = this.#olderCount;
    const last = this.#markList.marks[count - 1];
    // Marks are only added at the end or removed, so an unchanged last mark and count mean that no older mark has
    // changed.
    const facts = this.facts(this.#stored?.count !== count || this.#stored.last !== last);
    this.#stored = count > 0 || this.#isSplit ? { last, count } : null;
    this.#isChanged = false;
    return { facts, removedFacts: [] };
  }

  get #olderCount(): number {
    const { length } = this.#markList.marks;
    return this.#isSplit ? length - (length % blockMarks) : length;
  }
}

const origin: ElapsedTimeMark = { revision: 0, dateMs: 0, elapsedMs: 0 };

function encodeMarks(marks: readonly ElapsedTimeMark[]): Uint8Array {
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

function decodeMarks({ name, content }: Fact): ElapsedTimeMark[] {
  const reader = new BinaryReader(content);
  const marks: ElapsedTimeMark[] = [];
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
    throw invalidMetadata(name, error);
  }
  return marks;
}

function decodeClock({ name, content }: Fact): LogClock {
  const reader = new BinaryReader(content);
  try {
    return { sinceIndex: reader.uint64Number(), wallMs: reader.uint64Number() };
  } catch (error) {
    throw invalidMetadata(name, error);
  }
}
