import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { Guide } from './harness/guide.ts';

const guide = new Guide('docs/guides/recipes.md');
const start = `
  import assert from 'node:assert/strict';
  import { client } from './member.mjs';`;

const sessions = `${start}
  const [app, secret] = [(await import('fastify')).default(), 's'.repeat(32)];
  ${guide.block('@fastify/session')}
  let entered, released;
  app.get('/login', async ({ session }) => (session.user = 'ada'));
  app.get('/who', async ({ session }) => session.user ?? 'nobody');
  app.get('/end/:how', async ({ session, params }) => session[params.how]().then(() => 'ended'));
  app.get('/slow', async ({ session }) => (entered.resolve(), await released.promise, (session.user = 'late')));
  for (const how of ['destroy', 'regenerate']) {
    const cookies = { sessionId: (await app.inject('/login')).cookies[0].value };
    const ask = async (url) => (await app.inject({ url, cookies })).body;
    assert.deepEqual(new Set(await Promise.all(Array(20).fill('/who').map(ask))), new Set(['ada']));
    [entered, released] = [Promise.withResolvers(), Promise.withResolvers()];
    const slow = ask('/slow');
    await entered.promise;
    assert.equal(await ask('/end/' + how), 'ended');
    released.resolve();
    assert.deepEqual([await slow, await ask('/who')], ['late', 'nobody']);
  }
  const { items } = await client.rangePage({ prefix: 'sessions/' });
  assert.deepEqual(items.map(({ lease }) => lease !== 0n), [true]);`;

const limits = `${start}
  const app = (await import('fastify')).default();
  ${guide.block('@fastify/rate-limit')}
  app.get('/', async () => 'ok');
  app.get('/strict', { config: { rateLimit: { max: 1, timeWindow: 1000 } } }, async () => 'ok');
  const refused = async (url, times) =>
    (await Promise.all(Array.from({ length: times }, () => app.inject(url)))).map((answer) => answer.statusCode).filter((code) => code !== 200);
  assert.deepEqual([await refused('/', 101), await refused('/strict', 2)], [[429], [429]]);
  globalThis.dateMs += 1000;
  assert.deepEqual(await refused('/strict', 1), []);`;

const hono = `${start}
  const app = new (await import('hono')).Hono();
  app.use((c, next) => (c.set('user', 'ada'), next()));
  ${guide.block('hono-rate-limiter')}
  const answers = await Promise.all(Array.from({ length: 101 }, () => app.request('/visits')));
  assert.deepEqual(answers.map(({ status }) => status).filter((status) => status !== 200), [429]);
  assert.equal((await client.get('visits')).text(), '100');`;

const main = `${start}
  assert.equal((await import('./member.mjs?reloaded')).client, client);
  await import('./sessions.mjs');
  await import('./channels.mjs');
  // No window ends unless the test says so.
  globalThis.dateMs = Math.ceil(Date.now() / 60_000) * 60_000;
  Date.now = () => globalThis.dateMs;
  await import('./limits.mjs');
  await import('./hono.mjs');
  await (await globalThis.quorateMember).close();`;

test('the recipes work with the real frameworks', async () => {
  const parent = join(import.meta.dirname, '../../node_modules/.cache');
  await mkdir(parent, { recursive: true });
  await using directory = await mkdtempDisposable(join(parent, 'recipes-'));
  const [member, channels] = [guide.block('openMember'), start + guide.block('function publish')];
  for (const [name, text] of Object.entries({ member, sessions, limits, hono, channels, main }))
    await writeFile(join(directory.path, `${name}.mjs`), text);
  const args = ['--conditions=quorate-source', 'main.mjs'];
  const env = { ...process.env, DATA_DIR: join(directory.path, 'data') };
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: directory.path, env });
  assert.equal(stdout, '{ table: 7 }\n');
});
