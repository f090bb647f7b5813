import type { HardState, Input, Output, Persist, RaftCore, SnapshotDescription } from '@quorate/raft';
import type { RecoveredLog } from '@quorate/storage';
import type { MemberIdentity, Report, RunObserver } from '../cluster/run-observer.ts';
import { LogMirror } from './log-mirror.ts';

/** The state that a member's disk must have, and the writes that it may have because they were not confirmed yet. */
type Expected = {
  hardState: HardState | null;
  log: LogMirror;
  pending: Persist[];
  /** The last entry that may have been removed, because a snapshot contains it. */
  removable: number;
  /** The snapshot that may have replaced the log and set its term. */
  installing: SnapshotDescription | null;
};

/**
 * Checks the log after each restart. It must have the term, the vote and all entries that were confirmed as durable. It
 * may also have the first of the unconfirmed writes, but nothing else. Entries may be missing at its beginning only if
 * a snapshot contains them.
 *
 * This finds a lost write long before the cluster loses data by it.
 */
export class DurableLog implements RunObserver {
  readonly #report: Report;
  readonly #expected = new Map<bigint, Expected>();

  constructor(report: Report) {
    this.#report = report;
  }

  logRecovered(member: MemberIdentity, recovered: RecoveredLog): void {
    const found = LogMirror.of(recovered);
    const expected = this.#expected.get(member.id);
    // Until the core is restored for the first time, the disk may or may not have the bootstrap entry.
    if (expected !== undefined && expected.log.lastIndex > 0) {
      this.#checkHardState(member, recovered.hardState, expected);
      this.#checkEntries(member, found, expected);
    }
    this.#expected.set(member.id, {
      hardState: recovered.hardState,
      log: found,
      pending: [],
      removable: found.startIndex,
      installing: null,
    });
  }

  logReplacing(member: MemberIdentity, snapshot: SnapshotDescription): void {
    const expected = this.#expected.get(member.id);
    if (expected !== undefined) expected.installing = snapshot;
  }

  coreRestored(member: MemberIdentity, core: RaftCore): void {
    const expected = this.#expected.get(member.id);
    if (expected === undefined) {
      return;
    }
    const isDecidedByStart = expected.log.lastIndex === 0 || expected.installing !== null;
    expected.log.restored(core);
    expected.installing = null;
    expected.removable = Math.max(expected.removable, expected.log.startIndex);
    if (isDecidedByStart) {
      expected.hardState = { term: core.term, vote: core.state.vote, commit: core.commit };
    }
  }

  coreStepped(member: MemberIdentity, _core: RaftCore, input: Input, output: Output): void {
    const expected = this.#expected.get(member.id);
    if (expected === undefined) {
      return;
    }
    if (input.type === 'persisted') {
      while (expected.pending[0] !== undefined && expected.pending[0].batch <= input.batch) {
        const persist = expected.pending.shift();
        expected.hardState = persist?.hardState ?? expected.hardState;
        expected.log.append(persist?.entries ?? []);
      }
    }
    if (input.type === 'compact') {
      expected.removable = Math.max(expected.removable, input.through);
    } else if (input.type === 'snapshot-installing') {
      expected.installing = input.snapshot;
    } else if (input.type === 'snapshot-installed') {
      const { index, term } = input.snapshot;
      expected.installing = null;
      expected.removable = index;
      expected.log.reset(index, term);
    }
    if (output.persist !== null) {
      expected.pending.push(output.persist);
    }
  }

  #checkHardState(member: MemberIdentity, found: HardState | null, expected: Expected): void {
    const { hardState, installing } = expected;
    const candidates = [hardState, ...expected.pending.map((persist) => persist.hardState)];
    if (hardState !== null && installing !== null && installing.term > hardState.term)
      candidates.push({ ...hardState, term: installing.term, vote: null });
    const isKnown = candidates.some(
      (candidate) => candidate !== null && candidate.term === found?.term && candidate.vote === found.vote,
    );
    if (!isKnown && expected.hardState !== null) {
      this.#report({
        property: 'durable-log',
        explanation: `${member.name} finds term ${found?.term} and vote ${found?.vote} on its disk, but term ${expected.hardState.term} and vote ${expected.hardState.vote} were durable`,
      });
    }
  }

  #checkEntries(member: MemberIdentity, found: LogMirror, expected: Expected): void {
    const { installing } = expected;
    if (installing !== null && found.startIndex === installing.index) {
      if (found.lastIndex === installing.index && found.termAt(installing.index) === installing.term) {
        return;
      }
    }
    if (found.startIndex > expected.removable) {
      this.#report({
        property: 'durable-log',
        explanation: `${member.name} finds a log that begins after entry ${found.startIndex}, but only entries up to ${expected.removable} may be removed`,
      });
    }
    const log = expected.log.copy();
    if (log.equals(found)) {
      return;
    }
    for (const { entries } of expected.pending) {
      // The replaced entries may be removed before the new ones are written.
      log.truncate(entries[0]?.index ?? log.lastIndex + 1);
      if (log.equals(found)) {
        return;
      }
      for (let count = 1; count <= entries.length; count += 1) {
        log.append(entries.slice(count - 1, count));
        if (log.equals(found)) {
          return;
        }
      }
    }
    const difference = expected.log.firstDifference(found);
    this.#report({
      property: 'durable-log',
      explanation: `${member.name} finds a log of ${found.lastIndex} entries on its disk, of ${expected.log.lastIndex} that were durable; they differ from entry ${difference} on`,
    });
  }
}
