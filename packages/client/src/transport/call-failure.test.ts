import assert from 'node:assert/strict';
import test from 'node:test';
import { grpcStatus } from '@quorate/grpc/client';
import { judgeFailure } from './call-failure.ts';
import type { TransportFailure } from './transport-failure.ts';

function failure(grpcCode: number, details: string, rest: Partial<TransportFailure> = {}): TransportFailure {
  return { grpcCode, details, isStated: true, statedOutcome: null, neverSent: false, ...rest };
}

function judge(kind: 'read' | 'write', of: TransportFailure): string {
  const { error, advice } = judgeFailure(of, kind, 'host:1', 1_000);
  return `${error.code} ${error.outcome} ${advice}`;
}

test('a refused write had no effect, and each refusal has its code', () => {
  const refusals: [number, string, string][] = [
    [3, 'key is not provided', 'key-not-provided'],
    [3, 'key not found', 'key-not-found'],
    [3, 'value is provided', 'value-provided'],
    [3, 'lease is provided', 'lease-provided'],
    [3, 'too many operations in txn request', 'too-many-operations'],
    [3, 'duplicate key given in txn request', 'duplicate-key'],
    [3, 'invalid sort option', 'invalid-sort-option'],
    [3, 'request is too large', 'request-too-large'],
    [3, 'something new', 'invalid-argument'],
    [5, 'requested lease not found', 'lease-not-found'],
    [8, 'mvcc: database space exceeded', 'database-full'],
    [9, 'not leader', 'not-leader'],
    [9, 'something new', 'failed-precondition'],
    [11, 'mvcc: required revision has been compacted', 'compacted'],
    [11, 'mvcc: required revision is a future revision', 'future-revision'],
    [12, 'unknown method', 'unimplemented'],
    [9, 'user name not found', 'user-not-found'],
    [7, 'permission denied', 'permission-denied'],
  ];
  for (const [grpcCode, message, code] of refusals) {
    for (const kind of ['read', 'write'] as const) {
      assert.equal(judge(kind, failure(grpcCode, `etcdserver: ${message}`)), `${code} none give-up`);
    }
  }
});

test('a refused token is no failure of the call: it can be retried with another one', () => {
  const refusals: [number, string][] = [
    [16, 'etcdserver: invalid auth token'],
    [3, 'etcdserver: revision of auth store is old'],
    [3, 'etcdserver: user name is empty'],
  ];
  for (const [grpcCode, message] of refusals) {
    assert.equal(judge('write', failure(grpcCode, message)), 'unauthenticated none log-in');
  }
});

test('a proxy that refuses proves nothing about a write', () => {
  const refused = failure(grpcStatus.permissionDenied, 'HTTP status 403', { isStated: false });
  assert.equal(judge('write', refused), 'unknown-outcome unknown give-up');
  assert.equal(judge('read', refused), 'permission-denied none give-up');
});

test('a read is retried where that can help', () => {
  const lost = failure(grpcStatus.unavailable, 'the connection was lost');
  assert.equal(judge('read', lost), 'unavailable none next-endpoint');
  const noLeader = failure(grpcStatus.unavailable, 'etcdserver: no leader');
  assert.equal(judge('read', noLeader), 'no-leader none pause');
  const changed = failure(grpcStatus.unavailable, 'etcdserver: leader changed');
  assert.equal(judge('read', changed), 'leader-changed none pause');
  const late = failure(grpcStatus.deadlineExceeded, 'Deadline exceeded');
  assert.equal(judge('read', late), 'deadline-exceeded none next-endpoint');
  const broken = failure(13, 'Received RST_STREAM with code 2 (Internal server error)');
  assert.equal(judge('read', broken), 'server-error none next-endpoint');
  assert.equal(judge('read', failure(2, 'panic')), 'server-error none give-up');
});

