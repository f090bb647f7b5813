import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EngineError, StoreError, type StoreErrorCode } from '@quorate/kv';
import { ReplicaError, type ReplicaErrorCode } from '@quorate/replica';
import type { ApiError } from './api-error.ts';
import {
  authErrors,
  type AuthErrorCode,
  authFailure,
  concurrencyErrors,
  type ConcurrencyErrorCode,
  concurrencyFailure,
  replicaErrors,
  storeErrors,
  streamErrors,
  streamFailure,
  type StreamErrorCode,
  toApiError,
} from './error-table.ts';

/** What clients of etcd compare with, word for word (etcd's rpctypes). Changing a line here breaks clients. */
const golden = `
key-not-provided | invalid-argument | etcdserver: key is not provided | none
key-not-found | invalid-argument | etcdserver: key not found | none
value-provided | invalid-argument | etcdserver: value is provided | none
lease-provided | invalid-argument | etcdserver: lease is provided | none
too-many-operations | invalid-argument | etcdserver: too many operations in txn request | none
duplicate-key | invalid-argument | etcdserver: duplicate key given in txn request | none
compacted | out-of-range | etcdserver: mvcc: required revision has been compacted | none
future-revision | out-of-range | etcdserver: mvcc: required revision is a future revision | none
invalid-sort-option | invalid-argument | etcdserver: invalid sort option | none
lease-not-found | not-found | etcdserver: requested lease not found | none
lease-exists | failed-precondition | etcdserver: lease already exists | none
lease-ttl-too-large | out-of-range | etcdserver: too large lease TTL | none
installing | unavailable | etcdserver: the member is installing a snapshot | none
no-space | resource-exhausted | etcdserver: mvcc: database space exceeded | none
quota-exceeded | failed-precondition | quorate: the write would exceed the quota of the prefix | none
invalid-quota | invalid-argument | quorate: a quota needs a prefix of 1 to 256 bytes, and a limit of bytes or keys from 0 to 2^53 - 1 | none
too-many-quotas | failed-precondition | quorate: a cluster can have at most 1024 quotas; remove one | none
answer-too-large | resource-exhausted | quorate: the answer is too large; ask for less with a limit, or for keys only | none
reads-too-much | resource-exhausted | quorate: the transaction compares or reads too many keys; use shorter ranges, or read outside of it | none
answer-lost | resource-exhausted | quorate: the request has been executed, but its answer is too large to be given | unknown
not-a-number | failed-precondition | quorate: the value is not a whole number in decimal text | none
overflow | out-of-range | quorate: the number would be beyond 2^53 - 1 | none
out-of-bounds | out-of-range | quorate: the number would be below min or above max | none
invalid-alarm | invalid-argument | etcdserver: unknown alarm | none
session-expired | failed-precondition | quorate: the session has ended, or never existed; open another one | none
session-exists | failed-precondition | quorate: the session already exists | none
session-shared | failed-precondition | quorate: another request has this number in the session; each client needs a session of its own | none
request-finished | failed-precondition | quorate: the client has said that it no longer awaits the answer to this request | unknown
out-of-order | failed-precondition | quorate: a predecessor of the write has not been executed | none
too-many-sessions | resource-exhausted | quorate: too many sessions are open | none
too-many-answers | resource-exhausted | quorate: too many answers are kept for this client; say which ones it has received | none
permission-denied | permission-denied | etcdserver: permission denied | none
auth-revision-old | unauthenticated | etcdserver: invalid auth token | none
root-user-missing | failed-precondition | etcdserver: root user does not exist | none
root-role-missing | failed-precondition | etcdserver: root user does not have root role | none
user-name-empty | invalid-argument | etcdserver: user name is empty | none
user-exists | failed-precondition | etcdserver: user name already exists | none
user-not-found | failed-precondition | etcdserver: user name not found | none
role-name-empty | invalid-argument | etcdserver: role name is empty | none
role-exists | failed-precondition | etcdserver: role name already exists | none
role-not-found | failed-precondition | etcdserver: role name not found | none
role-not-granted | failed-precondition | etcdserver: role is not granted to the user | none
permission-not-given | invalid-argument | etcdserver: permission not given | none
permission-not-granted | failed-precondition | etcdserver: permission is not granted to the role | none
invalid-auth-change | invalid-argument | etcdserver: invalid auth management | none
auth-limit | resource-exhausted | quorate: the name is longer than 256 bytes, or there are too many users, roles or permissions | none
no-leader | unavailable | etcdserver: no leader | none
unknown-outcome | unavailable | etcdserver: request timed out, possibly due to previous leader failure | unknown
timed-out | unavailable | etcdserver: request timed out | none
overloaded | resource-exhausted | etcdserver: too many requests | none
request-too-large | invalid-argument | etcdserver: request is too large | none
too-many-leases | failed-precondition | quorate: too many leases of this user last more than 300 seconds and hold no key; revoke the unused ones, wait until they expire, or grant shorter ones | none
cancelled | cancelled | etcdserver: request canceled | unknown
stopped | unavailable | etcdserver: server stopped | none
disk-hung | unavailable | quorate: the disk of this member does not answer; use another member | none
not-leader | failed-precondition | etcdserver: not leader | none
bad-transferee | failed-precondition | etcdserver: bad leader transferee | none
corrupt | data-loss | etcdserver: corrupt cluster | none
change-running | unavailable | etcdserver: another change of membership is in progress | none
member-exists | failed-precondition | etcdserver: member ID already exist | none
peer-url-exists | failed-precondition | etcdserver: Peer URLs already exists | none
member-not-found | not-found | etcdserver: member not found | none
not-a-learner | failed-precondition | etcdserver: can only promote a learner member | none
learner-not-in-sync | failed-precondition | etcdserver: can only promote a learner member which is in sync with leader | none
too-many-learners | failed-precondition | etcdserver: too many learner members in cluster | none
too-many-members | failed-precondition | etcdserver: too many members in cluster | none
not-enough-started-members | failed-precondition | etcdserver: re-configuration failed due to not enough started members | none
unhealthy-cluster | unavailable | etcdserver: unhealthy cluster | none
cluster-version-too-low | unimplemented | quorate: the cluster version is too low for this; upgrade all members, then run "quorate cluster-version raise" | none
cannot-raise-version | failed-precondition | quorate: the words of the cause | none
learner | failed-precondition | etcdserver: rpc not supported for learner | none
removed | unavailable | etcdserver: server stopped | none
data-lost | unavailable | etcdserver: server stopped | none
other-history | unavailable | etcdserver: server stopped | none
inconsistent-data | data-loss | etcdserver: corrupt cluster | none
session-expired | unknown | mutex: session is expired | none
not-elected | unknown | election: not leader | none
nobody-elected | unknown | election: no leader | none
leader-not-provided | unknown | "leader" field must be provided | none
authentication-disabled | failed-precondition | etcdserver: authentication is not enabled | none
authentication-failed | invalid-argument | etcdserver: authentication failed, invalid user ID or password | none
not-logged-in | invalid-argument | etcdserver: user name is empty | none
invalid-token | unauthenticated | etcdserver: invalid auth token | none
login-ended | unavailable | quorate: the login with which the stream was opened has ended | none
protected-mode | permission-denied | quorate: protected mode: this member demands neither a certificate nor a login, so it serves only callers from a loopback address; give it a CA with --trusted-ca-file, or run "quorate auth enable" at a loopback URL of --listen-client-urls, or start it with --allow-anonymous if you trust the network | none
shuts-out-caller | failed-precondition | quorate: without logins, this member would serve only callers from a loopback address, and so shut you out; first start the members with --trusted-ca-file or --allow-anonymous, or disable authentication at a loopback URL | none
too-many-streams | resource-exhausted | quorate: too many streams are open at this member, and this client has its share of them | none
too-many-streams-over-connection | resource-exhausted | quorate: too many streams are open over this connection; end some, or open another connection | none
events-lost | unavailable | quorate: the history was compacted before the client had read all events of a revision; watch again from that revision | none
`.trim();

