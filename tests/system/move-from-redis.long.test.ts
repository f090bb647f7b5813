/** Follows "Move a service from Redis" with a real Redis, whose data BullMQ 5 has written. */
import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { findRedis, startRedis } from '@quorate/adapters/testing';
import { createRedisBackend, Queue, Worker } from 'bullmq';
import { openMember } from 'quorate';
import { copyQueues, quorateBackend } from 'quorate/bullmq';
import { QuorateSessionStore } from 'quorate/express-session';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { runSnippet } from './harness/snippet.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

// The adapters' package declares these two for its own tests.
const requireOfAdapters = createRequire(join(import.meta.dirname, '../../packages/adapters/package.json'));
const bullmq5 = requireOfAdapters('bullmq-5');
const { Redis } = requireOfAdapters('ioredis');

const modules = join(import.meta.dirname, '../../node_modules');
const program = findRedis();
const skip = program === undefined && 'needs redis-server or valkey-server';
const hourMs = 3_600_000;
const timeoutMs = 300_000;

const page = 'docs/guides/move-from-redis.md';
const [
  search,
  replaceRepeats,
  list,
  stores,
  copy,
  copyLogins,
  obliterate,
  drain,
  drainBack,
  highestId,
  abandon,
] = new Guide(page).blocks(
  'grep -rniE',
  'removeRepeatableByKey',
  '--scan',
  'skipMetasUpdate',
  'getWorkersCount',
  'QuorateSessionStore',
  '.obliterate(',
  'oldWorker',
  'drainingWorker',
  '/counters',
  'abandonCopy',
);

