export const lockName = 'lock';
/** Each owner of the lock reads this key, and writes it with the next count. */
export const counterKey = 'counter';

/** A value of the counter's key. */
export type FencedWrite = { readonly count: number; readonly fencingToken: number; readonly owner: string };

/** Explains the first write that shows two owners at once, or returns null. The writes are in the order of their commits. */
export function judgeWrites(writes: readonly FencedWrite[]): string | null {
  for (const [index, write] of writes.entries()) {
    const previous = writes[index - 1] ?? { count: 0, fencingToken: 0, owner: '' };
    const problem = problemBetween(previous, write);
    if (problem !== null) return `${problem}: ${JSON.stringify(write)} follows ${JSON.stringify(previous)}`;
  }
  return null;
}

function problemBetween(previous: FencedWrite, next: FencedWrite): string | null {
  if (next.fencingToken < previous.fencingToken) return 'an earlier owner has written after a later one';
  if (next.fencingToken === previous.fencingToken && next.owner !== previous.owner) {
    return 'two owners have one fencing token';
  }
  return next.count === previous.count + 1 ? null : 'an owner has not read the latest count';
}
