import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { quorateBackend } from '@quorate/adapters/bullmq';
import { seededRandom } from '@quorate/raft/testing';
import { FlowProducer, Queue, QueueEvents, Worker } from 'bullmq';
import { openMember } from '@quorate/embedded';
import { runCommand } from '../testing/run-command.ts';

const patient = { timeoutMs: 600_000 };
const hour = 3_600_000;
const unfinished = JSON.stringify({ layout: '"unfinished copy" (run copyQueues again)', fields: {} });

/** A shared store, BullMQ's classes on it, and the command. */
async function setUp(t: TestContext) {
  const dataDir = await mkdtemp(join(tmpdir(), 'quorate-queues-'));
  const member = await openMember({ dataDir, shared: true, user: { name: 'root', password: 'secret' } });
  const { client } = member;
  const opened: { close(force?: boolean): Promise<void> }[] = [];
  t.after(async () => {
    await Promise.all(opened.map(async (one) => one.close(true)));
    await member.close();
    await rm(dataDir, { recursive: true });
  });
  const keep = <One extends { close(): Promise<void> }>(one: One): One => (opened.push(one), one);
  // The backend ignores this option. It keeps a mistake from reaching Redis' default port.
  const connection = { path: join(dataDir, 'no-redis') };
  const backend = quorateBackend({ client, ...patient });
  const run = async (...words: string[]) =>
    runCommand([...words, `--data-dir=${dataDir}`, '--timeout=5m'], {
      environment: { XDG_STATE_HOME: dataDir },
    });
  const text = async (...words: string[]) => {
    const { code, stdout, stderr } = await run(...words);
    assert.equal(code, 0, stdout + stderr);
    return stdout;
  };
  return {
    client,
    dataDir,
    run,
    text,
    json: async (...words: string[]) => JSON.parse(await text(...words, '--json')),
    queue: (name: string, options = {}, factory = backend) =>
      keep(new Queue(name, { connection, ...options }, factory)),
    flows: () => keep(new FlowProducer({ connection }, backend)),
    events: (name: string) => keep(new QueueEvents(name, { connection }, backend as never)),
    worker: (name: string, options = {}) =>
      keep(new Worker(name, null, { connection, lockDuration: hour, ...options }, backend)),
  };
}

async function failNext(worker: Worker, reason: string) {
  await (await worker.getNextJob('token', { block: false })).moveToFailed(new Error(reason), 'token', false);
}

test("the counts are those of BullMQ's getJobCounts after random calls", async (t) => {
  const { json, queue, worker, flows } = await setUp(t);
  const random = seededRandom(1);
  const names = ['a', 'a/b%', 'ü'];
  const all = names.map((name) => ({ name, queue: queue(name), worker: worker(name) }));
  const producer = flows();
  await Promise.all(all.map(async (each) => each.worker.waitUntilReady()));
  const seenStates = new Set<string>();
  for (let step = 0; step < 150; step += 1) {
    const { name, queue: one, worker: taker } = random.pick(all);
    const next = async () => taker.getNextJob('token', { block: false });
    const calls = [
      async () => one.add('job', {}),
      async () =>
        one.addBulk([
          { name: 'job', data: {}, opts: { priority: 1 + random.integer(3) } },
          { name: 'job', data: {}, opts: { delay: hour } },
        ]),
      async () =>
        producer.add({ name: 'parent', queueName: name, children: [{ name: 'child', queueName: 'a' }] }),
      next,
      async () => (await next())?.moveToCompleted('done', 'token', false),
      async () => (await next())?.moveToFailed(new Error('failed'), 'token', false),
      async () => (random.integer(4) === 0 ? one.pause() : one.resume()),
      async () =>
        [
          async () => one.drain(),
          async () => one.retryJobs(),
          async () => one.clean(0, 2),
          async () => one.promoteJobs(),
        ][random.integer(4)]!(),
    ];
    await random.pick<() => Promise<unknown>>(calls)();
    if (step % 5 !== 0) continue;
    const { queues } = await json('queues');
    for (const each of all) {
      const listed = queues.find((found) => found.name === each.name);
      const counts = await each.queue.getJobCounts();
      const [head] = [
        ...(await each.queue.getJobs(['waiting'], 0, 0, true)),
        ...(await each.queue.getJobs(['prioritized'], 0, 0, true)),
      ];
      assert.deepEqual(listed, {
        name: each.name,
        qualifiedName: `bull:${each.name}`,
        counts,
        workers: 1,
        isPaused: await each.queue.isPaused(),
        headCreatedAt: head === undefined ? null : new Date(head.timestamp).toISOString(),
        problem: null,
      });
      for (const [state, jobs] of Object.entries(counts)) if (jobs > 0) seenStates.add(state);
    }
  }
  assert.equal(seenStates.size, 7);
});

