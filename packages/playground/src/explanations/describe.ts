import { memberId, tellEvent } from '@quorate/raft/testing';
import type { Action } from '../simulation/action.ts';
import type { Answer, Happening } from '../simulation/happening.ts';
import { answerExplanations } from './answers.ts';
import { explainEvent } from './events.ts';
import type { Explanation } from './explanation.ts';

export type Description = { readonly title: string; readonly explanations: readonly Explanation[] };

/** Says in words what happened, and why. */
export function describe(happening: Happening): Description {
  switch (happening.kind) {
    case 'event':
      return {
        title: tellEvent(memberId(happening.member), happening.event),
        explanations: explainEvent(happening.event),
      };
    case 'answer':
      return {
        title: `n${happening.member} ${answerText(happening.answer)}`,
        explanations: [answerExplanations[happening.answer.type]],
      };
    case 'action':
      return { title: `You ${actionText(happening.action)}`, explanations: [] };
  }
}

function answerText(answer: Answer): string {
  switch (answer.type) {
    case 'write-done':
      return `tells its client that "${answer.text}" is written`;
    case 'write-refused':
      return `refuses a write: ${answer.reason}`;
    case 'write-unknown':
      return `is gone before its client heard about "${answer.text}"`;
    case 'change-refused':
      return `refuses the change of members: ${answer.reason}`;
    case 'read-confirmed':
      return `may answer a read once it has applied entry ${answer.index}`;
    case 'read-done':
      return answer.value === ''
        ? 'answers a read: nothing is written yet'
        : `answers a read: "${answer.value}"`;
    case 'read-refused':
      return `refuses a read: ${answer.reason}`;
  }
}

export function actionText(action: Action): string {
  switch (action.type) {
    case 'write':
      return `write "${action.text}" at n${action.member}`;
    case 'read':
      return `read at n${action.member}`;
    case 'kill':
      return `kill the process n${action.member}`;
    case 'cut-power':
      return `cut the power of n${action.member}`;
    case 'restart':
      return `start n${action.member} again`;
    case 'pause':
      return `pause n${action.member}`;
    case 'resume':
      return `let n${action.member} go on`;
    case 'time-out':
      return `let the election timer of n${action.member} run out`;
    case 'compact':
      return `have n${action.member} write a snapshot`;
    case 'cut':
      return `cut the link between n${action.between[0]} and n${action.between[1]}`;
    case 'mend':
      return `heal the link between n${action.between[0]} and n${action.between[1]}`;
    case 'partition':
      return `split the network: ${action.groups.map((group) => list(group)).join(' | ')}`;
    case 'mend-all':
      return 'heal all links';
    case 'lose':
      return 'lose a message';
    case 'delay':
      return 'delay a message';
    case 'transfer':
      return `ask the leader to hand over to n${action.to}`;
    case 'change-members': {
      const learners = action.learners.length === 0 ? '' : `, with the learners ${list(action.learners)}`;
      return `ask for the voters ${list(action.voters)}${learners}`;
    }
  }
}

function list(numbers: readonly number[]): string {
  return numbers.map((number) => `n${number}`).join(' ');
}
