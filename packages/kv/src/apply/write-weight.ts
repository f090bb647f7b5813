import { type Compare, Compare_CompareTarget as Target, RangeRequest, tellEffects } from '@quorate/protocol';
import type { CommandBody } from '../commands/command.ts';
import { isSingleKey, toKeyRange } from '../key-range.ts';
import { executeRange } from '../reads/range.ts';
import type { Reader } from '../reads/reader.ts';
import type { SlicedRead } from '../sliced-read.ts';

/** The reads of a command, whatever the results of its comparisons. */
export type CommandReads = {
  /** The comparisons of ranges and single keys. */
  readonly comparisons: readonly Compare[];
  /** The ranges in the answer, including previous values. */
  readonly ranges: readonly RangeRequest[];
};

/** Up to this many single keys are allowed without a check, because their size is limited. */
const singleKeysMax = 16;

/**
 * Returns the reads whose cost must be checked before the command is proposed, or null if they are few. The cost
 * matters because every member executes these reads without a pause, and again after a restart.
 */
export function readsToWeigh(body: CommandBody): CommandReads | null {
  const comparisons: Compare[] = [];
  const ranges: RangeRequest[] = [];
  tellEffects(body, {
    compare: (comparison) => comparisons.push(comparison),
    read: (range) => ranges.push(range),
    write: ({ key, prevKv }) => {
      if (prevKv === true) ranges.push(RangeRequest.create({ key }));
    },
    delete: ({ key, rangeEnd, prevKv }) => {
      if (prevKv) ranges.push(RangeRequest.create({ key, rangeEnd }));
    },
  });
  const all = [...comparisons, ...ranges];
  const isLittle = all.length <= singleKeysMax && all.every(({ rangeEnd }) => isSingleKey(rangeEnd));
  return isLittle ? null : { comparisons, ranges };
}

/**
 * Reads what a command would read now, and returns the memory for its answer. Throws a StoreError `answer-too-large` or
 * `reads-too-much` beyond the reader's limits.
 */
export function* weigh(reader: Reader, { comparisons, ranges }: CommandReads): SlicedRead<number> {
  for (const { key, rangeEnd, target } of comparisons) {
    const needsRecord = target === Target.VALUE || target === Target.LEASE;
    // Read the whole range. A key for which the comparison fails early may not exist any more when the command is
    // executed.
    yield* reader.walk(toKeyRange(key, rangeEnd), reader.revision, (each, version) => {
      if (needsRecord) reader.load(each, version);
      return true;
    });
  }
  for (const range of ranges) {
    yield* reader.pause();
    // This member may not have applied the revision yet. Then use the current one as an estimate.
    const revision = reader.canRead(range.revision) ? range.revision : 0;
    yield* executeRange(reader, { ...range, revision });
  }
  return reader.heldBytes;
}
