import { simulateOnly } from './aimed-simulation.ts';
import { type Edit, modelCheck, type Mutation, tests } from './mutation.ts';

const readIndex = 'packages/raft/src/read-index.ts';
const readIndexTests = tests('packages/raft/src/read-index.test.ts');
/** These faults need more members than the model checker's starts have. In the story each gives a stale read. */
const stories = tests('packages/raft/src/interaction.test.ts');

/** Replaces the leader's test whether it and the sender of a forwarded read are a quorum. */
function quorumTest(replace: string): Edit {
  const find = 'isQuorum(configurationOf(state), (id) => id === state.id || id === message.from)';
  return { file: readIndex, find, replace };
}

/**
 * Faults in the answer to a forwarded read without a round of heartbeats (decision 0040). `vote-before-fsync` and
 * `vote-not-persisted` break its remaining assumption.
 */
export const readMutations: readonly Mutation[] = [
  {
    name: 'forwarded-read-before-own-entry',
    fault: "a new leader answers a follower's read before an entry of its term is committed",
    edits: [{ file: readIndex, find: '    hasCommittedOwnTerm(state, leader) &&\n', replace: '' }],
    detectors: [modelCheck('succession'), readIndexTests],
  },
  {
    name: 'any-follower-confirms',
    fault: "a follower's read confirms the leader although the two are no quorum",
    edits: [quorumTest('true')],
    detectors: [stories, readIndexTests],
  },
  {
    name: 'learner-confirms',
    fault: "a learner's read confirms the leader like that of a voter",
    edits: [
      quorumTest(
        'configurationOf(state).outgoingVoters.length === 0 && configurationOf(state).voters.length <= 3',
      ),
    ],
    detectors: [stories, readIndexTests],
  },
  {
    name: 'one-majority-confirms',
    fault: "in a joint configuration a follower's read confirms the leader with the new majority alone",
    edits: [
      quorumTest(
        'isQuorum({ ...configurationOf(state), outgoingVoters: [] }, (id) => id === state.id || id === message.from)',
      ),
    ],
    detectors: [stories, readIndexTests],
  },
  {
    name: 'removed-leader-confirms-itself',
    fault: "a leader that is removing itself counts as a voter for a follower's read",
    edits: [
      quorumTest(
        'isQuorum(configurationOf(state), (id) => id === message.from || id === (configurationOf(state).voters.includes(state.id) ? state.id : configurationOf(state).voters.find((voter) => voter !== message.from)))',
      ),
    ],
    detectors: [stories, readIndexTests],
  },
  {
    name: 'forwarded-read-index-stale',
    fault: "the leader answers a follower's read with what that follower has, not with the commit index",
    edits: [
      {
        file: readIndex,
        find: 'sendAnswer(step, message.from, message.id, step.state.commit);',
        replace:
          'sendAnswer(step, message.from, message.id, Math.min(step.state.commit, role.peers.get(message.from).match));',
      },
    ],
    detectors: [simulateOnly('keys', 30, '--members', '3', '--mode', 'pipelined'), modelCheck('reads')],
  },
  {
    name: 'read-numbers-start-over',
    fault: 'after a restart a follower takes the answer to an earlier request for that of a new read',
    edits: [
      {
        file: 'packages/raft/src/state.ts',
        find: 'nextForwardedRead: options.random(2 ** 20) * 2 ** 32,',
        replace: 'nextForwardedRead: 0,',
      },
    ],
    detectors: [modelCheck('reads,termMax=2,reads=2,crashes=1,duplicates=0', 500_000), readIndexTests],
  },
  {
    name: 'read-joins-sent-request',
    fault: 'a read is served by the late answer to a request that was sent before the read began',
    edits: [
      {
        file: 'packages/replica/src/driver/pending-reads.ts',
        find: '.filter(({ firstId }) => firstId <= id)',
        replace: '',
      },
    ],
    detectors: [tests('packages/replica/src/driver/pending-reads.test.ts')],
  },
];
