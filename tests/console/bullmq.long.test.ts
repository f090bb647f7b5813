import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Queue, QueueEvents, setDefaultBackendFactory, Worker } from 'bullmq';
import type { Locator, Page } from 'playwright-core';
import { type EmbeddedMember, openMember } from 'quorate';
import { quorateBackend } from 'quorate/bullmq';
import { noBrowser } from '../system/harness/chromium.ts';
import { eventually } from '../system/harness/eventually.ts';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { ConsoleBrowser } from './harness/console-browser.ts';

const markup = '<img src=x onerror=alert(1)>';
const longWord = 'unbroken'.repeat(12);
const list = '#/live?view=queues';
const unfinishedCopy = '"unfinished copy" (run copyQueues again)';

function region(page: Page, name: string): Locator {
  return page.getByRole('region', { name, exact: true });
}

/** Waits for the texts of a table's rows. Times and ages become `TIME`. */
async function expectRows(page: Page, table: string, expected: readonly string[]): Promise<void> {
  await eventually(`the table ${table} has its rows`, async () => {
    const rows = await region(page, table).locator('tbody tr').allInnerTexts();
    const time = /(\d+ (d|h|min|s) )+ago|\d+ \w+ \d{4}, [\d:]{8}/;
    assert.deepEqual(
      rows.map((text) => text.replaceAll(/\s+/g, ' ').replace(time, 'TIME').trim()),
      expected,
    );
  });
}

/** The backend ignores `connection`. It names the member's port, so that a mistake cannot reach a Redis. */
function useBackend(member: EmbeddedMember, client = member.client) {
  setDefaultBackendFactory(quorateBackend({ client }));
  return { connection: { host: '127.0.0.1', port: Number(new URL(member.clientUrls[0] ?? '').port) } };
}

async function failNext(worker: Worker, reason: string): Promise<void> {
  const job = await worker.getNextJob('secret-token');
  await job?.moveToFailed(new Error(reason), 'secret-token', false);
}

