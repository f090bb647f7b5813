import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { QuorateClient } from '@quorate/client';

/** The methods that no program calls, by reason. */
const exceptions = {
  'operators call the replica for these, because they must keep the faults survivable': [
    'client.addMember',
    'client.removeMember',
    'client.promoteMember',
    'client.moveLeader',
    'client.clearAlarm',
    'client.raiseClusterVersion',
  ],
  'a simulated host has one address': ['client.updateMember'],
  'client.schedule calls it': ['jobs.schedule'],
};

test('a program calls every method of the client, or an exception says why not', async () => {
  await using client = new QuorateClient({ endpoints: '127.0.0.1:1' });
  const { users, roles, authentication, jobs } = client;
  const source = readdirSync(import.meta.dirname)
    .filter((file) => !file.endsWith('.test.ts'))
    .map((file) => readFileSync(join(import.meta.dirname, file), 'utf8'))
    .join('\n');
  const uncalled = Object.entries({
    client,
    users,
    roles,
    authentication,
    jobs,
    values: client.values(''),
  }).flatMap(([owner, object]) =>
    Object.entries(Object.getOwnPropertyDescriptors(Object.getPrototypeOf(object)))
      .filter(([name, { value }]) => name !== 'constructor' && typeof value === 'function')
      .filter(([name]) => !new RegExp(`\\b${owner}\\s*\\.${name}[(<]`).test(source))
      .map(([name]) => `${owner}.${name}`),
  );
  assert.deepEqual(uncalled.toSorted(), Object.values(exceptions).flat().toSorted());
});
