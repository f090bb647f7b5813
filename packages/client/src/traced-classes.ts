import { Authentication } from './administration/authentication.ts';
import { Quotas } from './administration/quotas.ts';
import { Roles } from './administration/roles.ts';
import { Users } from './administration/users.ts';
import { Leadership } from './coordination/election.ts';
import { Lock } from './coordination/lock.ts';
import { traceMethods } from './diagnostics/traced-methods.ts';
import { Jobs } from './jobs/jobs.ts';
import { Lease } from './keys/lease.ts';
import { Transaction } from './keys/transaction.ts';
import { Values } from './values/values.ts';

type ClientClass = {
  readonly prototype: Record<'namespace' | 'watch' | 'values' | 'transaction' | 'close' | 'observe', unknown>;
};

/**
 * Makes the methods of the client, and of the objects that it returns, publish their calls for tracing. A new method is
 * traced by default: only the exceptions are listed here.
 */
export function publishCalls(client: ClientClass): void {
  const none = 'no-call';
  traceMethods(client, '', {
    namespace: none,
    watch: none,
    values: none,
    transaction: none,
    close: none,
    observe: 'background',
  });
  traceMethods(Values, 'values.', { watch: none, in: none });
  // oxlint-disable-next-line unicorn/no-thenable -- it names the method
  traceMethods(Transaction, 'transaction.', { if: none, then: none, else: none });
  traceMethods(Lease, 'lease.', { abandon: none });
  traceMethods(Lock, 'lock.');
  traceMethods(Leadership, 'leadership.');
  traceMethods(Jobs, 'jobs.');
  traceMethods(Quotas, 'quotas.');
  traceMethods(Users, 'users.');
  traceMethods(Roles, 'roles.');
  traceMethods(Authentication, 'authentication.');
}
