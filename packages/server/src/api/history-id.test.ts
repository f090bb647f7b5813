import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kvService, PutRequest, RangeRequest } from '@quorate/protocol';
import { TestFrontend } from '../testing/test-frontend.ts';

const key = Buffer.from('a');

test('only a caller that asks gets the history id', async () => {
  await using frontend = await TestFrontend.open();
  const { path, request } = kvService.methods.range;
  const range = RangeRequest.create({ key });
  const read = (metadata = {}): Promise<Buffer> =>
    frontend.client.callRaw(path, request.encode(range).finish(), { metadata });
  const readJson = async (): Promise<string> =>
    (await fetch(`${frontend.url}/v3/kv/range`, { method: 'POST', body: '{"key":"YQ=="}' })).text();
  const before = [await read(), await readJson()];
  frontend.member.historyId = 0xan;
  const { header } = await frontend.client.kv.range(range, { metadata: { 'quorate-history': '0' } });
  assert.equal(header?.historyId, 0xan);
  assert.deepEqual([await read(), await readJson()], before);
  assert.deepEqual(await read({ 'quorate-cluster': 'c1' }), before[0]);
});

test('a member refuses a write for another timeline, and says what a client needs to decide', async () => {
  await using frontend = await TestFrontend.open();
  const { member } = frontend;
  const refuses = (cluster: string, history: string | null, details: string | RegExp): Promise<void> => {
    const metadata = { 'quorate-cluster': cluster, ...(history !== null && { 'quorate-history': history }) };
    return assert.rejects(frontend.client.kv.put(PutRequest.create({ key }), { metadata }), { details });
  };
  const belongs = 'quorate: the member belongs to cluster c1';
  await refuses('c1', 'b', /^quorate: the member knows no history id/);
  member.historyId = 0xan;
  await refuses('c1', 'b', /with history a, not to c1 with history b; the cluster was bootstrapped twice/);
  await refuses('c1', '0B', /quorate-history must be 0 or a history id/);
  member.restoredFrom = [0xc0n];
  await refuses('c1', 'b', `${belongs} with history a, not to c1 with history b; it was restored from c0`);
  await refuses('c0', '0', `${belongs} with history a, not to c0; it was restored from c0`);
  // Release 0.3.0 parses this one.
  await refuses('c0', null, `${belongs}, not to c0; it was restored from c0`);
  member.leader = null;
  await refuses('c1', 'b', /; it is of another restore, and has no leader$/);
  assert.deepEqual(member.proposals, []);
});
