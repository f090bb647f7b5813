import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as protocol from '@quorate/protocol';
import { isAudited } from '../declarations.ts';
import { type AuditEvent, auditLine } from './audit-event.ts';

const put: AuditEvent = {
  user: 'alice',
  address: '10.0.0.1',
  method: '/etcdserverpb.KV/Put',
  request: protocol.PutRequest.decode(
    protocol.PutRequest.encode({
      key: Buffer.from('/jobs/ü'),
      value: Buffer.from('secret'),
      lease: 5n,
      prevKv: true,
      ignoreLease: false,
      ignoreValue: false,
    }).finish(),
  ),
  status: 'ok',
};

test('a line says who did what from where, and how it ended', () => {
  assert.equal(
    auditLine(put, '1970-01-01T00:00:00.000Z'),
    '{"time":"1970-01-01T00:00:00.000Z","user":"alice","address":"10.0.0.1","method":"/etcdserverpb.KV/Put","request":{"ranges":[{"key":"/jobs/ü"}]},"status":"ok"}\n',
  );
  const nobody = { ...put, user: null, address: undefined, request: null };
  assert.deepEqual(JSON.parse(auditLine(nobody, '1970-01-01T00:00:00.000Z')), {
    time: '1970-01-01T00:00:00.000Z',
    user: null,
    address: 'local',
    method: put.method,
    request: {},
    status: 'ok',
  });
});

test('changes, logins and refusals are recorded; reads only if that is wanted', () => {
  const read = { ...put, method: '/etcdserverpb.KV/Range' };
  const login = { ...put, method: '/etcdserverpb.Auth/Authenticate', status: 'invalid-argument' };
  const events = [
    put,
    login,
    { ...read, status: 'permission-denied' },
    read,
    { ...read, status: 'unavailable' },
  ];
  assert.deepEqual(
    events.map((event) => isAudited(event, 'changes')),
    [true, true, true, false, false],
  );
  assert(events.every((event) => isAudited(event, 'all')));
});

test('an open console does not fill the log of changes', () => {
  const { browseService, leasesService, reportsService, sessionsService } = protocol;
  const asked = [browseService, leasesService, reportsService].flatMap(({ methods }) =>
    Object.values(methods),
  );
  for (const { path } of [...asked, sessionsService.methods.list]) {
    assert.equal(isAudited({ ...put, method: path }, 'changes'), false, path);
  }
});

const write = { request: { $case: 'requestPut', requestPut: put.request } };
const nest = (requestTxn: object) => ({ request: { $case: 'requestTxn', requestTxn } });

test('a transaction is a read unless one of its branches writes, at any depth', () => {
  const read = { request: { $case: 'requestRange', requestRange: protocol.RangeRequest.create() } };
  for (const { path: method } of [protocol.kvService.methods.txn, protocol.operationsService.methods.txn]) {
    const isRecorded = (request: object, status = 'ok'): boolean =>
      isAudited({ ...put, method, status, request: protocol.TxnRequest.create(request) }, 'changes');
    assert.equal(isRecorded({ success: [read] }), false);
    assert.equal(isRecorded({ success: [read], turn: {} }), false);
    assert.equal(isRecorded({ success: [read] }, 'permission-denied'), true);
    assert.equal(isRecorded({ success: [read], failure: [nest({ success: [], failure: [write] })] }), true);
  }
});

test('a line has the operations that ran in nested transactions, up to a limit', () => {
  const lineOf = (count: number) => {
    const request = {
      success: [nest({ success: [write], failure: Array.from({ length: count }, () => write) })],
      failure: [],
    };
    const responses = [
      { response: { $case: 'responseTxn', responseTxn: { succeeded: false, responses: [] } } },
    ];
    return JSON.parse(auditLine({ ...put, request, response: { succeeded: true, responses } }, ''));
  };
  assert.deepEqual(
    lineOf(2).operations,
    Array.from({ length: 2 }, () => ({ kind: 'put', key: '/jobs/ü' })),
  );
  assert.equal(lineOf(1_024).more_operations, undefined);
  const { operations, more_operations } = lineOf(1_025);
  assert.deepEqual([operations.length, more_operations], [1_024, true]);
});

test('an IPv4 client has the same address at a listener for both families', () => {
  const addressOf = (address) => JSON.parse(auditLine({ ...put, address }, '')).address;
  assert.deepEqual(['::ffff:10.0.0.1', '::1'].map(addressOf), ['10.0.0.1', '::1']);
});

test('the name of a failed login ends at its first colon, after which a password may follow', () => {
  const login = { ...put, method: '/etcdserverpb.Auth/Authenticate', request: { name: 'svc:billing' } };
  const nameOf = (status) => JSON.parse(auditLine({ ...login, status }, '')).request.name;
  assert.deepEqual(['ok', 'invalid-argument'].map(nameOf), ['svc:billing', 'svc:...']);
});