test('a queue shows its schedulers, active jobs and failures, but no data, result or token', async (t) => {
  const { text, json, queue, worker, events } = await setUp(t);
  const mail = queue('mail');
  const [first, second] = [worker('mail', { name: 'qe' }), worker('mail')];
  await Promise.all([first, second, events('mail')].map(async (one) => one.waitUntilReady()));
  await mail.addBulk(
    ['old', 'new\u001b[2J', 'held', 'done'].map((jobId) => ({
      name: 'job',
      data: 'private data',
      opts: { jobId },
    })),
  );
  await failNext(second, 'first reason');
  await failNext(second, `on fire\n\u001b[31m${'x'.repeat(300)}`);
  const held = await first.getNextJob('private token');
  await (await second.getNextJob('token')).moveToCompleted('private result', 'token', false);
  const startDate = Date.UTC(2100, 0, 1);
  await mail.upsertJobScheduler('nightly', { every: hour, startDate }, { data: 'private template' });
  await mail.upsertJobScheduler('once', { every: hour, limit: 1 });
  await (await second.getNextJob('token')).moveToCompleted('', 'token', false);

  const found = await json('queues', 'mail');
  assert.equal(found.workers, 2);
  assert.deepEqual(
    found.schedulers.map(({ id, jobState }) => [id, jobState]),
    [
      ['once', 'completed'],
      ['nightly', 'delayed'],
    ],
  );
  const timeOf = (ms = 0) => new Date(ms).toISOString();
  assert.equal(found.schedulers[1].nextDueAt, timeOf(startDate));
  assert.deepEqual(found.active, [
    {
      id: 'held',
      startedAt: timeOf(held.processedOn),
      deadline: timeOf(held.processedOn! + hour),
      processedBy: 'qe',
    },
  ]);
  const failed = await mail.getFailed();
  assert.deepEqual(
    found.failures,
    failed.map((job) => ({ id: job.id, failedAt: timeOf(job.finishedOn), reason: job.failedReason })),
  );

  const shown = await text('queues', 'mail');
  assert.match(
    shown,
    /^QUEUE +WAITING .* FAILED +WORKERS +PAUSED +HEAD CREATED\nmail +0 +0 +1 +1 +0 +2 +2 +2 +no\n/,
  );
  assert.match(shown, /\nnightly +2100-01-01T00:00:00Z +delayed\n/);
  assert.match(shown, /\nheld +\S+Z +\S+Z +qe\n/);
  assert.match(shown, /\nnew\\x1b\[2J +\S+Z +on fire\\n\\x1b\[31mx+\.\.\.\n/);
  assert.doesNotMatch(shown + JSON.stringify(found), /private/);
  assert.match(
    await text('queues', 'mail', '--limit=1'),
    /latest failures \(1 of 2; --limit shows more\):\n.*\n.*\n$/,
  );
});

test('a queue is found by its name and prefix, also without meta', async (t) => {
  const { client, run, text, json, queue } = await setUp(t);
  assert.equal(
    await text('queues'),
    'there is no queue below "bullmq/"; --prefix gives the whole beginning of the keys, with its last /\n',
  );
  assert.deepEqual(await json('queues'), { queues: [] });
  await queue('mail', { skipMetasUpdate: true }).addBulk(
    Array.from({ length: 120 }, () => ({ name: 'job', data: {} })),
  );
  await queue('mail', { prefix: 'shop:eu' }).add('job', {});
  await queue('mail-2').add('job', {});
  await queue('inner', {}, quorateBackend({ client: client.namespace('app/'), ...patient })).add('job', {});
  for (const key of ['bullmq/note', 'bullmq/notes/meta', 'bullmq/bull:mail', 'bullmq/x:y/other'])
    await client.put(key, '', patient);
  assert.equal(await client.get('bullmq/bull:mail/meta', patient), null);

  assert.match(await text('queues'), /^QUEUE.*\nmail-2 +1 .*\nbull:mail +120 .*\nshop:eu:mail +1 .*\n$/);
  assert.equal((await json('queues', 'shop:eu:mail')).counts.waiting, 1);
  assert.equal((await json('queues', 'inner', '--prefix=app/bullmq/')).qualifiedName, 'bull:inner');
  assert.deepEqual(await json('queues', '--prefix='), { queues: [] });
  assert.match(
    (await run('queues', 'mail')).stderr,
    /2 queues have the name mail[^]*bull:mail, shop:eu:mail/,
  );
  const missing = await run('queues', 'inner');
  assert.deepEqual([missing.code, /there is no queue inner/.test(missing.stderr)], [2, true]);
});

test('the command reads the queue that release 0.9.0 has written', async (t) => {
  const { client, json } = await setUp(t);
  const fixture = join(import.meta.dirname, '../../../../tests/fixtures/bullmq-layout-1.json');
  for (const [key, value] of JSON.parse(await readFile(fixture, 'utf8')).keys)
    await client.put(key, value, patient);
  const { counts, schedulers, active, failures, problem } = await json('queues', 'mail/eu');
  assert.deepEqual(
    Object.values(counts),
    [1, 1, 1, 1, 1, 1, 1].with(Object.keys(counts).indexOf('delayed'), 2),
  );
  assert.deepEqual(
    [schedulers[0].jobState, active[0].id, failures[0].reason, problem],
    ['delayed', 'held', 'bounced', null],
  );
});

test('a closed, unknown or damaged queue gets a line, and hides no other', async (t) => {
  const { client, text, json, queue, worker } = await setUp(t);
  for (const name of ['head', 'meta', 'sound', 'status']) await queue(name).add('job', {});
  await failNext(worker('status'), 'failed');
  const damage = {
    'closed/meta': unfinished,
    'head/job/1': 'private {',
    'later/meta': '{"layout":2}',
    'meta/meta': '{"layout":1}',
    'status/status/1': '{"state":"failed","failedReason":{"toString":1}}',
    'stray/queued/waiting/4000000000000001/7': '',
  };
  for (const [key, value] of Object.entries(damage)) await client.put(`bullmq/bull:${key}`, value, patient);
  const [table = '', problems = ''] = (await text('queues')).split('\n\n');
  assert.match(table, /\nclosed( +\?)+\nhead +1 .*\nlater( +\?)+\nmeta +1 .*\nsound +1 .*\nstatus +0 /);
  assert.deepEqual(problems.split('\n'), [
    'closed: its copy from Redis is unfinished: wait for copyQueues, run it again, or call abandonCopy',
    'head: the value of the key bull:head/job/1 is damaged',
    'later: it is stored in layout 2, which this release cannot read: upgrade Quorate',
    'meta: the value of the key bull:meta/meta is damaged',
    'stray: the job 7 is listed, but its keys are missing',
    '',
  ]);
  const { failures, problem } = await json('queues', 'status');
  assert.deepEqual([failures.length, problem], [1, 'the value of the key bull:status/status/1 is damaged']);
  assert.match(await text('queues', 'closed'), /closed: its copy from Redis is unfinished/);
});

const ofQueues = ({ findings }) => findings.filter(({ check }) => check === 'queues');

test('doctor names queues with failed jobs or without a worker, as information', async (t) => {
  const { dataDir, text, json, queue, worker } = await setUp(t);
  assert.deepEqual(ofQueues(await json('doctor')), []);
  await queue('served').add('job', {});
  await worker('served').waitUntilReady();
  const [healthy] = ofQueues(await json('doctor'));
  assert.equal(healthy.text, 'no failed jobs, and no waiting jobs without a worker, in 1 queue');

  await queue('"quorate del"\n').add('job', {}, { priority: 1 });
  await queue('invoices').add('job', {});
  await failNext(worker('invoices'), 'on fire');
  const pointer = `"quorate queues --data-dir ${dataDir}" lists all, and with a name it shows that queue's failures`;
  const texts = [
    '\\x22quorate del\\x22\\n: 1 waiting job and no worker',
    'invoices: 1 failed job',
    `2 of 3 queues may need attention. ${pointer}`,
  ];
  assert.deepEqual(
    ofQueues(await json('doctor')),
    texts.map((each) => ({ check: 'queues', member: null, severity: 'ok', text: each, advice: null })),
  );
  assert.match(await text('doctor'), /\nqueues +info +invoices: 1 failed job\n/);
});

test('doctor counts the overdue jobs of a queue without a worker, and no others', async (t) => {
  const { client, json, queue, worker } = await setUp(t);
  const past = { timestamp: Date.now() - 2 * hour, delay: hour };
  /** Leaves one active job for each duration of a lock, and no worker. */
  const abandon = async (name: string, lockDurations: number[]) => {
    const [producer, taker] = [queue(name), worker(name, { skipStalledCheck: true })];
    for (const duration of lockDurations) {
      await producer.add('job', {});
      await (await taker.getNextJob('token', { block: false })).extendLock('token', duration);
    }
    await taker.close();
    return producer;
  };
  await (await abandon('early', [hour])).add('job', {}, { delay: hour });
  const later = { every: hour, startDate: Date.UTC(2100, 0, 1) };
  await queue('early').upsertJobScheduler('nightly', later);
  await (await queue('scheduled').upsertJobScheduler('dump', later)).changeDelay(1);
  await abandon('many', Array(20).fill(1));
  // These statuses become as large as the backend allows.
  for await (const status of client.range({ prefix: 'bullmq/bull:many/status/' }, patient))
    await client.put(status.key, status.text().padEnd(500 * 1024), patient);
  await abandon('damaged', [1]);
  await client.put('bullmq/bull:damaged/status/1', 'private {', patient);
  const mixed = await abandon('mixed/%', [hour, 1, 1]);
  for (const options of [{}, past, past, past, { delay: hour }]) await mixed.add('job', {}, options);
  await mixed.pause();
  await abandon('served', [1]);
  await queue('served').add('job', {}, past);
  await worker('served', { skipStalledCheck: true }).waitUntilReady();

  const findings = ofQueues(await json('doctor'));
  assert.deepEqual(
    findings.slice(0, -1).map(({ severity, text }) => [severity, text]),
    [
      'damaged: the value of the key bull:damaged/status/1 is damaged',
      'many: at least 16 overdue active jobs and no worker',
      'mixed/%: 3 overdue delayed jobs, 2 overdue active jobs, 1 waiting job and no worker, paused',
      'scheduled: 1 overdue delayed job and no worker',
    ].map((text) => ['ok', text]),
  );
  assert.match(findings.at(-1).text, /^4 of 6 queues may need attention/);
});

test('doctor names ten queues of the first 1,000, and goes on if it may not read them', async (t) => {
  const { client, run, json } = await setUp(t);
  const keys = Array.from({ length: 1_001 }, (_, index) => `bullmq/bull:q${index}/failed/0000000000000001/1`);
  await Promise.all(keys.map(async (key) => client.put(key, '', patient)));
  const findings = ofQueues(await json('doctor'));
  assert.equal(findings.length, 11);
  assert.match(
    findings[10].text,
    /^1000 of the first 1000 queues may need attention, and the first 10 are named here/,
  );
  assert.equal((await json('queues')).queues.length, 1_001);

  for (const name of ['root', 'guest']) await client.users.add(name, { password: 'secret', ...patient });
  for (const name of ['root', 'guest']) {
    await client.roles.add(name, patient);
    await client.users.grantRole(name, name, patient);
  }
  await client.roles.grantPermission('guest', 'read', { prefix: 'bullmq/bull:q7/' }, patient);
  await client.authentication.enable(patient);
  const denied = await json('doctor', '--user=guest:secret');
  assert.deepEqual([ofQueues(denied), denied.findings.length > 0], [[], true]);
  assert.match(
    (await run('queues', '--user=guest:secret')).stderr,
    /right to read the keys below "bullmq\/"/,
  );
  assert.equal((await json('queues', 'bull:q7', '--user=guest:secret')).counts.failed, 1);
});

test("undo's preview says to stop workers and producers if it changes a queue", async (t) => {
  const { client, text, json, queue } = await setUp(t);
  const to = `--to=${(await client.put('config/a', '1', patient)).revision}`;
  await client.put('config/a', '2', patient);
  await queue('mail', {}, quorateBackend({ client: client.namespace('app/'), ...patient })).add('job', {});
  const note = /Stop their workers and producers first/;
  assert.doesNotMatch(await text('undo', '--prefix=config/', to, '--dry-run'), note);
  for (const prefix of ['app/', 'app/bullmq/bull:mail/job/'])
    assert.match(await text('undo', `--prefix=${prefix}`, to, '--dry-run'), note);
  const { status, changesQueues } = await json('undo', '--prefix=app/', to, '--yes');
  assert.deepEqual(
    [status, changesQueues, await client.count({ prefix: 'app/' }, patient)],
    ['done', true, 0],
  );
});
