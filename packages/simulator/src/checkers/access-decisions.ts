import type { CommandBody } from '@quorate/kv';
import { type ModelAuth, toStoreOperation } from '@quorate/kv/testing';
import type { Violation } from '../cluster/run-observer.ts';
import { describeRequest } from '../linearizability/store-description.ts';
import type { AccessDecision } from '../workload/access-record.ts';
import { nameOf, type PermissionHistory } from './permission-history.ts';

/**
 * Checks that members allowed and refused requests by the permissions of the moment. So nothing succeeds against a
 * revocation that any member had applied before, and no member refuses a request because it is behind.
 */
export function checkAccessDecisions(
  decisions: readonly AccessDecision[],
  history: Pick<PermissionHistory, 'between' | 'indexOf'>,
): Violation | null {
  for (const decision of decisions) {
    const { client, author, operation, refusal, from, to } = decision;
    const first = typeof from === 'number' ? from : history.indexOf(from.revision);
    const body = { $case: 'txn' as const, txn: { compare: [], success: [operation], failure: [] } };
    const states = history.between(first, to).map(({ auth }) => auth);
    if (isExplained(decision, body, states)) continue;
    return {
      property: 'permissions-of-the-moment',
      explanation: `${client}, as ${nameOf(author)}, was ${refusal === null ? 'allowed' : `refused with ${refusal}`}: ${describeRequest(toStoreOperation(body))}. The permissions from index ${first} to ${to} do not explain that`,
    };
  }
  return null;
}

function isExplained(
  { author, refusal }: AccessDecision,
  body: CommandBody,
  states: readonly ModelAuth[],
): boolean {
  // All passwords are right.
  if (refusal === 'wrong-password') return states.some(({ users }) => !users.has(author.user));
  // The client logs in again, so even a new login must have been ended during the call.
  if (refusal === 'unauthenticated')
    return new Set(states.map(({ isEnabled, users }) => isEnabled && users.get(author.user)?.since)).size > 1;
  return states.some((auth) => auth.refusalOf(body, author, () => []) === refusal);
}
