import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kvService, PutRequest } from '@quorate/protocol';
import type { Stage } from '@quorate/replica';
import { ManualClock } from '@quorate/replica/testing';
import { Api } from '../api.ts';
import { declarations } from '../declarations.ts';
import { RecordingLogger } from '../testing/recording-logger.ts';
import { soloApiOptions } from '../testing/solo-api.ts';
import { SoloMember } from '../testing/solo-member.ts';
import { testClients } from '../testing/test-clients.ts';
import { SlowRequests } from './slow-requests.ts';

function timed() {
  const clock = new ManualClock();
  const logger = new RecordingLogger();
  const member = new SoloMember(clock);
  const slowRequests = new SlowRequests({ member, logger, thresholdMs: 100, clients: testClients(clock) });
  const wait = async (stage: Stage, ms: number, count = 1): Promise<void> => {
    const startedMs = clock.monotonicMs();
    const stages = slowRequests.begin(startedMs, {});
    stages.enter(stage);
    await clock.advance(ms);
    slowRequests.end(
      kvService.methods.put.path,
      'ok',
      { startedMs, stages, connection: {} },
      clock.monotonicMs(),
      count,
    );
  };
  const lines = (): string[] =>
    logger.lines.splice(0).map((line) => line.replace(/ \(.*\), from a client at n1, local/, ''));
  return { clock, logger, member, slowRequests, wait, lines };
}

test('a call that waits for the start of the member is logged with every stage, and without its key and value', async () => {
  const { clock, logger, member, slowRequests } = timed();
  const api = new Api({ ...soloApiOptions(member), slowRequests });
  const put = api.methods.get(kvService.methods.put.path);
  assert(put?.kind === 'unary');
  const call = {
    timeoutMs: null,
    signal: new AbortController().signal,
    connection: { remoteAddress: '::ffff:10.0.0.8' },
    metadata: () => null,
  };
  const answer = put.call(PutRequest.create({ key: Buffer.from('k'), value: Buffer.from('v') }), call);
  await clock.advance(300);
  api.caughtUp();
  await answer;
  assert.deepEqual(logger.lines, [
    'warn: slow request: KV/Put took 300 ms, mostly in admission (admission 300, login 0, queue 0, flush 0, replication 0, apply 0, event-loop 0 ms), from a client at 10.0.0.8',
  ]);
});

test('each stage gets its first line at once, and then the slowest request of a pause with the number of the others', async () => {
  const { clock, slowRequests, wait, lines } = timed();
  await wait('flush', 100);
  assert.deepEqual(lines(), []);
  for (const ms of [200, 300, 900, 400]) await wait('flush', ms);
  await wait('login', 150, 5);
  assert.deepEqual(lines(), [
    'warn: slow request: KV/Put took 200 ms, mostly in flush',
    'warn: slow request: KV/Put took 150 ms, mostly in login; 4 more like it left out',
  ]);
  await clock.advance(10_000);
  assert.deepEqual(lines(), [
    'warn: slow request: KV/Put took 900 ms, mostly in flush; 2 more like it left out',
  ]);
  await wait('flush', 500);
  await clock.advance(10_000);
  assert.deepEqual(lines(), [], 'the second pause is longer');
  slowRequests.stop();
  assert.deepEqual(lines(), ['warn: slow request: KV/Put took 500 ms, mostly in flush']);
  await wait('flush', 500);
  assert.deepEqual([lines(), clock.pendingTimers], [[], 0]);
});

test('the summary has the requests of the last minute', async () => {
  const { clock, slowRequests, wait } = timed();
  await wait('queue', 1000);
  await wait('flush', 1000, 2);
  await wait('apply', 10, 100);
  assert.deepEqual(slowRequests.lastMinute(), {
    count: 103,
    slowCount: 3,
    slowSeconds: 2,
    slowTimeShare: 0.75,
    most: { stage: 'flush', count: 2 },
  });
  await clock.advance(60_000);
  assert.deepEqual(slowRequests.lastMinute(), {
    count: 0,
    slowCount: 0,
    slowSeconds: 0,
    slowTimeShare: 0,
    most: null,
  });
});

test('only calls that are meant to be short are logged', () => {
  const logged = declarations.filter(({ kind, slowness }) => kind === 'unary' && slowness === 'logged');
  const names = logged.map(({ rpc }) => rpc.path.split('/')[2]);
  for (const name of ['Range', 'Put', 'Txn', 'LeaseGrant', 'Unlock']) assert(names.includes(name), name);
  for (const name of ['Lock', 'Campaign', 'Authenticate', 'UserAdd', 'Defragment', 'HashKV', 'Diagnose'])
    assert(!names.includes(name), name);
  assert(logged.every(({ pool }) => pool === 'calls'));
});
