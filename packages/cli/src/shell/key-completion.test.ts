import assert from 'node:assert/strict';
import test from 'node:test';
import { QuorateClient } from '@quorate/client';
import { FakeCluster } from '@quorate/client/testing';
import { Command } from 'commander';
import { splitUnfinished } from '../text/words.ts';
import { endsInKey, KeyCompletion } from './key-completion.ts';
import { ShellClients } from './shell-clients.ts';

test('Tab completes keys where a command takes a key', () => {
  const program = new Command();
  program.command('put <key> [value]').alias('set');
  program.command('get [key] [end]').option('--limit <n>').option('--prefix');
  program.command('lease').command('revoke <id>');
  const isKey = (line: string): boolean => endsInKey(program, splitUnfinished(line) ?? []);
  for (const line of [
    'get ',
    'get fo',
    'get a\\ k',
    'get a b',
    'get --limit 5 fo',
    'get --prefix fo',
    'set k',
  ]) {
    assert.equal(isKey(line), true, line);
  }
  for (const line of [
    '',
    'ge',
    'get --li',
    'get --limit 5',
    'put k v',
    'get a b c',
    'lease revoke a',
    'get "a',
  ]) {
    assert.equal(isKey(line), false, line);
  }
});

test('a Tab requests keys in the background, and the next Tab offers them', async () => {
  await using cluster = await FakeCluster.start(1);
  const endpoints = cluster.endpoints.join();
  await using client = new QuorateClient({ endpoints });
  for (const key of ['color', 'color of "it"', 'size']) await client.put(key, '');
  await using clients = new ShellClients({ endpoints }, {});
  const context = { environment: {} } as unknown as ConstructorParameters<typeof KeyCompletion>[1];
  const completion = new KeyCompletion(clients, context);
  const press = (line: string, again: () => void): readonly string[] => {
    const word = splitUnfinished(line)?.at(-1);
    assert.ok(word !== undefined);
    return completion.complete(line, word, again);
  };
  await new Promise<void>((resolve) => assert.deepEqual(press('get co', resolve), []));
  const fail = (): void => assert.fail('what is there is not asked for');
  assert.deepEqual(press('get co', fail), ['color ', 'color\\ of\\ \\"it\\" ']);
  await new Promise<void>((resolve) => assert.deepEqual(press('get co', resolve), [], 'each is used once'));
  for (let number = 0; number < 100; number += 1) await client.put(`many/${number}`, '');
  await new Promise<void>((resolve) => void press('del many/', resolve));
  const many = press('del many/', fail);
  assert.deepEqual([many.length, many.at(-1)], [100, 'many/99 ']);
  await client.put('many/more', '');
  await new Promise<void>((resolve) => void press('del many/', resolve));
  assert.equal(press('del many/', fail).at(-1), '...');
});
