import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import {
  IncrementRequest,
  PutManyRequest,
  PutRequest,
  PutWithTtlRequest,
  TxnRequest,
} from '@quorate/protocol';
import { clusterVersionMax, versionOfCommand, versionOfKind } from './cluster-version.ts';
import { timestampsVersion } from './timestamp.ts';
import { thisMember } from './this-member.ts';

const list = readFileSync(new URL('../../../protocol/command-fields.txt', import.meta.url), 'utf8');
const listed = Object.fromEntries(
  [...list.matchAll(/^(\d+) quorate\.command\.v1\.Command (.+)$/gm)].flatMap(([, version, fields = '']) =>
    fields
      .split(' ')
      .map((field) => [field.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase()), Number(version)]),
  ),
);
const { requestId, session, author, byMember, dateMs, timestampMs, clockStepMs, isFirstTimestamp, ...kinds } =
  listed;

test('each kind of command has the version that the list of fields gives it', () => {
  assert.deepEqual(versionOfKind, kinds);
  for (const version of [timestampMs, clockStepMs, isFirstTimestamp])
    assert.equal(version, timestampsVersion);
  assert.ok(Math.max(...Object.values(listed)) <= clusterVersionMax);
});

test('a session and a user need the versions of their fields', () => {
  const put = { $case: 'put', put: PutRequest.create({}) } as const;
  const stamp = { session: 1n, sequence: 1, firstIncomplete: 1, nonce: 0 };
  assert.equal(versionOfCommand(put, { session: stamp }), session);
  assert.equal(versionOfCommand(put, { author: { user: 'ada', revision: 1 } }), author);
  assert.equal(versionOfCommand(put, { session: null, author: null }), requestId);
  // The one field that version 1 may get: it skips it, and has no users for whom it would matter.
  assert.deepEqual([byMember, versionOfCommand(put, { author: thisMember })], [2, 1]);
  assert.deepEqual([dateMs, versionOfCommand(put, { dateMs: 1 })], [4, 4]);
});

test('predecessors need version 5, wherever they are in a command', () => {
  const predecessors = { sequences: [1] };
  const stamp = { session: 1n, sequence: 2, firstIncomplete: 1, nonce: 0, predecessors };
  const put = { $case: 'put', put: PutRequest.create({}) } as const;
  const writeBatch = {
    writes: [{ operation: put, session: stamp, author: undefined }],
    isAcknowledged: false,
  };
  assert.equal(versionOfCommand(put, { session: stamp, dateMs: 1 }), 5);
  assert.equal(versionOfCommand({ $case: 'writeBatch', writeBatch }, {}), 5);
  assert.equal(
    versionOfCommand({ $case: 'putMany', putMany: PutManyRequest.create({ predecessors }) }, {}),
    5,
  );
});

test('a put with a TTL that keeps the value needs version 5', () => {
  const requestPutWithTtl = PutWithTtlRequest.create({ ignoreValue: true });
  const txn = TxnRequest.create({
    failure: [{ request: { $case: 'requestPutWithTtl', requestPutWithTtl } }],
  });
  assert.equal(versionOfCommand({ $case: 'txn', txn }, { dateMs: 1 }), 5);
});

test('an increment needs version 3, wherever it is in a command', () => {
  const request = { $case: 'requestIncrement', requestIncrement: IncrementRequest.create({}) } as const;
  const requestTxn = TxnRequest.create({ failure: [{ request }] });
  const txn = TxnRequest.create({ success: [{ request: { $case: 'requestTxn', requestTxn } }] });
  const writes = [{ operation: { $case: 'txn', txn } as const, session: undefined, author: undefined }];
  assert.equal(versionOfCommand({ $case: 'txn', txn }, {}), 3);
  assert.equal(
    versionOfCommand({ $case: 'writeBatch', writeBatch: { writes, isAcknowledged: false } }, {}),
    3,
  );
});

test('a mark for the reserve needs version 7, also in a batch', () => {
  const operation = { $case: 'txn', txn: TxnRequest.create({ reserveLevel: 1 }) } as const;
  assert.equal(versionOfCommand(operation, { dateMs: 1 }), 7);
  assert.equal(versionOfCommand({ $case: 'writeBatch', writeBatch: { writes: [{ operation }] } }, {}), 7);
});
