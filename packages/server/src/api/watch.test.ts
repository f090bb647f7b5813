import assert from 'node:assert/strict';
import { test } from 'node:test';
import { declarations } from '@quorate/api';
import { status } from '@grpc/grpc-js';
import {
  CompactionRequest,
  DeleteRangeRequest,
  PutRequest,
  TxnRequest,
  WatchCreateRequest_FilterType as FilterType,
  watchService,
} from '@quorate/protocol';
import { ManualClock } from '@quorate/replica/testing';
import { TestFrontend } from '../testing/test-frontend.ts';
import { until } from '../testing/until.ts';
import { WatchTester } from '../testing/watch-tester.ts';

async function put(frontend: TestFrontend, key: string, value: string): Promise<void> {
  await frontend.client.kv.put(PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) }));
}

test('a watcher is created, gets events, and is cancelled, each with the header of the member', async () => {
  await using frontend = await TestFrontend.open();
  const watch = new WatchTester(frontend.client);
  await put(frontend, 'a', '1');
  watch.create('a', { prevKv: true });
  assert.deepEqual(await watch.next(1), ['0@2: created']);
  await put(frontend, 'a', '2');
  await put(frontend, 'b', '2');
  await frontend.client.kv.deleteRange(DeleteRangeRequest.create({ key: Buffer.from('a') }));
  assert.deepEqual(await watch.next(2), ['0@3: put a=2@3 after 1', '0@5: delete a@5 after 2']);
  watch.cancel(0n);
  assert.deepEqual(await watch.next(1), ['0@5: canceled']);
  for (const { header } of watch.responses) {
    const { clusterId, memberId, raftTerm } = header ?? {};
    assert.deepEqual({ clusterId, memberId, raftTerm }, { clusterId: 0xc1n, memberId: 0xabcn, raftTerm: 7 });
  }
});

test("refusals have etcd's texts and ids", async () => {
  await using frontend = await TestFrontend.open();
  const watch = new WatchTester(frontend.client);
  watch.create('b', { rangeEnd: 'a' });
  watch.create('b', { rangeEnd: 'b' });
  watch.create('x', { watchId: 7n });
  watch.create('x', { watchId: 7n });
  watch.create('', { rangeEnd: '\0' });
  watch.create('x', { watchId: -3n });
  watch.cancel(99n);
  watch.send(undefined);
  watch.cancel(7n);
  assert.deepEqual(await watch.next(7), [
    '-1@1: created, canceled, mvcc: watcher range is empty',
    '-1@1: created, canceled, mvcc: watcher range is empty',
    '7@1: created',
    '-1@1: created, canceled, mvcc: duplicate watch ID provided on the WatchStream',
    '0@1: created',
    '-3@1: created',
    '7@1: canceled',
  ]);
});

test('a compacted start revision cancels the watcher, with the revision to start from instead', async () => {
  await using frontend = await TestFrontend.open();
  const watch = new WatchTester(frontend.client);
  watch.create('a', { startRevision: -1 });
  assert.deepEqual(await watch.next(1), [
    '-1@1: created, canceled, etcdserver: mvcc: required revision has been compacted',
  ]);
  for (const value of ['1', '2', '3']) await put(frontend, 'a', value);
  await frontend.client.kv.compact(CompactionRequest.create({ revision: 3 }));
  watch.create('a', { startRevision: 2 });
  watch.create('a', { startRevision: 3, prevKv: true });
  assert.deepEqual((await watch.next(4)).toSorted(), [
    '0@0: canceled, compacted 3',
    '0@4: created',
    '1@4: created',
    '1@4: put a=2@3, put a=3@4 after 2',
  ]);
});

test('a client that has sent its last request still gets events, and filters apply', async () => {
  await using frontend = await TestFrontend.open();
  const watch = new WatchTester(frontend.client);
  watch.create('a', { filters: [FilterType.NODELETE] });
  watch.stream.end();
  await watch.next(1);
  await frontend.client.kv.deleteRange(DeleteRangeRequest.create({ key: Buffer.from('a') }));
  await put(frontend, 'a', '1');
  assert.deepEqual(await watch.next(1), ['0@2: put a=1@2']);
});

