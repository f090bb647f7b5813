/** Runs the code of "Replace Redis" in several processes, with the installed package and the real libraries. */
import assert from 'node:assert/strict';
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { endWithTests, killChild } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { Guide } from './harness/guide.ts';
import { installInto, packPackage } from './harness/installed-package.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const libraries = ['better-auth@1.7.30', 'keyv@5.6.0', 'rate-limiter-flexible@11.7.1'];
const guide = new Guide('docs/guides/replace-redis.md');

/** Answers each message, which is an expression, with its value. Windows last an hour, so that none ends by itself. */
const program = `
  import { betterAuth } from 'better-auth';
  ${guide.block('CACHE_DIR')}
  const member = await openMember({ dataDir: process.env.DATA_DIR, shared: true });
  await member.ready;
  const { client } = member;
  ${guide.block('const secondaryStorage')}
  ${guide.block('class RateLimiterQuorate').replace('duration: 60', 'duration: 3600')}
  const baseURL = 'http://127.0.0.1';
  const auth = betterAuth({
    baseURL,
    secret: 'a9Qx7-Lm2Vt5_Rk8Zp3Wd6Hs1Jc4Nb0Ye',
    secondaryStorage,
    emailAndPassword: { enabled: true },
    rateLimit: { enabled: true, window: 3600, max: 100 },
    telemetry: { enabled: false },
  });
  async function request(path, { caller = '192.0.2.1', cookie = '', body } = {}) {
    const headers = { 'x-forwarded-for': caller, 'content-type': 'application/json', origin: baseURL, cookie };
    const options = { headers, method: body ? 'POST' : 'GET', body: JSON.stringify(body) };
    const response = await auth.handler(new Request(baseURL + '/api/auth' + path, options));
    const cookies = response.headers.getSetCookie();
    return { status: response.status, cookie: cookies[0]?.split(';')[0], body: await response.json() };
  }
  const consume = (from, key) =>
    from.consume(key).then(() => 'admitted', (error) => (error instanceof RateLimiterRes ? 'refused' : Promise.reject(error)));
  const times = (length, call) => Promise.all(Array.from({ length }, call));
  process.on('message', async (expression) => process.send({ value: await eval(expression) }));
  process.send({});`;

/** Rejects if the process ends without an answer. Its error is then on stderr. */
async function answerOf(child: ChildProcess): Promise<unknown> {
  const done = new AbortController();
  const events = ['message', 'exit'].map((name) => once(child, name, { signal: done.signal }));
  const [answer] = await Promise.race(events).finally(() => done.abort());
  assert.equal(child.exitCode ?? child.signalCode, null, 'a process has ended');
  return answer.value;
}

function evaluate(child: ChildProcess, expression: string): Promise<unknown> {
  child.send(expression);
  return answerOf(child);
}

/** Makes a call 50 times at once in each process, and counts the results. */
async function tally(children: readonly ChildProcess[], call: string): Promise<Record<string, number>> {
  const answers = await Promise.all(children.map((child) => evaluate(child, `times(50, () => ${call})`)));
  const counts: Record<string, number> = {};
  for (const result of answers.flat().map(String)) counts[result] = (counts[result] ?? 0) + 1;
  return counts;
}

test('the recipes work across three processes', async (context) => {
  await using directory = await TemporaryDirectory.create();
  const { path } = directory;
  await installInto(path, ['--omit=optional', '--ignore-scripts', await packPackage(path), ...libraries]);
  await writeFile(join(path, 'service.mjs'), program);
  const directories = { DATA_DIR: join(path, 'data'), CACHE_DIR: join(path, 'cache') };
  const env = { ...process.env, ...directories, BETTER_AUTH_TELEMETRY: '0' };
  await using running = new AsyncDisposableStack();
  const start = async (): Promise<ChildProcess> => {
    const child = running.adopt(fork('service.mjs', { cwd: path, env, execArgv: [] }), killChild);
    endWithTests(child);
    await answerOf(child);
    return child;
  };
  const [a, b, c] = [await start(), await start(), await start()];

  await context.test('the processes share a cache, which is outside of the main store', async () => {
    await evaluate(a, `cache.set('/about', 'About', 3_600_000)`);
    assert.equal(await evaluate(b, `cache.get('/about')`), 'About');
    assert.equal(await evaluate(b, `client.count({ prefix: 'keyv' })`), 0);
  });

  await context.test('Better Auth admits exactly its limit, and the counter expires', async () => {
    const call = `request('/ok', { caller: '192.0.2.2' }).then(({ status }) => status)`;
    assert.deepEqual(await tally([a, b, c], call), { 200: 100, 429: 50 });
    assert.equal(await evaluate(a, `store.ttl('192.0.2.2|/ok').then(Number.isFinite)`), true);
  });

  await context.test('a session of Better Auth begins and ends in all processes', async () => {
    const user = `{ name: 'Ada', email: 'ada@example.com', password: 'analytical engine' }`;
    const signUp = await evaluate(a, `request('/sign-up/email', { body: ${user} })`);
    const { cookie, body } = signUp as { cookie: string; body: { token: string } };
    const who = `request('/get-session', { cookie: '${cookie}' }).then(({ body }) => body && body.user.name)`;
    assert.equal(await evaluate(b, who), 'Ada');
    assert.equal(await evaluate(b, `store.ttl('${body.token}').then(Number.isFinite)`), true);
    await evaluate(c, `request('/sign-out', { cookie: '${cookie}', body: {} })`);
    assert.equal(await evaluate(a, who), null);
  });

  await context.test('only one caller gets a one-time token, and a TTL of 0 expires', async () => {
    await evaluate(a, `secondaryStorage.set('token', 'once')`);
    assert.deepEqual(await tally([a, b, c], `secondaryStorage.getAndDelete('token')`), {
      once: 1,
      null: 149,
    });
    await evaluate(a, `secondaryStorage.set('ending', 'session', 0)`);
    await eventually('the key expires', async () =>
      assert.equal(await evaluate(b, `secondaryStorage.get('ending')`), null),
    );
  });

  await context.test('rate-limiter-flexible admits exactly its limit', async () => {
    assert.deepEqual(await tally([a, b, c], `consume(limiter, 'ada')`), { admitted: 100, refused: 50 });
  });

  await context.test('rate-limiter-flexible rewards, blocks, deletes and begins a new window', async () => {
    const state = `limiter.get('bob').then((it) => it && [it.remainingPoints, Math.sign(it.msBeforeNext)])`;
    await evaluate(a, `limiter.penalty('bob', 10).then(() => limiter.reward('bob', 3))`);
    assert.deepEqual(await evaluate(b, state), [93, 1]);
    await evaluate(a, `limiter.block('bob', 0)`);
    assert.deepEqual(await evaluate(b, state), [0, -1]);
    assert.equal(await evaluate(a, `limiter.delete('bob')`), true);
    assert.equal(await evaluate(b, state), null);
    await evaluate(a, `limiter.block('bob', 0.5)`);
    await eventually('the block ends', async () =>
      assert.equal(await evaluate(b, `consume(limiter, 'bob')`), 'admitted'),
    );
  });
});
