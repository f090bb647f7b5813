import type { Message } from '@quorate/raft';
import { dissertation, type Explanation, paper, quorate } from './explanation.ts';

export type MessageExplanation = Explanation & { readonly name: string };

/** What the papers call each message, and what it is for. */
export const messageExplanations: Readonly<Record<Message['type'], MessageExplanation>> = {
  'pre-vote-request': {
    name: 'pre-vote request',
    ...dissertation('9.6', '"Would you vote for me?" It changes no term and costs nobody a vote.'),
  },
  'pre-vote-response': {
    name: 'answer to a pre-vote request',
    ...dissertation('9.6', 'Who still hears a leader says no.'),
  },
  'vote-request': {
    name: 'RequestVote',
    ...paper('5.2', 'A candidate asks for a vote, and says how its log ends.'),
  },
  'vote-response': {
    name: 'answer to RequestVote',
    ...paper(
      '5.2 and figure 2',
      'It leaves only when the vote is on disk, so that a restarted member cannot vote twice.',
    ),
  },
  'append-request': {
    name: 'AppendEntries',
    ...paper(
      '5.3',
      'New entries, and the index and term of the entry before them. The receiver checks that it has that one.',
    ),
  },
  'append-response': {
    name: 'answer to AppendEntries',
    ...paper(
      '5.3',
      'Either the entries are on disk, or the logs differ and the leader must go further back.',
    ),
  },
  'heartbeat-request': {
    name: 'heartbeat',
    ...paper('5.2', '"I still lead." An empty AppendEntries. A round of them also confirms reads.'),
  },
  'heartbeat-response': {
    name: 'answer to a heartbeat',
    ...dissertation(
      '6.4',
      'When a majority has answered, the leader knows that it led when it sent the round.',
    ),
  },
  'snapshot-request': {
    name: 'offer of a snapshot',
    ...paper('7', 'The leader no longer has the entries that this member needs.'),
  },
  'snapshot-response': {
    name: 'answer to a snapshot',
    ...paper('7', 'The state machine has been replaced. Replication goes on from there.'),
  },
  'timeout-now': {
    name: 'TimeoutNow',
    ...dissertation('3.10', 'The leader hands over: "Campaign now."'),
  },
  'forwarded-proposals': {
    name: 'forwarded write',
    ...dissertation('6.2', 'Only the leader appends, so a follower passes on what its clients write.'),
  },
  'proposals-refused': {
    name: 'refusal of a write',
    ...quorate('The write is in no log, and never will be. The client may try again.'),
  },
  'forwarded-read': {
    name: 'forwarded read',
    ...dissertation(
      '6.4',
      'A follower asks how far its own state must be before it may answer its client. If the two are a majority, the request itself confirms the leader, which then needs no round of heartbeats. The mode vanilla always takes the round or the lease.',
    ),
  },
  'forwarded-read-response': {
    name: 'read index',
    ...dissertation('6.4', 'The follower may answer when it has applied the log up to this index.'),
  },
  'forwarded-read-refused': {
    name: 'refusal of a read',
    ...dissertation('6.4', 'The receiver does not lead any more.'),
  },
};