test('progress is reported on request, after all earlier events', async () => {
  await using frontend = await TestFrontend.open();
  const watch = new WatchTester(frontend.client);
  watch.create('a');
  watch.requestProgress();
  assert.deepEqual(await watch.next(2), ['0@1: created', '-1@1']);
  await put(frontend, 'a', '1');
  watch.requestProgress();
  assert.deepEqual(await watch.next(2), ['0@2: put a=1@2', '-1@2']);
});

test('progress is reported at intervals to watchers that request it, unless they got events', async () => {
  const clock = new ManualClock();
  await using frontend = await TestFrontend.open(clock);
  const watch = new WatchTester(frontend.client);
  watch.create('a', { progressNotify: true });
  watch.create('b', { progressNotify: true });
  watch.create('c');
  await watch.next(3);
  await clock.advance(10_000);
  assert.deepEqual(await watch.next(2), ['0@1', '1@1']);
  await put(frontend, 'a', '1');
  await clock.advance(10_000);
  assert.deepEqual(await watch.next(2), ['0@2: put a=1@2', '1@2']);
  await clock.advance(10_000);
  assert.deepEqual(await watch.next(2), ['0@2', '1@2']);
  const pending = clock.pendingTimers;
  watch.stream.cancel();
  await until(
    'the timers for progress and for a hung disk are gone',
    () => clock.pendingTimers === pending - 2,
  );
});

test('large responses are split for watchers that allow it, but a single event never is', async () => {
  await using frontend = await TestFrontend.open();
  const watch = new WatchTester(frontend.client);
  // Three of them take more than the limit of 2 MiB, two do not.
  const value = Buffer.alloc(900_000);
  for (const key of ['a', 'b', 'c', 'd', 'e']) {
    await frontend.client.kv.put(PutRequest.create({ key: Buffer.from(key), value }));
  }
  watch.create('a', { rangeEnd: 'z', prevKv: true, fragment: true });
  watch.create('a', { rangeEnd: 'z', prevKv: true });
  watch.create('a', { rangeEnd: 'z', fragment: true });
  await watch.next(3);
  await frontend.client.kv.deleteRange(
    DeleteRangeRequest.create({ key: Buffer.from('a'), rangeEnd: Buffer.from('z') }),
  );
  assert.deepEqual(
    (await watch.next(5)).toSorted(),
    [
      '0@7: fragment, delete a@7 after 900000, delete b@7 after 900000',
      '0@7: fragment, delete c@7 after 900000, delete d@7 after 900000',
      '0@7: delete e@7 after 900000',
      '1@7: delete a@7 after 900000, delete b@7 after 900000, delete c@7 after 900000, delete d@7 after 900000, delete e@7 after 900000',
      '2@7: delete a@7, delete b@7, delete c@7, delete d@7, delete e@7',
    ].toSorted(),
  );
});

test('the shared events of a large deletion arrive as one response, or as fragments', async () => {
  await using frontend = await TestFrontend.open();
  const keys = Array.from({ length: 2_500 }, (_, index) => `k${1_000 + index}`);
  for (let start = 0; start < keys.length; start += 125) {
    const success = keys
      .slice(start, start + 125)
      .map((key) => ({ request: { $case: 'requestPut' as const, requestPut: { key: Buffer.from(key) } } }));
    await frontend.client.kv.txn(TxnRequest.create({ success }));
  }
  const watch = new WatchTester(frontend.client);
  for (const fragment of [false, true]) watch.create('k', { rangeEnd: 'l', fragment });
  await watch.next(2);
  await frontend.client.kv.deleteRange(
    DeleteRangeRequest.create({ key: Buffer.from('k'), rangeEnd: Buffer.from('l') }),
  );
  await watch.next(3);
  const responses = watch.responses.slice(2);
  assert.equal(responses.map(({ fragment }) => fragment).join(), 'false,true,false');
  const told = responses.flatMap(({ events }) =>
    events.map(({ kv }) => Buffer.from(kv?.key ?? []).toString()),
  );
  assert.deepEqual(told, [...keys, ...keys]);
});