/** A Redis of its own, a shared directory, and a project in which the guide's scripts find the packages. */
async function openService(storesScript = stores) {
  await using stack = new AsyncDisposableStack();
  const { socket } = stack.adopt(await startRedis(program ?? ''), (server) => server.stop());
  const connection = { path: socket };
  const redis = stack.adopt(new Redis(connection), (client) => client.disconnect());
  const dataDir = stack.use(await TemporaryDirectory.create()).path;
  const { client } = stack.use(await openMember({ dataDir, shared: true }));
  const backend = quorateBackend({ client, timeoutMs });
  await mkdir(join(modules, '.cache'), { recursive: true });
  const project = stack.use(await mkdtempDisposable(join(modules, '.cache/move-'))).path;
  await writeFile(join(project, 'stores.mjs'), storesScript);
  const shell = new Guide(page, project);
  const node = `REDIS_URL='${socket}' DATA_DIR='${dataDir}' '${process.execPath}' --conditions=quorate-source`;
  const run = async (script: string, flags = ''): Promise<string> => {
    await writeFile(join(project, 'script.mjs'), script);
    return shell.succeeds(`${node} script.mjs ${flags}`);
  };
  const owned = stack.move();
  const closing = <T extends { close(): Promise<void> }>(it: T): T => owned.adopt(it, () => it.close());
  return {
    connection,
    redis,
    client,
    dataDir,
    backend,
    run,
    closing,
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

/** A login as connect-redis stores it. */
function loginOf(user: string, expires: Date | null): string {
  return JSON.stringify({
    cookie: { originalMaxAge: expires && hourMs, expires, httpOnly: true, path: '/' },
    user,
  });
}

test('the search finds clients, scripts and the connection of a queue', async () => {
  await using project = await TemporaryDirectory.create();
  const uses = ["import Redis from 'ioredis';", 'await queue.client;', 'store.evalsha(hash, 0);'];
  await mkdir(join(project.path, 'src'));
  await writeFile(join(project.path, 'src/main.js'), [...uses, 'queue.add(name, data);'].join('\n'));
  await writeFile(join(project.path, 'package.json'), '{}');
  const found = await new Guide(page, project.path).succeeds(search);
  assert.equal(found, uses.map((line, index) => `src/main.js:${index + 1}:${line}\n`).join(''));
});

test('a service on BullMQ 5 moves its queues', { skip }, async (t) => {
  await using service = await openService();
  const { connection, redis, backend, run, closing } = service;
  const oldMail = closing(new bullmq5.Queue('mail', { connection }));
  const mail = closing(new Queue('mail', { connection }, backend));
  await mail.waitUntilReady();
  await oldMail.add('digest', { list: 'all' }, { repeat: { pattern: '0 7 * * *' } });
  const welcome = await oldMail.add('welcome', { to: 'ada' });
  const children = [{ name: 'attachment', queueName: 'reports' }];
  const flow = await closing(new bullmq5.FlowProducer({ connection })).add({
    name: 'summary',
    queueName: 'mail',
    children,
  });

  await t.test('the copy refuses a repeat job, and a scheduler replaces that job', async () => {
    await assert.rejects(run(copy), /repeat/);
    await runSnippet(replaceRepeats, { queue: oldMail });
    assert.deepEqual(
      (await oldMail.getJobSchedulers()).map(({ key }) => key),
      ['digest'],
    );
    assert.deepEqual(
      (await oldMail.getDelayed()).map(({ repeatJobKey }) => repeatJobKey),
      ['digest'],
    );
  });

  await t.test('a user who may not write copies the jobs and the scheduler', async () => {
    const rules = 'on >secret ~* +@read +@connection +eval +evalsha +info';
    await redis.acl('SETUSER', 'reader', ...rules.split(' '));
    const reader = stores.replace(
      'Redis(REDIS_URL)',
      "Redis(REDIS_URL, { username: 'reader', password: 'secret' })",
    );
    const report = await run(`${reader}${copy.replace(/^.*stores\.mjs.*$/m, '')}`);
    assert.equal(report.match(/wasCopiedBefore: false/g)?.length, 2);
    assert.deepEqual((await mail.getJob(welcome.id ?? ''))?.data, { to: 'ada' });
    assert.deepEqual((await mail.getJobScheduler('digest'))?.template?.data, { list: 'all' });
  });

  await t.test('workers on Quorate finish the jobs, and the check copies nothing', async () => {
    for (const name of ['mail', 'reports'])
      closing(new Worker(name, async () => 'done', { connection }, backend));
    const states = () => Promise.all([welcome, flow.job].map(({ id = '' }) => mail.getJobState(id)));
    await eventually('the jobs complete', async () =>
      assert.deepEqual(await states(), ['completed', 'completed']),
    );
    assert.equal((await run(copy)).match(/wasCopiedBefore: true/g)?.length, 2);
    assert.deepEqual(await states(), ['completed', 'completed']);
  });

  await t.test('the check and the last step fail if a producer still adds to Redis', async () => {
    await oldMail.add('forgotten', {});
    const keys = (await redis.keys('*')).sort();
    await assert.rejects(run(copy), /stop every process that still uses Redis/);
    await assert.rejects(run(obliterate), /bull:mail: .* has changed on Redis/);
    assert.deepEqual((await redis.keys('*')).sort(), keys);
  });

  await t.test('once that job is moved, obliterating empties Redis and keeps the copy', async () => {
    await mail.add('forgotten', {});
    await run(obliterate, '--skip-check');
    assert.deepEqual(await redis.keys('bull:*'), []);
    assert.equal(await mail.getJobState(welcome.id ?? ''), 'completed');
  });
});

test('the list names the queues of every prefix, with each form of a URL', { skip }, async () => {
  await using service = await openService();
  const { connection, redis, closing } = service;
  await closing(new bullmq5.Queue('mail', { connection })).add('job', {});
  await closing(new bullmq5.Queue('reports', { connection, prefix: 'app' })).add('job', {});
  const [port] = await freePorts(1);
  await redis.config('SET', 'bind', '127.0.0.1');
  await redis.config('SET', 'port', port);
  const command = list.replaceAll('redis-cli', (program ?? '').replace(/server$/, 'cli'));
  for (const login of ['', ':secret@', 'default:secret@']) {
    if (login !== '') await redis.config('SET', 'requirepass', 'secret');
    const names = await new Guide(page).succeeds(`REDIS_URL=redis://${login}127.0.0.1:${port}\n${command}`);
    assert.deepEqual(names.trim().split('\n').sort(), ['app:reports:meta', 'bull:mail:meta']);
  }
});

test('the script copies nothing beside an idle worker', { skip }, async () => {
  await using service = await openService();
  const { connection, run, closing } = service;
  await closing(new bullmq5.Queue('mail', { connection })).add('later', {}, { delay: hourMs });
  await closing(new bullmq5.Worker('mail', async () => 'done', { connection })).waitUntilReady();
  await assert.rejects(run(copy), /Stop the workers of mail/);
});

test('a scheduler with `every` keeps the rhythm of a repeat job by `startDate`', { skip }, async () => {
  await using service = await openService();
  const queue = service.closing(new bullmq5.Queue('mail', { connection: service.connection }));
  await queue.add('tick', {}, { repeat: { every: 1_000 * hourMs } });
  const [{ key, next }] = await queue.getRepeatableJobs();
  await queue.removeRepeatableByKey(key);
  await queue.upsertJobScheduler('tick', { every: 1_000 * hourMs, startDate: next });
  assert.equal((await queue.getJobScheduler('tick')).next, next);
  assert.deepEqual(await queue.getJobCounts('waiting', 'delayed'), { waiting: 0, paused: 0, delayed: 1 });
});

test('Redis is emptied only after a complete copy, also if one of its queues is unused', {
  skip,
}, async () => {
  await using service = await openService();
  const { connection, redis, client, run, closing } = service;
  const mail = closing(new Queue('mail', { connection }, createRedisBackend));
  await mail.add('old', {});
  const abort = new AbortController();
  const onProgress = ({ step }: { step: string }) => void (step === 'copy' && abort.abort());
  await assert.rejects(run(obliterate), /no complete copy of bull:mail/);
  await assert.rejects(copyQueues({ from: [mail], client, onProgress, signal: abort.signal }));
  await assert.rejects(run(obliterate), /no complete copy of bull:mail/);
  assert.equal(await mail.getWaitingCount(), 1);
  await run(copy);
  await run(obliterate);
  assert.deepEqual(await redis.keys('bull:*'), []);
  await run(obliterate); // as after an interruption
});

test('the scripts follow custom prefixes and odd names, and show their progress', { skip }, async () => {
  const names = ['images/resize', '100%2F [ü]*'];
  await using service = await openService(
    stores
      .replace("['mail', 'reports']", JSON.stringify(names))
      .replace("'bull'", "'{app}/eu'")
      .replace("'bullmq/'", "'jobs/'"),
  );
  const { connection, redis, client, run, closing } = service;
  const options = { connection, prefix: '{app}/eu' };
  for (const name of names) await closing(new Queue(name, options, createRedisBackend)).add('job', {});
  assert.match(await run(copy), /^copy \{app\}\/eu:images\/resize: 1\/1$/m);
  assert.match(await run(obliterate), /^check .*: 1\/1$[^]*^obliterated \{app\}\/eu:images\/resize$/m);
  assert.deepEqual(await redis.keys('*'), []);
  const backend = quorateBackend({ client, prefix: 'jobs/', timeoutMs });
  for (const name of names) assert.equal(await closing(new Queue(name, options, backend)).count(), 1);
});

test('the last step keeps late jobs, and goes on after an interruption', { skip }, async (t) => {
  await using service = await openService();
  const { connection, redis, backend, run, closing } = service;
  const mail = closing(new Queue('mail', { connection }, createRedisBackend));
  const reports = closing(new bullmq5.Queue('reports', { connection }));
  await mail.addBulk(['first', 'second'].map((name) => ({ name, data: {} })));
  await reports.pause();
  await run(copy);
  const newReports = closing(new Queue('reports', { connection }, backend));
  await newReports.upsertJobScheduler('yearly', { pattern: '0 0 1 1 *' });

  await t.test('a job in a paused queue that was empty at the copy', async () => {
    const late = await reports.add('late', {});
    await assert.rejects(run(obliterate), /bull:reports has changed on Redis/);
    assert.deepEqual([await mail.count(), await reports.count()], [2, 1]);
    await late.remove();
  });

  await t.test('an interruption within a queue, and a job that arrives while the script runs', async () => {
    await mail.pause();
    await mail.remove('1');
    await assert.rejects(run(obliterate), /bull:mail: .* has changed on Redis/);
    const adding = obliterate.replace('lastIds.set(queue, null);', "$& await from[1].add('late', {});");
    await assert.rejects(run(adding, '--skip-check'), /bull:reports has changed on Redis/);
    assert.deepEqual([await mail.count(), await reports.count()], [0, 1]);
    await reports.drain();
  });

  await t.test('an interruption between two queues', async () => {
    await run(obliterate);
    assert.deepEqual(await redis.keys('*'), []);
    assert.equal(await closing(new Queue('mail', { connection }, backend)).count(), 2);
    assert.equal(await newReports.getJobSchedulersCount(), 1);
  });

  await t.test('a job that arrives after the script has finished', async () => {
    await mail.add('late', {});
    await assert.rejects(run(obliterate), /bull:mail: .* has changed on Redis/);
    assert.equal(await mail.count(), 1);
  });
});

test('the last step notices a queue that a forgotten process has emptied', { skip }, async () => {
  await using service = await openService();
  const { connection, run, closing } = service;
  const mail = closing(new Queue('mail', { connection }, createRedisBackend));
  const job = await mail.add('job', {});
  await run(copy);
  await job.remove();
  await assert.rejects(run(obliterate), /bull:mail: .* has changed on Redis/);
});

test('the copy of the logins can be repeated only until it has finished', { skip }, async () => {
  await using service = await openService();
  const { redis, client, run } = service;
  const store = new QuorateSessionStore({ client });
  const get = promisify(store.get.bind(store));
  const script = copyLogins.replace("'sess:'", "'app[1]:'");
  assert.match(await run(script), /0.* logins are in Quorate/);
  await redis.set('app[1]:one', loginOf('ada', null));
  await redis.set('app[1]:two', 'no JSON');
  await assert.rejects(run(script), /SyntaxError/);
  await redis.set('app[1]:two', loginOf('grace', null));
  assert.match(await run(script), /read 2 logins\n.*2.* logins are in Quorate/);
  await promisify(store.destroy.bind(store))('one');
  await assert.rejects(run(script), /Error: The logins are copied already/);
  assert.deepEqual([await get('one'), Boolean(await get('two'))], [null, true]);
});

test('logins are copied, also one whose stored date has passed', { skip }, async () => {
  await using service = await openService();
  const { redis, client, run } = service;
  await redis.set('sess:fresh', loginOf('ada', new Date(Date.now() + hourMs)), 'PX', hourMs);
  await redis.set('sess:touched', loginOf('grace', new Date(Date.now() - hourMs)), 'PX', hourMs);
  await redis.set('sess:browser', loginOf('edsger', null), 'PX', hourMs);
  await redis.set('sess:over', loginOf('alan', new Date(Date.now() - hourMs)));
  assert.match(await run(copyLogins), /3.* logins are in Quorate/);
  const store = new QuorateSessionStore({ client });
  const logins = Object.entries((await promisify(store.all.bind(store))()) ?? {});
  assert.deepEqual(
    logins.map(([id, { user, cookie }]) => [id, user, cookie.expires !== null]),
    [
      ['browser', 'edsger', false],
      ['fresh', 'ada', true],
      ['touched', 'grace', true],
    ],
  );
});

test('an abandoned copy leaves empty queues that take jobs', { skip }, async () => {
  await using service = await openService();
  const { connection, client, backend, run, closing } = service;
  const from = ['mail', 'reports'].map((name) =>
    closing(new Queue(name, { connection }, createRedisBackend)),
  );
  for (const queue of from) await queue.add('old', {});
  const mail = closing(new Queue('mail', { connection, skipMetasUpdate: true }, backend));
  const abort = new AbortController();
  const onProgress = ({ step }: { step: string }) => void (step === 'copy' && abort.abort());
  await assert.rejects(copyQueues({ from, client, onProgress, signal: abort.signal }));
  await assert.rejects(mail.add('early', {}), /copy/);
  await run(abandon);
  await mail.add('new', {});
  assert.deepEqual(
    (await mail.getJobs()).map(({ name }) => name),
    ['new'],
  );
  await assert.rejects(run(abandon));
});

test('without a stop, both workers run their jobs, and ids begin again', { skip }, async () => {
  await using service = await openService();
  const { connection, backend, run, closing } = service;
  for (const factory of [createRedisBackend, backend]) {
    const name = factory === backend ? 'new' : 'old';
    await closing(new Queue('mail', { connection }, factory)).add(name, {});
  }
  const output = await run(`
    import { once } from 'node:events';
    import { createRedisBackend, setDefaultBackendFactory, Worker } from 'bullmq';
    import Redis from 'ioredis';
    import { quorateBackend } from 'quorate/bullmq';
    import { client, close } from './stores.mjs';
    const sendMail = async () => 'sent';
    ${drain.replace('connection: {}', `connection: ${JSON.stringify(connection)}`)}
    const ends = await Promise.all([oldWorker, worker].map((each) => once(each, 'completed')));
    console.log(ends.map(([job]) => job.name + ' ' + job.id).join());
    await Promise.all([oldWorker.close(), worker.close()]);
    await Promise.all([connection.quit(), close()]);`);
  assert.equal(output, 'old 1,new 1\n');
});

test('on the way back, a worker drains Quorate, and ids go on in Redis', { skip }, async () => {
  await using service = await openService();
  const { connection, redis, dataDir, backend, run, closing } = service;
  const mail = closing(new Queue('mail', { connection }, backend));
  await mail.add('left', {});
  await (await mail.add('removed', {})).remove();
  const counters = await new Guide(page).succeeds(`DATA_DIR='${dataDir}'\n${highestId.trim()} --timeout 5m`);
  await redis.set('bull:mail:id', JSON.parse(counters).id);
  const next = await closing(new Queue('mail', { connection }, createRedisBackend)).add('next', {});
  assert.equal(next.id, '3');
  const output = await run(`
    import { once } from 'node:events';
    import { Worker } from 'bullmq';
    import { quorateBackend } from 'quorate/bullmq';
    import { client, close } from './stores.mjs';
    const sendMail = async () => 'sent';
    ${drainBack.replace('connection: {}', `connection: ${JSON.stringify(connection)}`)}
    const [job] = await once(drainingWorker, 'completed');
    console.log(job.name);
    await drainingWorker.close();
    await close();`);
  assert.equal(output, 'left\n');
});

test('the check of the BullMQ guide prints a path for each copy of bullmq', async () => {
  await using project = await TemporaryDirectory.create();
  const guide = new Guide('docs/guides/bullmq.md', project.path);
  const install = async (path: string, manifest: object): Promise<void> => {
    await mkdir(join(project.path, path), { recursive: true });
    await writeFile(join(project.path, path, 'package.json'), JSON.stringify(manifest));
  };
  const countPaths = async () => (await guide.succeeds(guide.block('npm ls'))).trim().split('\n').length;
  await install('.', { dependencies: { bullmq: '6.9.0', framework: '1.0.0' } });
  await install('node_modules/bullmq', { name: 'bullmq', version: '6.9.0' });
  await install('node_modules/framework', { version: '1.0.0', dependencies: { bullmq: '6' } });
  assert.equal(await countPaths(), 1);
  await install('node_modules/framework', { version: '1.0.0', dependencies: { bullmq: '6.0.0' } });
  await install('node_modules/framework/node_modules/bullmq', { name: 'bullmq', version: '6.0.0' });
  assert.equal(await countPaths(), 2);
});
