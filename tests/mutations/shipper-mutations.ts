import path from 'node:path';
import { type Detector, type Mutation, simulate, tests } from './mutation.ts';

const folder = 'packages/replica/src/shipper';
const shipperTests = tests(`${folder}/shipper.test.ts`, `${folder}/shipper.long.test.ts`);
const simulation = simulate(20, '--backup');

function mutation(
  name: string,
  fault: string,
  [file, find, replace]: readonly [string, string, string],
  detector: Detector = shipperTests,
): Mutation {
  return {
    name,
    fault,
    edits: [{ file: path.posix.join(folder, `${file}.ts`), find, replace }],
    detectors: [detector],
  };
}

/** Faults in the rules of the continuous backup. */
export const shipperMutations: readonly Mutation[] = [
  mutation('backup-repeats-snapshots', 'the segment that ends with a snapshot counts as a gap', [
    'chain-finder',
    'later.filter((object)',
    'segments.filter((object)',
  ]),
  mutation('backup-log-not-kept', 'the log drops entries that the bucket lacks', [
    'shipper',
    'Math.max(this.#chain?.proofIndex ?? 0, bound) - 1',
    'Infinity',
  ]),
  mutation('backup-log-unbounded', 'a bucket that is down fills the disk', [
    'shipper',
    'this.#chain?.proofIndex ?? 0, bound)',
    'this.#chain?.proofIndex ?? 0)',
  ]),
  mutation('backup-uploads-when-idle', 'every entry causes an upload', [
    'unshipped-writes',
    'isWriteWithoutRevision(command) && outcome.ok',
    'outcome.ok',
  ]),
  mutation('backup-forgets-grants', 'a restarted leader does not upload a write without a revision', [
    'unshipped-writes',
    'this.#unseenThrough = store.appliedIndex;',
    'this.#unseenThrough = 0;',
  ]),
  mutation('backup-stops-without-rest', 'a leader that stops leaves its last writes behind', [
    'shipper',
    ' isStopped ||',
    'true ||',
  ]),
  mutation('backup-stops-without-chain', 'a program that ends soon never has a backup', [
    'shipper',
    'this.#isShipping && this.#chain === null',
    'false',
  ]),
  mutation('backup-needs-leader', 'a cluster without a majority leaves its last writes behind', [
    'shipper',
    'leader === null && waitedMs',
    'leader === undefined && waitedMs',
  ]),
  mutation('backup-retries-other-segment', 'a lost answer leaves a second object', [
    'shipper',
    'state.unsent = segment;',
    '',
  ]),
  mutation('backup-splices-histories', 'a chain of another history is continued', [
    'applied-log',
    "if (link !== object.link) return 'foreign';",
    '',
  ]),
  mutation(
    'backup-ignores-history-ids',
    'a chain with another history id is continued',
    ['chain-timelines', 'historyId !== ownId', 'false'],
    tests(`${folder}/chain-timelines.test.ts`),
  ),
  mutation('backup-mixes-keys', 'a chain is continued with another key', [
    'chain-finder',
    '!(await this.#opens(end, attempt))',
    'false',
  ]),
  mutation('backup-keeps-wrong-date', 'one timestamp in the future stays on all later marks', [
    'write-times',
    'timestampAfter(point.wallMs, ',
    'Math.max(point.wallMs, ',
  ]),
  mutation('backup-waits-for-ever', 'an upload that hangs is never retried', [
    'job',
    'nowMs - this.#progressMs > limitMs',
    'false',
  ]),
  mutation('backup-removes-others', 'retention removes the chain of another cluster', [
    'retention',
    'known.has(chain) || ',
    'true || ',
  ]),
  mutation('backup-keeps-given-up-chain', 'a given-up chain stays after a restart', [
    'retention',
    'replaces(later, chain)',
    'false',
  ]),
  mutation('backup-trusts-clock', 'a clock in the future removes all history at once', [
    'retention',
    'if (this.#creditMs <= 0) return false;',
    '',
  ]),
  mutation(
    'backup-believes-a-jump',
    'a member that has seen its clock jump records no uncertainty',
    [
      '../time/legacy/backup-clock',
      'if (hasJumped && atMs - this.#uncertainSinceMs < probationMs) return;',
      '',
    ],
    tests(`${folder}/restore-by-time.long.test.ts`),
  ),
  mutation(
    'backup-removes-early',
    'retention removes the snapshot that the oldest kept moment needs',
    ['retention', 'next.wallMs > cutoffMs', 'oldest.wallMs > cutoffMs'],
    simulation,
  ),
  mutation(
    'backup-snapshot-unlinked',
    'a snapshot is not tied to the entries before it',
    ['uploader', 'revision, wallMs, link };', 'revision, wallMs, link: end.link };'],
    simulation,
  ),
];
