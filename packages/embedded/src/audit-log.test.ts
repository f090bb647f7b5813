import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { exists, missing, operation } from '@quorate/client';
import { openMember } from './open-member.ts';

const patient = { timeoutMs: 120_000 };
const keys = Array.from({ length: 40 }, (_, index) => `many/${index}`);
const putAndGet = [
  { kind: 'put', key: 'b' },
  { kind: 'get', key: 'a' },
];
const deletions = [
  { kind: 'delete', key: 'b', deleted: 1 },
  { kind: 'delete', key: 'c', deleted: 0 },
];

test('the audit log says what each write did, and has no reads and no values', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-audit-'));
  context.after(() => rm(directory, { recursive: true }));
  const file = join(directory, 'audit.log');
  const puts = new Map<string, number>();
  {
    await using member = await openMember({
      dataDir: join(directory, 'data'),
      engine: 'memory',
      settings: { 'audit-log': file },
    });
    const { client } = member;
    await client.put('a', 'secret', patient);
    await client.getMany(['read', 'a'], patient);
    await client.transact((transaction) => transaction.get('read'), patient);
    await client.transaction().if(missing('a')).then(operation.delete('b')).commit(patient);
    await client
      .transaction()
      .if(exists('a'))
      .then(operation.put('b', 'secret'), operation.get('a'))
      .commit(patient);
    await client
      .transaction()
      .if(missing('a'))
      .else(operation.delete('b'), operation.delete('c'))
      .commit(patient);
    await client.increment('n', 1, patient);
    await client.deleteRange({ prefix: 'a' }, patient);
    await client.putMany(
      keys.map((key) => [key, 'secret']),
      patient,
    );
    await Promise.all(
      keys.map(async (key) => puts.set(key, (await client.put(key, 'secret', patient)).revision)),
    );
  }
  const text = await readFile(file, 'utf8');
  assert.doesNotMatch(text, /secret|"read"/);
  const lines = text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
    .filter(({ request }) => request.ranges !== undefined);
  assert.deepEqual(
    lines
      .slice(0, 7)
      .map(({ revision, deleted, branch, operations }) => [revision, branch ?? deleted, operations]),
    [
      [2, undefined, undefined],
      [2, 'failure', []],
      [3, 'success', putAndGet],
      [4, 'failure', deletions],
      [5, 'success', [{ kind: 'increment', key: 'n' }]],
      [6, 1, undefined],
      [7, 'success', keys.map((key) => ({ kind: 'put', key }))],
    ],
  );
  assert.deepEqual(
    new Map(lines.slice(7).map(({ request, revision }) => [request.ranges[0].key, revision])),
    puts,
  );
});