describe("BullMQ's queues in the console", { skip: noBrowser }, () => {
  let directory: TemporaryDirectory;
  let browser: ConsoleBrowser;

  before(async () => {
    directory = await TemporaryDirectory.create();
    browser = await ConsoleBrowser.open();
  });
  after(async () => {
    await directory[Symbol.asyncDispose]();
    await browser[Symbol.asyncDispose]();
  });

  async function open(name: string): Promise<EmbeddedMember> {
    return openMember({ dataDir: join(directory.path, name), listenClientUrls: ['http://127.0.0.1:0'] });
  }

  async function visit({ clientUrls }: EmbeddedMember, address = ''): Promise<Page> {
    return browser.visit(new URL(clientUrls[0] ?? '').host, address);
  }

  /** Also checks that the page itself does not scroll sideways on a phone. */
  async function capture(page: Page, name: string): Promise<void> {
    await browser.capture(page, name);
    await page.setViewportSize({ width: 375, height: 800 });
    await eventually('the page fits', async () => {
      assert.equal(await page.evaluate('document.documentElement.scrollWidth'), 375);
    });
    await page.setViewportSize({ width: 1280, height: 800 });
  }

  test('lists queues and their failures as text, without data, results or tokens', async () => {
    await using member = await open('real');
    await using stack = new AsyncDisposableStack();
    const closing = <Part extends { close(): Promise<void> }>(part: Part): Part =>
      stack.adopt(part, async () => part.close());
    const options = useBackend(member);
    const name = `${markup}/é`;
    const queue = closing(new Queue(name, options));
    const manual = { ...options, lockDuration: 3_600_000 };
    const worker = closing(new Worker(name, null, manual));
    const named = closing(new Worker(name, null, { ...manual, name: 'second' }));
    const events = closing(new QueueEvents(name, options));
    await Promise.all([worker, named, events].map(async (each) => each.waitUntilReady()));
    for (const jobId of ['a', 'b/<b>', 'c', 'd', 'e']) await queue.add('job', 'secret-data', { jobId });
    await queue.add('job', {}, { delay: 3_600_000 });
    await failNext(worker, 'The mail server refused the address');
    await failNext(worker, `${markup} ${longWord}`);
    await (await worker.getNextJob('secret-token'))?.moveToCompleted('secret-result', 'secret-token', false);
    await worker.getNextJob('secret-token');
    await closing(new Queue('mail', options)).pause();
    await closing(new Queue('mail', { ...options, prefix: 'shop' })).add('job', {}, { priority: 3 });

    const page = await visit(member);
    const card = region(page, 'Jobs of queues');
    await card.getByText('2 failed').waitFor();
    await card.getByText(`${name}: 2`).waitFor();
    await capture(page, 'bullmq-single');
    await card.getByRole('link').click();
    await expectRows(page, 'Queues', [
      `${name} 2 1 0 1 1 0 1 2 TIME`,
      'bull:mail Paused 0 0 0 0 0 0 0 0',
      'shop:mail 0 0 1 0 0 0 0 0 TIME',
    ]);
    assert.doesNotMatch(await page.content(), /secret-/);
    await capture(page, 'bullmq-list');
    await page.getByRole('link', { name }).click();
    await expectRows(page, 'Latest failures', [
      `b/<b> job TIME ${markup} ${longWord} Stack trace`,
      'a job TIME The mail server refused the address Stack trace',
    ]);
    assert.doesNotMatch(await page.content(), /secret-/);
    assert.equal(await page.locator('main img').count(), 0);
    await capture(page, 'bullmq-failures');
    await page.close();
  });

  test('looks up a job by its id, and shows its stack trace as text', async () => {
    await using member = await open('lookup');
    await using stack = new AsyncDisposableStack();
    const options = useBackend(member);
    const queue = stack.adopt(new Queue('mail', options), async (each) => each.close());
    const worker = stack.adopt(new Worker('mail', null, options), async (each) => each.close());
    // The oldest failure also comes first if several have the same time.
    for (const jobId of ['a/é%2F', ...Array.from({ length: 20 }, (_, index) => `later${index}`)]) {
      await queue.add('send', 'secret-data', { jobId });
      await failNext(worker, markup);
    }
    await queue.add('send', 'secret-data', { jobId: 'new' });
    const page = await visit(member, `${list}&queue=bull:mail`);
    const lookUp = async (id: string, row: string): Promise<void> => {
      await page.getByLabel('Id of a job').fill(id);
      await page.getByRole('button', { name: 'Show' }).click();
      await expectRows(page, 'Job', [row]);
    };
    await page.getByText('These are the latest 20.').waitFor();
    assert.equal(await region(page, 'Latest failures').getByText('a/é').count(), 0);
    await lookUp('new', 'new send waiting');
    await worker.getNextJob('secret-token');
    await expectRows(page, 'Job', ['new send active']);
    await lookUp('a', 'No job has this id.');
    await lookUp('a/é%2F', `a/é%2F send failed on TIME ${markup} Stack trace`);
    await region(page, 'Job').getByText('Stack trace').click();
    assert.match(await region(page, 'Job').innerText(), /Error: <img.*\n +at failNext /);
    assert.doesNotMatch(await page.content(), /secret-/);
    assert.equal(await page.locator('main img').count(), 0);
    await capture(page, 'bullmq-job');
    await page.getByRole('link', { name: 'All queues' }).click();
    await page.getByRole('link', { name: 'mail' }).click();
    await page.getByText('These are the latest 20.').waitFor();
    assert.equal(await page.getByLabel('Id of a job').inputValue(), '');
    await page.close();
  });

  test('says what is wrong with a queue, and still shows the others', async () => {
    await using member = await open('damaged');
    for (const [key, value] of Object.entries({
      'client/clients/1': 'null',
      'copy/meta': JSON.stringify({ layout: unfinishedCopy, fields: {} }),
      'head/queued/waiting/1/7': '',
      'head/job/7': '{"data":"secret-data',
      'later/meta': '{"layout":2}',
      'meta/meta': '{',
      'status/failed/1/7': '',
      'status/status/7': '{"failedReason":{}}',
      'status/failed/2/8': '',
      'status/job/8': '{"initial":{"finishedOn":2,"failedReason":"copied"}}',
    })) {
      await member.client.put(`bullmq/bull:${key}`, value);
    }
    const page = await visit(member, '#/live');
    await page.getByRole('link', { name: 'Queues' }).click();
    await expectRows(page, 'Queues', [
      'client A key in clients/ is damaged. 0 0 0 0 0 0 0 0',
      'copy Closed: its copy from Redis is unfinished.',
      'head The job at the head is damaged. 0 1 0 0 0 0 0 0',
      'later This release does not know its layout. Upgrade Quorate.',
      'meta The key meta is damaged.',
      'status 2 0 0 0 0 0 0 0',
    ]);
    await capture(page, 'bullmq-damaged');
    await page.getByRole('link', { name: 'status' }).click();
    await expectRows(page, 'Latest failures', ['8 TIME copied', "7 The job's status is damaged."]);
    await page.close();
  });

  test('shows nothing of queues in a store without them', async () => {
    await using member = await open('none');
    await member.client.put('bullmq/notes/1', 'a folder without a colon');
    await member.client.put('bullmq/bull:mail', 'no folder');
    const page = await visit(member, list);
    await expectRows(page, 'Queues', ['No queue has this prefix.']);
    await page.getByRole('link', { name: 'Jobs' }).click();
    await page.getByText('No process has scheduled a job.').waitFor();
    assert.doesNotMatch(await page.locator('main').innerText(), /queue/i);
    await page.getByRole('link', { name: 'Cluster' }).click();
    await region(page, 'Scheduled jobs').getByText('None', { exact: true }).waitFor();
    assert.doesNotMatch(await page.locator('main').innerText(), /queue/i);
    await page.close();
  });

  test('lets the user of a namespace choose its prefix, and shows no error before', async () => {
    await using member = await open('namespace');
    const { client } = member;
    for (const each of [client, client.namespace('app/')]) {
      const queue = new Queue(each === client ? 'hidden' : 'mail', useBackend(member, each));
      await queue.add('job', {});
      await queue.close();
    }
    await client.roles.add('app');
    await client.roles.grantPermission('app', 'read', { prefix: 'app/' });
    for (const name of ['root', 'app']) {
      await client.users.add(name, { password: 'secret' });
      await client.users.grantRole(name, name);
    }
    await client.authentication.enable();
    const page = await visit(member);
    const form = page.getByRole('dialog', { name: 'Log in' });
    await form.getByLabel('User').fill('app');
    await form.getByLabel('Password').fill('secret');
    await form.getByRole('button', { name: 'Log in' }).click();
    await region(page, 'Scheduled jobs').getByText('None found').waitFor();
    assert.doesNotMatch(await page.locator('main').innerText(), /queue|denied/i);
    await page.evaluate(`location.hash = '#/cluster?queue-prefix=app/bullmq/'`);
    await region(page, 'Jobs of queues').getByText('In 1 queue.').waitFor();
    await page.evaluate(`location.hash = '${list}'`);
    await page.getByText('You may not read all keys with this prefix.').waitFor();
    await page.getByLabel('Prefix of').fill('app/bullmq/');
    await page.getByRole('button', { name: 'Show' }).click();
    await expectRows(page, 'Queues', ['mail 0 1 0 0 0 0 0 0 TIME']);
    assert.equal(await page.getByRole('alert').count(), 0);
    await page.close();
  });

  test('stops at 200 queues and 20 failures, and says so', async () => {
    await using member = await open('many');
    const numbers = Array.from({ length: 205 }, (_, index) => 100 + index);
    const keys = numbers.flatMap((each) => [`bull:q${each}/failed/1/1`, `bull:z/failed/${each}/${each}`]);
    await Promise.all(keys.map(async (key) => member.client.put(`bullmq/${key}`, '')));
    const page = await visit(member);
    const card = region(page, 'Jobs of queues');
    await card.filter({ hasText: /200 failed.*197 more queues.*Only the first 200/ }).waitFor();
    await card.getByRole('link').click();
    await page.getByText('This page shows at most the first 200.').waitFor();
    assert.equal(await region(page, 'Queues').locator('tbody tr').count(), 200);
    await page.evaluate(`location.hash = '${list}&queue=bull:z'`);
    await page.getByText('These are the latest 20.').waitFor();
    const ids = await region(page, 'Latest failures').getByRole('rowheader').allInnerTexts();
    assert.deepEqual(ids, numbers.slice(-20).reverse().map(String));
    await page.close();
  });
});
