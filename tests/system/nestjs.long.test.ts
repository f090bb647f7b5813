/** Builds `examples/nestjs-service` with the installed package, and runs it as four workers of PM2. The tests share them. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { type IncomingMessage, request, type RequestOptions } from 'node:http';
import { basename, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { launchChromium, noBrowser, openTab } from './harness/chromium.ts';
import { succeed } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { packPackage } from './harness/installed-package.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

type Answer = {
  readonly status: number;
  readonly headers: IncomingMessage['headers'];
  readonly body: string;
};
type Worker = {
  readonly pid: number;
  readonly pm2_env: { readonly status: string; readonly exit_code: number };
};

const directory = await TemporaryDirectory.create();
const project = directory.path;
const dataDir = join(project, 'data');
const [port = 0, unusedPort = 0] = await freePorts(2);
/** If the backend were not in use, BullMQ must not find a Redis of this machine. */
const connection = `connection: { host: '127.0.0.1', port: ${unusedPort} }`;
/** The result that each acknowledged job must have, by its id. */
const expected = new Map<string, string>();
let mailCount = 0;

async function run(command: string): Promise<string> {
  const environment = {
    PATH: `${project}/node_modules/.bin:${process.env['PATH']}`,
    DATA_DIR: dataDir,
    PORT: String(port),
    // The daemon is this test's own. The last two variables keep PM2 from asking its makers for a newer version.
    PM2_HOME: join(project, 'pm2'),
    PM2_DISCRETE_MODE: '1',
    PM2_DISABLE_VERSION_CHECK: '1',
  };
  return (await succeed('bash', ['-c', command], { directory: project, environment, timeoutMs: 1_200_000 }))
    .stdout;
}

/** Each request has a connection of its own, so that the workers take turns. */
async function call(path: string, options: RequestOptions = {}, json?: object): Promise<Answer> {
  const headers = { 'content-type': 'application/json' };
  const sent = request({ host: '127.0.0.1', port, path, headers, agent: false, ...options });
  const [response] = (await once(sent.end(JSON.stringify(json)), 'response')) as [IncomingMessage];
  return { status: response.statusCode ?? 0, headers: response.headers, body: await text(response) };
}

async function addMail(signal?: AbortSignal): Promise<void> {
  mailCount += 1;
  const to = `${mailCount}@example.com`;
  const { status, body } = await call('/mails', { method: 'POST', signal }, { to });
  assert.equal(status, 201, body);
  const { id } = JSON.parse(body);
  assert.ok(!expected.has(id), `two jobs have the id ${id}`);
  expected.set(id, `sent to ${to}`);
}

/** Adds mails until `work` has ended. If it kills a worker, requests may break, or wait for ever in PM2's daemon. */
async function underLoad(kind: 'kill' | 'reload', work: () => Promise<unknown>): Promise<void> {
  const done = new AbortController();
  const keepAdding = async (): Promise<void> => {
    while (!done.signal.aborted) {
      await addMail(kind === 'kill' ? done.signal : undefined).catch((error: unknown) => {
        const { code = '' } = error as NodeJS.ErrnoException;
        if (kind !== 'kill' || !['ECONNRESET', 'EPIPE', 'ABORT_ERR'].includes(code)) throw error;
      });
      await sleep(100);
    }
  };
  const results = await Promise.allSettled([work().finally(() => done.abort()), keepAdding(), keepAdding()]);
  assert.deepEqual(
    results.filter(({ status }) => status === 'rejected'),
    [],
  );
}

async function fromBoard(path: string): Promise<ReturnType<typeof JSON.parse>> {
  const { status, body } = await call(`/queues/api/${path}`);
  assert.equal(status, 200, body);
  return JSON.parse(body);
}

const workers = async (): Promise<Worker[]> => JSON.parse(await run('pm2 jlist'));
const errorLogs = (): Promise<string> => run('cat pm2/logs/main-error*.log');

/** Resolves to the process id of the host, when `count` workers have started since the beginning. */
async function hostAfterStarts(count: number): Promise<number> {
  await eventually(`${count} workers have started`, async () => {
    await sleep(200);
    assert.equal((await run('cat pm2/logs/main-out*.log')).match(/successfully started/g)?.length, count);
  });
  return JSON.parse(await run('quorate status --json --data-dir data --timeout 2m')).host.pid;
}

before(async () => {
  const filter = (path: string): boolean => !['node_modules', 'dist'].includes(basename(path));
  await cp(join(import.meta.dirname, '../../examples/nestjs-service'), project, { recursive: true, filter });
  let main = await readFile(join(project, 'main.ts'), 'utf8');
  for (const [from, to] of [
    ['connection: {}', connection],
    // On a busy machine, a takeover can outlast the default.
    ['quorateBackend({ client })', 'quorateBackend({ client, timeoutMs: 240_000 })'],
  ] as const) {
    assert.ok(main.includes(from), from);
    main = main.replace(from, to);
  }
  await writeFile(join(project, 'main.ts'), main);
  await run(
    `npm install --prefer-offline --no-audit --ignore-scripts '${await packPackage(project)}' pm2@7.0.4`,
  );
  await run('npm run build');
  // On a busy machine, PM2 must not give up on a worker that is starting or stopping.
  await run('pm2 start dist/main.js --instances 4 --kill-timeout 240000 --listen-timeout 240000');
  await hostAfterStarts(4);
});

