import type { DurableWrite } from '@quorate/protocol';
import { assert } from '@quorate/raft';
import { recoveryThreshold } from './quorum.ts';

/** What recovery needs to know of a one-round-trip write. */
export type IdentifiedOperation = {
  /** The client's session, and the number of the write in it. Together they identify the write. */
  readonly session: bigint;
  readonly sequence: number;
  /**
   * Microseconds since 1970 on the client's clock, and greater than in the client's earlier writes. Clocks may be wrong:
   * then more writes take the slow path, but the order stays right.
   */
  readonly timestamp: number;
};

/**
 * The operations that a new leader must put into the Raft log, in their order, so that
 *
 * - none is missing that was complete, and
 * - operations on the same key have the order in which clients saw them: if one was complete before another started, it
 *   comes first.
 *
 * `logs` are the durability logs of a majority of the voters or more, one for each voter. Operations may be in the leader's
 * Raft log already. They keep their log index, because a client session takes each write once.
 *
 * The order is that of the timestamps, because from five voters on, the order in which operations arrived at the members
 * cannot tell what clients saw. It relies on `PendingKeys`: a member that has an operation accepts no older one on the
 * same key.
 */
export function recoverOperations<Operation extends IdentifiedOperation>(
  logs: readonly Iterable<Operation>[],
  voters: number,
): Operation[] {
  const threshold = recoveryThreshold(logs.length, voters);
  const findings = new Map<string, Finding<Operation>>();
  for (const log of logs) {
    for (const operation of log) {
      const identity = `${operation.session}/${operation.sequence}`;
      const finding = findings.get(identity);
      if (finding === undefined) {
        findings.set(identity, { operation, copies: 1, lastLog: log });
      } else {
        assert(finding.lastLog !== log, 'a durability log has an operation once');
        finding.copies += 1;
        finding.lastLog = log;
      }
    }
  }
  return [...findings.values()]
    .filter(({ copies }) => copies >= threshold)
    .map(({ operation }) => operation)
    .sort(compareOperations);
}

type Finding<Operation> = {
  readonly operation: Operation;
  copies: number;
  lastLog: Iterable<Operation>;
};

/** The order of recovered operations. */
export function compareOperations(one: IdentifiedOperation, other: IdentifiedOperation): number {
  if (one.timestamp !== other.timestamp) return one.timestamp - other.timestamp;
  if (one.session !== other.session) return one.session < other.session ? -1 : 1;
  return one.sequence - other.sequence;
}

export function identified(write: DurableWrite): IdentifiedOperation & { readonly write: DurableWrite } {
  const { session = 0n, sequence = 0 } = write.write?.session ?? {};
  return { write, session, sequence, timestamp: write.timestamp };
}
