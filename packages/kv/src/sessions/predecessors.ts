import type { PutManyRequest, SessionStamp } from '@quorate/protocol';
import type { CommandBody } from '../commands/command.ts';

/** The writes of a command in their client session. The writes of a batch that a member proposes all have the same session. */
export type SessionWrites = {
  readonly session: bigint;
  readonly firstIncomplete: number;
  readonly sequences: readonly number[];
  /** The predecessors that the writes name, except those that come earlier in the same command. */
  readonly predecessors: readonly number[];
};

const none: readonly number[] = [];

/** Null if the command has no write of a session. */
export function sessionWritesIn(body: CommandBody, stamp: SessionStamp | undefined): SessionWrites | null {
  if (body.$case === 'putMany') {
    const { session, firstIncomplete, sequences } = body.putMany;
    return { session, firstIncomplete, sequences, predecessors: predecessorsOfPuts(body.putMany) };
  }
  if (body.$case === 'writeBatch')
    return ofStamps(body.writeBatch.writes.flatMap((write) => write.session ?? []));
  if (stamp === undefined) return null;
  const { session, firstIncomplete, sequence, predecessors } = stamp;
  return { session, firstIncomplete, sequences: [sequence], predecessors: predecessors?.sequences ?? none };
}

/** The predecessors of these puts, except those that come earlier among them. */
export function predecessorsOfPuts({ sequences, predecessors }: PutManyRequest): readonly number[] {
  const isOutside = (each: number, index: number): boolean =>
    each !== 0 && !comesBefore(sequences, index, each);
  return predecessors?.sequences.filter(isOutside) ?? none;
}

function ofStamps(all: readonly SessionStamp[]): SessionWrites | null {
  const [first] = all;
  if (first === undefined) return null;
  const { session, firstIncomplete } = first;
  const stamps = all.filter((stamp) => stamp.session === session);
  const sequences = stamps.map(({ sequence }) => sequence);
  const predecessors: number[] = [];
  stamps.forEach((stamp, index) => {
    for (const each of stamp.predecessors?.sequences ?? none)
      if (!comesBefore(sequences, index, each)) predecessors.push(each);
  });
  return { session, firstIncomplete, sequences, predecessors };
}

/**
 * Whether `sequence` is in `sequences` before `index`. It checks only where the number would be if the numbers are
 * consecutive, as clients send them. So false negatives are possible.
 */
function comesBefore(sequences: readonly number[], index: number, sequence: number): boolean {
  const distance = (sequences[index] ?? 0) - sequence;
  return distance > 0 && distance <= index && sequences[index - distance] === sequence;
}
