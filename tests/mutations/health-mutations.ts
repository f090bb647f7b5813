import { type Detector, modelCheck, type Mutation, simulate, tests } from './mutation.ts';

const election = 'packages/raft/src/election.ts';
const health = 'packages/replica/src/health/health.ts';
const rules = 'packages/replica/src/health/handover-rules.ts';
const delays = 'packages/replica/src/driver/delays.ts';
const silence = 'packages/replica/src/health/leader-silence.ts';
const hungDiskTests = tests('packages/simulator/src/cluster/hung-disk.test.ts');

/** Three seeds have all modes of replication. */
function scenario(name: string): Detector {
  return simulate(3, '--scenario', name);
}

/** Faults in the rules by which an unhealthy leader is replaced, and a healthy one stays. */
export const healthMutations: readonly Mutation[] = [
  {
    name: 'silence-ignored',
    fault: 'followers of a silent leader wait for the whole election timeout',
    edits: [
      {
        file: election,
        find: 'if (rank >= 0 && election.elapsedTicks',
        replace: 'if (false && election.elapsedTicks',
      },
    ],
    detectors: [scenario('hung-leader')],
  },
  {
    name: 'silence-ends-promise',
    fault:
      "a follower that takes its leader for silent forgets the promise on which the leader's lease depends",
    edits: [
      {
        file: election,
        find: 'export function handleLeaderSilent(step: Step): void {',
        replace:
          'export function handleLeaderSilent(step: Step): void {\n  step.state.election.promisedUntilMs = 0;',
      },
    ],
    detectors: [modelCheck('silence')],
  },
  {
    name: 'silence-without-pre-vote',
    fault: 'a follower that takes its leader for silent enters a new term at once',
    edits: [
      {
        file: election,
        find: '    election.elapsedTicks = options.electionTimeoutTicks;',
        replace: "    return campaign(step, 'election', 'the leader is silent');",
      },
    ],
    detectors: [scenario('cut-link')],
  },
  {
    name: 'transfer-waits-for-disk',
    fault: "in `vanilla`, a transfer waits for the leader's hung disk",
    edits: [{ file: 'packages/raft/src/replication.ts', find: ' && !isTransferring(step)', replace: '' }],
    detectors: [scenario('hung-disk')],
  },
  {
    name: 'pauses-not-learnt',
    fault: 'followers get no more patient with a leader that has paused before',
    edits: [{ file: silence, find: 'this.#longestPause.add(nowMs - heard.atMs);', replace: '' }],
    detectors: [scenario('pausing-leader')],
  },
  {
    name: 'silence-without-floor',
    fault: 'followers campaign sooner than `silenceMinMs` allows',
    edits: [
      { file: silence, find: 'this.#silenceMinMs = silenceMinMs;', replace: 'this.#silenceMinMs = 0;' },
    ],
    detectors: [scenario('patient-followers')],
  },
  {
    name: 'hung-disk-unnoticed',
    fault: 'a leader notices its hung disk only after two election timeouts',
    edits: [{ file: health, find: 'this.#writingMs >= hangMs || ', replace: '' }],
    detectors: [scenario('hung-disk')],
  },
  {
    name: 'stalls-not-learnt',
    fault: 'a leader gets no more patient with a disk that has stalled before',
    edits: [{ file: delays, find: 'this.#longest.add(tookMs);', replace: '' }],
    detectors: [scenario('stalling-disk')],
  },
  {
    name: 'slow-disk-unnoticed',
    fault: 'a leader with a slow disk stays',
    edits: [{ file: health, find: 'disk.lastingMs(nowMs)', replace: '0' }],
    detectors: [scenario('slow-disk')],
  },
  {
    name: 'slow-loop-unnoticed',
    fault: 'a leader with a slow event loop stays',
    edits: [{ file: health, find: 'this.#loop.lastingMs', replace: '0' }],
    detectors: [scenario('stuttering-unnoticed')],
  },
  {
    name: 'one-stall-is-illness',
    fault: 'a leader hands over leadership after a single stall of its event loop',
    edits: [
      {
        file: delays,
        find: 'return Math.min(...this.#windows);',
        replace: 'return Math.max(...this.#windows);',
      },
    ],
    detectors: [scenario('pausing-leader')],
  },
  {
    name: 'disk-delay-untold',
    fault: 'members do not tell of their slow disks, so equally slow members take turns',
    edits: [{ file: health, find: 'persister.delay.recentMs(nowMs)', replace: '0' }],
    detectors: [scenario('all-disks-slow')],
  },
  {
    name: 'loop-delay-untold',
    fault: 'members do not tell of their slow event loops, so equally slow members take turns',
    edits: [{ file: health, find: 'this.#loop.recentMs', replace: '0' }],
    detectors: [scenario('all-stuttering')],
  },
  {
    name: 'handover-without-quick-quorum',
    fault: 'a slow leader hands over to one quick member, which must wait for a slow one',
    edits: [
      {
        file: rules,
        find: 'if (!isFarBehindQuorum(leader.configuration, impairment.delayMs, conditions)) return null;',
        replace: '',
      },
    ],
    detectors: [scenario('most-disks-slow')],
  },
  {
    name: 'priority-ignored',
    fault: 'a leader stays although a healthy voter has a higher priority',
    edits: [{ file: rules, find: 'peer.priority > own.priority', replace: 'false' }],
    detectors: [scenario('leader-priority')],
  },
  {
    name: 'priority-over-health',
    fault: 'a leader hands over to a preferred member that is slow',
    edits: [{ file: rules, find: ' && !isFarBehind(peer.delayMs, own.delayMs)', replace: '' }],
    detectors: [scenario('ill-favourite')],
  },
  {
    name: 'no-rest-after-illness',
    fault: 'a member that has handed over leadership soon leads again',
    edits: [{ file: health, find: 'this.#rest(this.#restAfterHandoverMs);', replace: '' }],
    detectors: [scenario('ill-favourite')],
  },
  {
    name: 'rest-not-doubled',
    fault: 'a member that hands over leadership again and again rests no longer for that',
    edits: [{ file: health, find: '2 * this.#restAfterHandoverMs', replace: 'this.#restAfterHandoverMs' }],
    detectors: [scenario('ill-favourite')],
  },
  {
    name: 'hung-member-keeps-requests',
    fault: 'requests that wait for a hung disk get no answer',
    edits: [{ file: health, find: "this.#driver.failRequests('disk-hung', refusal)", replace: 'void 0' }],
    detectors: [hungDiskTests],
  },
  {
    name: 'hung-member-admits',
    fault: 'a member with a hung disk takes new requests',
    edits: [{ file: health, find: "throw new ReplicaError('disk-hung', refusal)", replace: 'return' }],
    detectors: [hungDiskTests],
  },
  {
    name: 'all-hung-members-refuse',
    fault: 'a member with a hung disk sends clients to others that are no better',
    edits: [
      {
        file: health,
        find: ' && isFarBehindQuorum(status.configuration, diskHungMs, conditions)',
        replace: '',
      },
    ],
    detectors: [hungDiskTests],
  },
];