test('a client that requires a leader is refused without one, and its stream ends when there is none for too long', async () => {
  const clock = new ManualClock();
  await using frontend = await TestFrontend.open(clock);
  const metadata = { hasleader: 'true' };
  const wanting = new WatchTester(frontend.client, { metadata });
  const patient = new WatchTester(frontend.client);
  wanting.create('a');
  patient.create('a');
  await Promise.all([wanting.next(1), patient.next(1)]);
  const leader = frontend.member.leader;
  frontend.member.leader = null;
  await clock.advance(2_500);
  frontend.member.leader = leader;
  await clock.advance(1_000);
  frontend.member.leader = null;
  await clock.advance(2_000);
  wanting.requestProgress();
  assert.deepEqual(await wanting.next(1), ['-1@1']);
  await clock.advance(1_000);
  const end = await wanting.status;
  assert.deepEqual([end.code, end.details], [status.UNAVAILABLE, 'etcdserver: no leader']);
  const late = new WatchTester(frontend.client, { metadata });
  const count = frontend.statistics.of(declarations.find(({ rpc }) => rpc === watchService.methods.watch));
  await until('the third stream has arrived', () => count.started === 3);
  await clock.advance(1_200);
  const turnedAway = await late.status;
  assert.deepEqual([turnedAway.code, turnedAway.details], [status.UNAVAILABLE, 'etcdserver: no leader']);
  patient.requestProgress();
  assert.deepEqual(await patient.next(1), ['-1@1']);
});

test('a server that stops sends the waiting events, and ends its streams with a status', async () => {
  await using frontend = await TestFrontend.open();
  const watch = new WatchTester(frontend.client);
  watch.create('a');
  await watch.next(1);
  await put(frontend, 'a', '1');
  await frontend.clients.drain(frontend.clock);
  const { code, details } = await watch.status;
  assert.deepEqual([code, details], [status.UNAVAILABLE, 'etcdserver: server stopped']);
  assert.deepEqual(watch.lines, ['0@2: put a=1@2']);
});

test('a client that does not read costs bounded memory, and gets every event when it reads again', async () => {
  await using frontend = await TestFrontend.open();
  const slow = new WatchTester(frontend.client);
  const quick = new WatchTester(frontend.client);
  slow.create('a');
  quick.create('a');
  await Promise.all([slow.next(1), quick.next(1)]);
  slow.stream.pause();
  const value = Buffer.alloc(100_000);
  for (let index = 0; index < 60; index += 1) {
    await frontend.client.kv.put(PutRequest.create({ key: Buffer.from('a'), value }));
  }
  const eventsOf = ({ responses }: WatchTester): number[] =>
    responses.flatMap((response) => response.events.map(({ kv }) => kv?.modRevision ?? 0));
  await until('the quick one has every event', () => eventsOf(quick).length >= 60);
  slow.stream.resume();
  await until('the slow one has caught up', () => eventsOf(slow).length >= 60);
  assert.deepEqual(
    eventsOf(slow),
    Array.from({ length: 60 }, (_, index) => index + 2),
  );
});

test('a watch ends when the disk of its member hangs, so that the client goes elsewhere', async () => {
  const clock = new ManualClock();
  await using frontend = await TestFrontend.open(clock);
  const watcher = new WatchTester(frontend.client);
  watcher.create('a');
  await watcher.next(1);
  frontend.member.health.isRefusing = true;
  await clock.advance(1_000);
  const end = await watcher.status;
  assert.equal(end.code, status.UNAVAILABLE);
  assert.match(end.details, /the disk of this member does not answer/);
});
