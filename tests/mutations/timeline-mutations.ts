import { type Detector, type Mutation, simulate } from './mutation.ts';

const identity = 'packages/replica/src/identity';

/** Every seed makes a slip, and hardly anything else. */
function slips(seeds: number): Detector {
  const programs = ['watchers', 'lessors', 'users', 'workers'].flatMap((program) => [`--${program}`, '0']);
  const short = ['--faults', 'none', '--duration', '100', '--clients', '1', '--versions', 'current'];
  return simulate(seeds, '--slips', ...short, ...programs);
}

/** Faults in what keeps two timelines apart, and in what notices a disk that was set back. */
export const timelineMutations: readonly Mutation[] = [
  {
    name: 'history-ids-not-compared',
    fault: 'members of two bootstraps or restores take each other for peers, and Raft splices their logs',
    edits: [
      {
        file: `${identity}/history-claim.ts`,
        find: 'one.id !== other.id && (excludes(one, other) || excludes(other, one))',
        replace: 'false',
      },
      {
        file: `${identity}/timeline-guard.ts`,
        find: 'if (sender === undefined) return false;',
        replace: 'return false;',
      },
      { file: `${identity}/timeline-guard.ts`, find: 'if (hasEntries && ', replace: 'if (false && ' },
    ],
    detectors: [simulate(100)],
  },
  {
    name: 'first-entries-spliced',
    fault: 'a member with the first entries of one bootstrap takes the later entries of another',
    edits: [
      {
        file: `${identity}/history-claim.ts`,
        find: 'if (sender.id === own.id) return false;',
        replace: 'return false;',
      },
    ],
    detectors: [slips(300)],
  },
  {
    name: 'history-id-not-recorded',
    fault: 'the identity file lacks the id, so a member without its log does not know its timeline',
    edits: [
      {
        file: `${identity}/timeline-guard.ts`,
        find: 'if (claim.isCommitted && !this.#isRecorded) this.#record();',
        replace: '',
      },
    ],
    detectors: [slips(300)],
  },
  {
    name: 'unusable-data-of-other-history-replaced',
    fault: 'a damaged member quarantines its data, and joins a cluster of another timeline',
    edits: [
      {
        file: 'packages/replica/src/membership/start/cluster-conflicts.ts',
        find: 'findOtherTimeline(running, formerOwner, wait)',
        replace: 'findOtherTimeline(running, null, wait)',
      },
    ],
    detectors: [slips(300)],
  },
  {
    name: 'endless-search-raises-alarm',
    fault: 'any backup that turns up after the bootstrap stops the cluster, also that of staging',
    edits: [
      {
        file: 'packages/replica/src/membership/start/bootstrap-rules.ts',
        find: 'wasMissed && note.raisesAlarm',
        replace: 'true',
      },
    ],
    detectors: [slips(100)],
  },
  {
    name: 'rollback-not-noticed',
    fault: 'a member whose disk was set back goes on under its old id',
    edits: [
      {
        file: `${identity}/rollback-guard.ts`,
        find: 'receiverCommit > this.#driver.core.state.log.lastIndex',
        replace: 'false',
      },
    ],
    detectors: [slips(100)],
  },
  {
    name: 'restored-state-not-sent',
    fault: 'a member that joins a restored cluster replays its log, and lacks the restored keys',
    edits: [
      {
        file: 'packages/replica/src/opening/restore-core.ts',
        find: 'await withoutRestoredEntry(loggedState(recovered), options)',
        replace: 'loggedState(recovered)',
      },
    ],
    detectors: [slips(100)],
  },
  {
    name: 'terms-without-ids',
    fault: 'leaders begin with a no-op, so real data is taken for an old copy, or spliced with one',
    edits: [
      {
        file: `${identity}/own-lineage.ts`,
        find: 'if (version < versionOfKind.startTerm && this.#current.starts.length === 0) return null;',
        replace: 'if (version >= 0) return null;',
      },
    ],
    detectors: [slips(200)],
  },
  {
    name: 'committed-branches-not-compared',
    fault: 'members whose committed entries differ take each other for peers, unless a term is repeated',
    edits: [
      {
        file: `${identity}/lineage.ts`,
        find: 'return oneId !== null && otherId !== null && oneId !== otherId;',
        replace: 'return false;',
      },
    ],
    detectors: [slips(300)],
  },
  {
    name: 'lost-writes-not-reported',
    fault: 'old copies serve on beside a member that has the writes which they lack',
    edits: [
      {
        file: `${identity}/timeline-guard.ts`,
        find: 'if (core.leader !== null) return this.#reportLostWrites();',
        replace: 'if (core.leader !== null) return;',
      },
    ],
    detectors: [slips(200)],
  },
  {
    name: 'stale-cluster-serves',
    fault: 'the alarm STALE is raised, and the members serve on',
    edits: [
      {
        file: 'packages/replica/src/driver/corruption-gate.ts',
        find: 'each.alarm === AlarmType.STALE || ',
        replace: '',
      },
    ],
    detectors: [slips(200)],
  },
  {
    name: 'uncommitted-entries-make-a-branch',
    fault: 'a deposed leader with an uncommitted first entry is taken for a member of another branch',
    edits: [
      {
        file: `${identity}/history-claim.ts`,
        find: 'Math.min(one.durableCommit, other.durableCommit)',
        replace: 'Math.max(one.durableCommit, other.durableCommit)',
      },
    ],
    detectors: [simulate(100, '--slips')],
  },
];
