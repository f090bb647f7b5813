import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeCommand, MemoryEngine, Store } from '@quorate/kv';
import { PutRequest } from '@quorate/protocol';
import { digestRecords } from './digest-records.ts';
import { ReadTurns } from '../reads/read-turns.ts';
import { ManualClock } from '../testing/manual-clock.ts';

const everything = { firstPosition: 1, lastPosition: Infinity, throughRevision: Infinity };

test('checksums over many records take turns with other reads, and end with the member', async () => {
  const store = Store.open(new MemoryEngine());
  const put = PutRequest.create({ key: Buffer.from('k') });
  const data = encodeCommand({ requestId: undefined, body: { $case: 'put', put } });
  store.apply(Array.from({ length: 1_000 }, (_, position) => ({ index: position + 1, term: 1, data })));
  const clock = new ManualClock();
  const readTurns = new ReadTurns(clock);
  const call = { deadlineMs: clock.monotonicMs() + 1_000 };
  const whole = digestRecords({ store, readTurns }, everything, Infinity, call);
  assert.equal((await clock.settling(whole)).records, 1_000);
  const unfinished = digestRecords({ store, readTurns }, everything, Infinity, call);
  readTurns.stop();
  await assert.rejects(unfinished, { code: 'stopped' });
});
