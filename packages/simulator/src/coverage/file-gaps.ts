import type { Profiler } from 'node:inspector';

/** Code that never ran: a whole function, or a branch of one that did run. */
export type Gap = { readonly kind: 'function' | 'branch'; readonly line: number; readonly text: string };

/** The gaps of a file, its lines of code, and how many of these begin in a gap. */
export type FileGaps = {
  readonly gaps: readonly Gap[];
  readonly lines: number;
  readonly missedLines: number;
};

const textMaxLength = 140;

/** Reads V8's block coverage of a file. Its offsets hold for the source, because Node.js replaces types by spaces. */
export function findGaps(source: string, functions: readonly Profiler.FunctionCoverage[]): FileGaps {
  const code = source.replace(/^ *(\/\/|\/?\*[* /]).*/gm, (comment) => ' '.repeat(comment.length));
  const missed = functions
    .flatMap(({ ranges }) => ranges.map((range, position) => ({ ...range, isWhole: position === 0 })))
    .filter(({ count }) => count === 0)
    .sort((one, other) => one.startOffset - other.startOffset || other.endOffset - one.endOffset);
  const isMissed = new Uint8Array(code.length);
  const gaps: Gap[] = [];
  for (const { startOffset, endOffset, isWhole } of missed) {
    // V8 also reports the closing braces after a `return`.
    const skipped = code.slice(startOffset, endOffset).search(/[^\s};]/);
    if (skipped < 0 || isMissed[startOffset] === 1) continue;
    isMissed.fill(1, startOffset, endOffset);
    const before = code.slice(0, startOffset + skipped).split('\n');
    const lead = (before.at(-1) ?? '').slice(-textMaxLength / 2);
    const text = `${lead}»${code.slice(startOffset + skipped, endOffset)}`.replace(/\s+/g, ' ').trim();
    gaps.push({
      kind: isWhole ? 'function' : 'branch',
      line: before.length,
      text: text.slice(0, textMaxLength),
    });
  }
  const starts = [...code.matchAll(/\w.*/g)].map(({ index }) => index);
  return { gaps, lines: starts.length, missedLines: starts.filter((start) => isMissed[start] === 1).length };
}
