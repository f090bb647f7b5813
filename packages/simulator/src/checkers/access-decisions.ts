import { toStoreOperation } from '@quorate/kv/testing';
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
  for (const { client, author, operation, isAllowed, from, to } of decisions) {
    const first = typeof from === 'number' ? from : history.indexOf(from.revision);
    const body = { $case: 'txn' as const, txn: { compare: [], success: [operation], failure: [] } };
    const isExplained = history
      .between(first, to)
      .some(({ auth }) => (auth.refusalOf(body, author, () => []) === null) === isAllowed);
    if (isExplained) continue;
    return {
      property: 'permissions-of-the-moment',
      explanation: `${client}, as ${nameOf(author)}, was ${isAllowed ? 'allowed' : 'refused'}: ${describeRequest(toStoreOperation(body))}. The permissions from index ${first} to ${to} do not explain that`,
    };
  }
  return null;
}
