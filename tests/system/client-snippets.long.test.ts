/** Runs the snippets about the client against a member. What they leave to the reader, such as `storage`, is given to them. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { runInThisContext } from 'node:vm';
import * as quorate from 'quorate';
import { freePorts } from './harness/free-ports.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

/** The first snippet of a page that has this text, without its imports. */
async function snippet(page: string, text: string): Promise<string> {
  const content = await readFile(join(import.meta.dirname, '../..', page), 'utf8');
  const found = [...content.matchAll(/^```ts\n(.*?)^```$/gms)].find(([block]) => block.includes(text))?.[1];
  assert.ok(found !== undefined, `${page} has no snippet with ${text}`);
  return found.replaceAll(/^import .*$/gm, '');
}

/** Runs code in which the exports of `quorate` and `given` are variables. */
async function run(code: string, given: object = {}): Promise<unknown> {
  const scope = { ...quorate, console: { log: () => undefined }, ...given };
  const source = `async ({ ${Object.keys(scope).join()} }) => {\n${code}\n}`;
  return (runInThisContext(source) as (scope: object) => Promise<unknown>)(scope);
}

test('the snippets about the client work', async (context) => {
  await using directory = await TemporaryDirectory.create();
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  await using member = await quorate.openMember({
    dataDir: directory.path,
    listenClientUrls: [`http://${address}`],
  });
  const { client } = member;

  await context.test('keys and a transaction', async () => {
    const code = await snippet('packages/client/README.md', 'putMany');
    await run(code.replace(/endpoints: \[.*\]/, `endpoints: '${address}'`));
    assert.equal((await client.get('lock'))?.text(), 'mine');
  });

  await context.test('a lock with its fencing token', async () => {
    const [take, check, write] = await Promise.all(
      ['client.lock(', 'greatestToken', 'lock.held'].map((text) => snippet('docs/locks.md', text)),
    );
    const file = { greatestToken: 0 };
    const fileServer = {
      write: (_name: string, _contents: string, token: object) => run(`${check}`, { file, ...token }),
    };
    await run(`${take}${write}`, { client, fileServer, contents: '' });
    assert.equal((await client.get('reports/last'))?.text(), 'today');
    await assert.rejects(fileServer.write('', '', { fencingToken: file.greatestToken - 1 }), /another owner/);
  });

  await context.test('a job', async () => {
    const code = await snippet('docs/jobs.md', 'client.schedule(');
    const { promise: made, resolve: makeReport } = Promise.withResolvers<Date>();
    await run(`${code}await client.jobs.runNow('nightly'); await made;`, { client, makeReport, made });
    assert.ok((await made) instanceof Date);
  });
});