after(async () => {
  if (existsSync(join(project, 'pm2'))) await run('pm2 kill');
  await directory[Symbol.asyncDispose]();
});

test('the workers share the cache, and admit exactly the limit among parallel requests', async () => {
  const first = await call('/mails/report');
  assert.equal(first.headers['x-cache'], 'MISS');
  await eventually('the report is cached', async () => {
    assert.match(await run('quorate get keyv/ --prefix --data-dir data'), /madeAt/);
  });
  const answers = await Promise.all(Array.from({ length: 150 }, async () => call('/mails/report')));
  const admitted = [first, ...answers].filter(({ status }) => status === 200);
  assert.deepEqual(
    admitted.map(({ headers }) => Number(headers['x-ratelimit-remaining'])).toSorted((a, b) => a - b),
    Array.from({ length: 100 }, (_, index) => index),
  );
  assert.equal(answers.filter(({ status }) => status === 429).length, 51);
  assert.deepEqual(new Set(admitted.map(({ body }) => body)), new Set([first.body]));
});

test('every acknowledged job completes, through five kills of the host and five reloads', async () => {
  const isBusy = async (): Promise<void> => {
    const count = expected.size;
    await eventually('more jobs are acknowledged', () => assert.ok(expected.size > count + 5));
  };
  for (let kills = 0; kills < 5; kills += 1) {
    await underLoad('kill', async () => {
      const host = await hostAfterStarts(4 + kills);
      await isBusy();
      process.kill(host, 'SIGKILL');
      assert.notEqual(await hostAfterStarts(5 + kills), host);
    });
  }
  for (let reloads = 0; reloads < 5; reloads += 1) await underLoad('reload', () => run('pm2 reload main'));
  await hostAfterStarts(4 + 5 + 5 * 4);

  const { counts, jobs } = await eventually('no job is left', async () => {
    await sleep(500);
    const [{ counts }] = (await fromBoard('queues')).queues;
    assert.equal(counts.waiting + counts.active, 0);
    return (await fromBoard(`queues?activeQueue=mail&status=completed&jobsPerPage=${mailCount}`)).queues[0];
  });
  assert.equal(counts.failed, 0);
  const results = new Map(jobs.map(({ id, returnValue }) => [id, returnValue]));
  assert.deepEqual(
    [...expected].filter(([id, result]) => results.get(id) !== result),
    [],
  );
  assert.equal(await errorLogs(), '');
});

test('a failed job is retried in bull-board', { skip: noBrowser }, async () => {
  const { id } = JSON.parse((await call('/mails', { method: 'POST' }, { to: 'ada' })).body);
  const origin = `http://127.0.0.1:${port}`;
  const faults: string[] = [];
  await using browser = await launchChromium();
  const fonts = 'https://fonts.googleapis.com';
  const page = await openTab(browser, [origin, fonts], faults, { locale: 'en-US' });
  // The request for bull-board's fonts must not leave this machine.
  await page.route(`${fonts}/**`, (route) => route.fulfill({ contentType: 'text/css', body: '' }));
  await page.goto(`${origin}/queues/queue/mail?status=failed`);
  await page.getByText('ada is not an address').waitFor();

  const jobData = { to: 'ada@example.com' };
  const updated = await call(`/queues/api/queues/mail/${id}/update-data`, { method: 'PATCH' }, { jobData });
  assert.equal(updated.status, 200, updated.body);
  await page.getByRole('button', { name: 'Retry all' }).click();
  await page.getByRole('button', { name: 'Confirm' }).click();
  await page.getByText('ada is not an address').waitFor({ state: 'detached' });
  await page.goto(`${origin}/queues/queue/mail/${id}`);
  await page.getByText('sent to ada@example.com').waitFor();
  // On a busy machine, Chromium warns that bull-board was slow to run its own scripts.
  const isSlowness = /queues\/static\/\S+ was preloaded using link preload but not used within a few seconds/;
  assert.deepEqual(
    faults.filter((fault) => !isSlowness.test(fault)),
    [],
  );
});

test('stopping workers finish their jobs, and then close the store', async () => {
  await Promise.all(Array.from({ length: 500 }, async () => addMail()));
  await run('pm2 stop main');
  assert.deepEqual(
    (await workers()).map(({ pm2_env }) => [pm2_env.status, pm2_env.exit_code]),
    Array.from({ length: 4 }, () => ['stopped', 0]),
  );
  assert.equal(await errorLogs(), '');
  assert.equal(existsSync(join(dataDir, 'sockets')), false, 'the last host did not close its member');

  const program = `
    import { Queue, setDefaultBackendFactory } from 'bullmq';
    import { openMember } from 'quorate';
    import { quorateBackend } from 'quorate/bullmq';
    await using member = await openMember({ dataDir: process.env.DATA_DIR });
    setDefaultBackendFactory(quorateBackend({ client: member.client, timeoutMs: 240_000 }));
    const queue = new Queue('mail', { ${connection} });
    console.log(JSON.stringify(await queue.getJobCounts('active', 'failed')));
    await queue.close();`;
  await writeFile(join(project, 'count.js'), program);
  assert.deepEqual(JSON.parse(await run('node count.js')), { active: 0, failed: 0 });
});
