import type { Answer } from '../simulation/happening.ts';
import { dissertation, type Explanation, paper, quorate } from './explanation.ts';

/** Why a client gets this answer. */
export const answerExplanations: Readonly<Record<Answer['type'], Explanation>> = {
  'write-done': paper(
    '5.3',
    'The entry is committed, and this member has applied it. Only now does the client hear "done".',
  ),
  'write-refused': quorate('The write is in no log and has no effect, so the client may safely try again.'),
  'write-unknown': paper(
    '8',
    'The client gets no answer. The write may be committed or not: the client cannot know, and needs a way to ask again without writing twice.',
  ),
  'change-refused': paper(
    '6',
    'Only a leader that has committed an entry of its term changes the members, and only when the change before is committed.',
  ),
  'read-confirmed': dissertation(
    '6.4',
    'The leader has proved that it still leads: by a round of heartbeats, by its lease, or by the request of a follower that forms a majority with it. The read needs no entry in the log.',
  ),
  'read-done': dissertation(
    '6.4',
    'This member has applied everything that was committed when the read began.',
  ),
  'read-refused': dissertation(
    '6.4',
    'Without a leader nobody knows what is committed. An old value would be a lie.',
  ),
};