test('the outcome of a write is unknown unless it certainly had no effect', () => {
  for (const [grpcCode, details] of [
    [grpcStatus.unavailable, 'the connection was lost'],
    [grpcStatus.unavailable, 'etcdserver: leader changed'],
    [grpcStatus.unavailable, 'etcdserver: no leader'],
    [grpcStatus.unavailable, 'etcdserver: request timed out'],
    [grpcStatus.deadlineExceeded, 'Deadline exceeded'],
    [1, 'Cancelled on client'],
    [13, 'Received RST_STREAM with code 2'],
    [2, 'panic'],
    // Calls in flight get this message when their connection ends with ENHANCE_YOUR_CALM.
    [grpcStatus.resourceExhausted, 'Bandwidth exhausted or memory limit exceeded'],
  ] as const) {
    assert.equal(judge('write', failure(grpcCode, details)), 'unknown-outcome unknown give-up', details);
  }
});

test('the trailer of the server decides the outcome of a write', () => {
  const none = { statedOutcome: 'none' } as const;
  const noLeader = failure(grpcStatus.unavailable, 'etcdserver: no leader', none);
  assert.equal(judge('write', noLeader), 'no-leader none pause');
  const late = failure(grpcStatus.deadlineExceeded, 'etcdserver: request timed out', none);
  assert.equal(judge('write', late), 'deadline-exceeded none next-endpoint');
  const unknown = failure(grpcStatus.unavailable, 'etcdserver: no leader', { statedOutcome: 'unknown' });
  assert.equal(judge('write', unknown), 'unknown-outcome unknown give-up');
});

test('a write that was not sent is sent to another endpoint', () => {
  const refused = failure(grpcStatus.unavailable, 'connection refused', { neverSent: true });
  assert.equal(judge('write', refused), 'unavailable none next-endpoint');
  const { error } = judgeFailure(refused, 'write', '1.2.3.4:5', 1_000);
  assert.equal(error.message, '1.2.3.4:5 is not available: connection refused');
  assert.equal(error.grpcCode, grpcStatus.unavailable);
  assert.equal(error.endpoint, '1.2.3.4:5');
});

test('after an overload, reads and writes are retried, because they had no effect', () => {
  const overloaded = failure(grpcStatus.resourceExhausted, 'etcdserver: too many requests');
  assert.equal(judge('read', overloaded), 'overloaded none pause');
  assert.equal(judge('write', overloaded), 'overloaded none pause');
});

test('too large answers and too large requests have different codes', () => {
  const answer = failure(grpcStatus.resourceExhausted, 'Received message larger than max (2000 vs 1000)');
  assert.equal(judge('read', answer), 'response-too-large none give-up');
  assert.equal(judge('write', answer), 'unknown-outcome unknown give-up');
  const request = failure(grpcStatus.resourceExhausted, 'Received message larger than max (2000 vs 1500)');
  assert.equal(judge('write', request), 'request-too-large none give-up');
});

test('the message of a refusal names the revision, lease or member', () => {
  const message = (grpcCode: number, details: string, request: object): string =>
    judgeFailure(failure(grpcCode, `etcdserver: ${details}`), 'read', 'host:1', 1_000, request).error.message;
  const compacted = 'mvcc: required revision has been compacted';
  assert.equal(message(11, compacted, { revision: 5 }), 'revision 5 has been compacted');
  assert.equal(message(11, compacted, { compare: [] }), compacted, 'a transaction has no revision');
  const future = 'mvcc: required revision is a future revision';
  assert.equal(message(11, future, { revision: 99 }), 'revision 99 does not exist yet');
  const noLease = 'lease 1f does not exist, or has ended';
  assert.equal(message(5, 'requested lease not found', { ID: 31n }), noLease);
  assert.equal(message(5, 'requested lease not found', { key: '', lease: 31n }), noLease);
  assert.equal(message(9, 'lease already exists', { ID: 31n }), 'lease 1f already exists');
  assert.equal(message(5, 'member not found', { ID: 171n }), 'there is no member ab');
  assert.equal(
    message(9, 'Peer URLs already exists', { peerURLs: ['http://a:1'] }).includes('http://a:1'),
    true,
  );
});

test('the size limits of gRPC for Go are no overload', () => {
  const received = failure(8, 'grpc: received message larger than max (9 vs. 8)');
  assert.equal(judge('write', received), 'request-too-large none give-up');
  const sent = failure(8, 'trying to send message larger than max (9 vs. 8)');
  assert.equal(judge('read', sent), 'answer-too-large none give-up');
});
