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
