import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { QuorateClient } from '@quorate/client';
import { FakeMember, inTestNamespace } from '@quorate/client/testing';
import { KeySpace } from './key-space.ts';
import { Keyv6Space } from './keyv-6-space.ts';
import { QuorateRunCoordinator } from './node-cron.ts';

const member = await FakeMember.start();
const client = inTestNamespace(new QuorateClient({ endpoints: member.endpoint, timeoutMs: 600_000 }));
after(async () => {
  await client.close();
  await member.stop();
});

const denied = {
  kind: 'status',
  code: 7,
  details: 'etcdserver: permission denied',
  outcome: 'none',
} as const;
const passes = { kind: 'wait', until: Promise.resolve() } as const;
const names = Array.from({ length: 129 }, (_, number) => `${number}`);
const items = names.map((name) => ({ name, value: '' }));

/** The outcome of a call whose request after the first `passing` ones is refused. */
async function assertOutcome(call: () => Promise<unknown>, passing: number, outcome: string): Promise<void> {
  member.faults.push(...Array.from({ length: passing }, () => passes), denied);
  await assert.rejects(call(), { code: 'permission-denied', outcome });
}

test('a write of many items has the outcome unknown after its first step', async () => {
  const space = new KeySpace(client, 'many/');
  await assertOutcome(() => space.putMany(items), 0, 'none');
  await assertOutcome(() => space.putMany(items), 1, 'unknown');
  assert.equal(await space.count(), 128);
  await assertOutcome(() => space.deleteMany(names), 0, 'none');
  await assertOutcome(() => space.deleteMany(names), 1, 'unknown');
  assert.equal(await space.count(), 0);
  member.faults.push(passes, denied);
  await assert.rejects(space.putMany(items), { operation: 'putMany', outcome: 'unknown' });
});

test('a clearing has the outcome unknown after its first deletion', async () => {
  const space = new KeySpace(client, 'clear/');
  await space.putMany(Array.from({ length: 5_001 }, (_, number) => ({ name: `${number}`, value: '' })));
  await assertOutcome(() => space.clear(), 1, 'none');
  await assertOutcome(() => space.clear(), 2, 'unknown');
  assert.equal(await space.count(), 1);
});

test('a write to both layouts of Keyv 6 has the outcome unknown after the first', async () => {
  for (const [namespace, oldName] of [
    ['', '/a'],
    ['cache', '/cache::a'],
  ] as const) {
    const root = new KeySpace(client, `keyv ${namespace}/`);
    const space = new Keyv6Space(root, '', namespace);
    await assertOutcome(() => space.putMany(items.slice(0, 1)), 0, 'none');
    await assertOutcome(() => space.putMany(items.slice(0, 1)), 1, 'unknown');
    await assertOutcome(() => space.clear(), 1, 'none');
    await root.put({ name: oldName, value: '' });
    await assertOutcome(() => space.clear(), 2, 'unknown');
    assert.equal(await root.has(oldName), false);
  }
});

test('a claim without an answer has the outcome unknown, although its second attempt is refused', async () => {
  const coordinator = new QuorateRunCoordinator({ client });
  member.faultyMethods = new Set(['Txn']);
  member.faults.push({ kind: 'disconnect', when: 'after' }, denied);
  await assert.rejects(coordinator.shouldRun('a', 30_000), { code: 'permission-denied', outcome: 'unknown' });
  assert.notEqual(await client.get('node-cron/a'), null);
});