function line(code: string, { status, message, outcome }: ApiError): string {
  return [code, status, message, outcome].join(' | ');
}

test('clients get the same errors as from etcd', () => {
  const storeCodes = Object.keys(storeErrors) as StoreErrorCode[];
  const replicaCodes = Object.keys(replicaErrors) as ReplicaErrorCode[];
  const streamCodes = Object.keys(streamErrors) as StreamErrorCode[];
  const concurrencyCodes = Object.keys(concurrencyErrors) as ConcurrencyErrorCode[];
  const authCodes = Object.keys(authErrors) as AuthErrorCode[];
  const errors = [
    ...storeCodes.map((code) => new StoreError(code)),
    ...replicaCodes.map((code) => new ReplicaError(code, 'the words of the cause')),
  ];
  const table = [
    ...errors.map((error) => line(error.code, toApiError(error) ?? assert.fail(error.code))),
    ...concurrencyCodes.map((code) => line(code, concurrencyFailure(code))),
    ...authCodes.map((code) => line(code, authFailure(code))),
    ...streamCodes.map((code) => line(code, streamFailure(code))),
  ];
  assert.equal(table.join('\n'), golden);
});

test('an error that is not in the table is not sent to clients', () => {
  assert.equal(toApiError(new Error('disk on fire')), null);
});

test('a member whose engine has failed is unavailable, so that clients go to another one', () => {
  const { status, message, outcome } = toApiError(new EngineError('damaged', 'a page is wrong')) ?? {};
  assert.deepEqual([status, message, outcome], ['unavailable', 'etcdserver: server stopped', 'unknown']);
});
