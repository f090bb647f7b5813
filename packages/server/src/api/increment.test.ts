import assert from 'node:assert/strict';
import { test } from 'node:test';
import { auditLine } from '@quorate/api';
import {
  auth,
  IncrementRequest,
  PutRequest,
  PutWithTtlRequest,
  RangeRequest,
  type RequestOp,
  TxnRequest,
} from '@quorate/protocol';
import { GuardedMember } from '../testing/guarded-member.ts';
import { TestFrontend } from '../testing/test-frontend.ts';

function increment(key: string, fields: Partial<IncrementRequest> = {}): RequestOp {
  const requestIncrement = IncrementRequest.create({ key: Buffer.from(key), by: 1, ...fields });
  return { request: { $case: 'requestIncrement', requestIncrement } };
}

test('an increment writes decimal text, sets a time only at first, and a refusal changes nothing', async () => {
  await using frontend = await TestFrontend.open();
  const { kv, lease } = frontend.client;
  const run = async (...success: RequestOp[]): Promise<unknown> => kv.txn(TxnRequest.create({ success }));
  const read = async (key: string) => (await kv.range(RangeRequest.create({ key: Buffer.from(key) }))).kvs[0];
  await run(increment('n', { by: 5, ttl: 3_600 }));
  await run(increment('n', { by: -7, ttl: 7_200, min: -2, max: -2 }));
  const entry = await read('n');
  assert.equal(Buffer.from(entry?.value ?? []).toString(), '-2');
  assert.equal((await lease.leaseTimeToLive({ ID: entry?.lease ?? 0n, keys: false })).grantedTTL, 3_600);

  await kv.put(PutRequest.create({ key: Buffer.from('text'), value: Buffer.from('1.5') }));
  const first = increment('other', { ttl: 3_600 });
  await assert.rejects(run(first, increment('text')), { details: /not a whole number/ });
  await assert.rejects(run(first, increment('n', { by: -Number.MAX_SAFE_INTEGER })), { details: /beyond/ });
  await assert.rejects(run(first, increment('n', { min: 0 })), { details: /below min/ });
  await assert.rejects(run(first, increment('n', { max: -2 })), { details: /above max/ });
  await assert.rejects(run(first, first), { details: /duplicate key/ });
  assert.deepEqual([await read('n'), await read('other')], [entry, undefined]);
  assert.equal((await lease.leaseLeases({})).leases.length, 1);
});

test('an increment needs the rights to read and to write, and the audit log has its key', async () => {
  await using member = await GuardedMember.open();
  const { client, audited } = member.frontend;
  for (const type of ['READ', 'WRITE'] as const) {
    const perm = { permType: auth.Permission_Type[type], key: Buffer.from(type), rangeEnd: Buffer.alloc(0) };
    await client.auth.roleGrantPermission({ name: 'team', perm }, member.root);
  }
  audited.length = 0;
  const run = async (operation: RequestOp): Promise<unknown> =>
    client.kv.txn(TxnRequest.create({ success: [operation] }), member.ada);
  const putWithTtl = (key: string): RequestOp => {
    const requestPutWithTtl = PutWithTtlRequest.create({ key: Buffer.from(key), ttl: 3_600 });
    return { request: { $case: 'requestPutWithTtl', requestPutWithTtl } };
  };
  await run(increment('ada/n', { ttl: 3_600 }));
  await run(putWithTtl('WRITE'));
  for (const refused of [increment('READ'), increment('WRITE'), putWithTtl('READ')])
    await assert.rejects(run(refused), /permission denied/);
  assert.deepEqual(
    audited
      .map((event) => JSON.parse(auditLine(event, '')))
      .map(({ user, request, status }) => `${user} ${request.ranges[0].key} ${status}`),
    [
      'ada ada/n ok',
      'ada WRITE ok',
      'ada READ permission-denied',
      'ada WRITE permission-denied',
      'ada READ permission-denied',
    ],
  );
});
