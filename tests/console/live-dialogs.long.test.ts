import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { type EmbeddedMember, openMember } from 'quorate';
import { noBrowser } from '../system/harness/chromium.ts';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { ConsoleBrowser } from './harness/console-browser.ts';

const hour = { ttlSeconds: 3_600 };
const oldRun = JSON.stringify({ state: 'succeeded', startedAt: new Date(0), endedAt: new Date(0) });
const phone = { width: 390, height: 800 };

function button(scope: Page | Locator, name: string): Locator {
  return scope.getByRole('button', { name, exact: true });
}

async function assertOnScreen(element: Locator): Promise<void> {
  const box = await element.boundingBox();
  assert(box !== null && box.x >= 0 && box.x + box.width <= phone.width, JSON.stringify(box));
}

describe("the console's search, and the filter and dialogs of Live", { skip: noBrowser }, () => {
  let directory: TemporaryDirectory;
  let browser: ConsoleBrowser;
  let member: EmbeddedMember;
  before(async () => {
    directory = await TemporaryDirectory.create();
    browser = await ConsoleBrowser.open();
    member = await openMember({
      dataDir: join(directory.path, 'data'),
      listenClientUrls: ['http://127.0.0.1:0'],
    });
  });
  after(async () => {
    await member.close();
    await directory[Symbol.asyncDispose]();
    await browser[Symbol.asyncDispose]();
  });

  async function visit(address: string): Promise<Page> {
    return browser.visit(new URL(member.clientUrls[0] ?? '').host, address);
  }

  test('a repeated search and Refresh find new keys', async () => {
    await member.client.put('Übung\n1', '');
    await using page = await visit('#/data');
    await page.getByRole('searchbox').fill('übung\\n');
    await button(page, 'Search').click();
    await page.getByText('1 found. All').waitFor();
    await member.client.put('Übung\n2', '');
    await button(page, 'Search').click();
    await page.getByText('2 found. All').waitFor();
    await member.client.put('Übung\n3', '');
    await button(page, 'Refresh').click();
    await page.getByText('3 found. All').waitFor();
  });

  test('Live reads escapes, and shows again what its filter has hidden', async () => {
    await using page = await visit('#/live?prefix=w%5Cx00');
    await page.getByRole('status').getByText('Live', { exact: true }).waitFor();
    await page.getByLabel('Only keys that contain').fill('\\x00É');
    for (const key of ['w\0other', 'w\0é']) await member.client.put(key, '');
    await page.getByText('2 changes, 1 hidden by the filter').waitFor();
    await page.getByText('A similar command, without the filter of keys').waitFor();
    await page.getByLabel('Only keys that contain').fill('');
    await button(page, 'w\\x00other').waitFor();
  });

  test('the links and forms of one view keep the state of the others', async () => {
    await member.client.put('shop/bullmq/bull:orders/failed/1/1', '');
    await using page = await visit('#/live?prefix=kept/&queue-prefix=shop/bullmq/');
    const link = (name: string) => page.getByRole('link', { name, exact: true });
    await page.getByRole('status').getByText('Live', { exact: true }).waitFor();
    const { revision } = await member.client.put('kept/1', '');
    await button(page, 'kept/1').waitFor();
    await link('Queues').click();
    await button(page, 'Show').click();
    for (const name of ['orders', 'All queues', 'orders']) await link(name).click();
    await page.getByRole('heading', { name: 'Latest failures' }).waitFor();
    await link('Changes').click();
    assert.equal(await page.getByLabel('Keys that begin with').inputValue(), 'kept/');
    await button(page, 'kept/1').waitFor();
    await member.client.compact(revision);
    await page.getByLabel('From revision').fill('1');
    await button(page, 'Watch').click();
    await link(`Watch from revision ${revision}`).click();
    await button(page, 'kept/1').waitFor();
    await link('Queues').click();
    await page.getByRole('heading', { name: 'Latest failures' }).waitFor();
  });

  test('a watch from a future revision waits, until other keys bring the store there', async () => {
    const { revision } = await member.client.put('elsewhere', '');
    await using page = await visit(`#/live?prefix=future/&from=${revision + 3}`);
    const status = page.getByRole('status');
    for (const current of [revision, revision + 1]) {
      const text = `Waiting for revision ${revision + 3}; the current one is ${current}`;
      await status.getByText(text, { exact: true }).waitFor();
      await member.client.put('elsewhere', '');
    }
    await status.getByText('Live', { exact: true }).waitFor();
    await member.client.put('future/1', '');
    await button(page, 'future/1').waitFor();
  });

  test('Release and Remove take only the place that the user saw', async () => {
    const lock = async (holder: string) => member.client.lock('nightly  report ', { holder, ...hour });
    const first = await lock('first');
    const second = lock('second');
    await using page = await visit('#/live?view=locks');
    await page.setViewportSize(phone);
    await button(page, 'Remove').waitFor();
    await assertOnScreen(button(page, 'Release'));
    await browser.capture(page, 'live-locks');
    const dialog = page.getByRole('dialog');
    await button(page, 'Remove').click();
    await dialog.getByText('1 key will be deleted').waitFor();
    await dialog.getByText('A similar command, without the check for changes').waitFor();
    await first.release();
    await dialog.getByText('second has become the owner').waitFor();
    assert(await button(dialog, 'Remove').isDisabled());
    await button(dialog, 'Continue').click();
    await dialog.getByRole('heading', { name: 'Release nightly\\x20\\x20report\\x20?' }).waitFor();
    await (await second).release();
    const third = await lock('third');
    await dialog.getByText('second has left its place in the meantime. third is the owner now.').waitFor();
    assert(await button(dialog, 'Release').isDisabled());
    await third.release();
  });

  test('Revoke deletes no unseen key, also between two polls, and lets the user go on', async () => {
    const { id } = await member.client.createLease(hour);
    await member.client.put('seen', '', { lease: id });
    await using page = await visit('#/live?view=leases');
    const dialog = page.getByRole('dialog');
    await button(page.getByRole('row', { name: id.toString(16) }), 'Revoke').click();
    await dialog.getByText('1 key will be deleted').waitFor();
    await dialog.getByText('A similar command, without the check for changes').waitFor();
    // No poll sees the key before the click.
    const held = Promise.withResolvers<void>();
    await page.route('**/lease/timetolive', async (route) => {
      await held.promise;
      await route.continue();
    });
    await button(dialog, 'Revoke').click();
    await member.client.put('unseen', '', { lease: id });
    held.resolve();
    await dialog.getByText('Nothing was revoked').waitFor();
    await dialog.getByText('1 more key, such as unseen').waitFor();
    assert.notEqual(await member.client.get('unseen'), null);
    await button(dialog, 'Continue').click();
    await dialog.getByText('2 keys will be deleted').waitFor();
    await member.client.put('later', '', { lease: id });
    await button(dialog, 'Revoke').click();
    await dialog.waitFor({ state: 'detached' });
    assert.equal(await member.client.get('seen'), null);
  });

  test('changes and leases show a space at the end of a key', async () => {
    const { id } = await member.client.createLease(hour);
    const { revision } = await member.client.put('app/text ', '', { lease: id });
    await using page = await visit(`#/live?prefix=app/&from=${revision}`);
    await button(page, 'app/text\\x20').waitFor();
    await page.getByRole('link', { name: 'Leases' }).click();
    await button(page.getByRole('row', { name: 'app/text\\x20' }), 'Revoke').click();
    await page.getByRole('dialog').getByText('app/text\\x20').waitFor();
  });

  test('the details of a lease stay after its end', async () => {
    const { id } = await member.client.createLease(hour);
    await using page = await visit('#/live?view=leases');
    await button(page, id.toString(16)).click();
    await member.client.revokeLease(id);
    await page.getByRole('dialog').getByText('It has ended.').waitFor();
  });

  test('Run now fits a phone, leaves a notice that stays true, and outlives its job', async () => {
    const ended = Promise.withResolvers<void>();
    const job = await member.client.schedule('report ', '0 0 1 1 *', async () => ended.promise);
    await using page = await visit('#/live?view=jobs');
    await page.setViewportSize(phone);
    await button(page, 'report\\x20').waitFor();
    const run = button(page.getByRole('region', { name: 'Jobs' }), 'Run now');
    await assertOnScreen(run);
    const dialog = page.getByRole('dialog');
    for (const news of [/was started at \d/, /was requested at \d.*the run that was in progress/]) {
      await run.click();
      await button(dialog, 'Run now').click();
      await page.getByText(news).waitFor();
    }
    await browser.capture(page, 'live-jobs');
    ended.resolve();
    await run.click();
    await dialog.getByText("quorate jobs run 'report ' --namespace ''").waitFor();
    await job.close();
    await member.client.delete('schedule/report /job');
    await dialog.getByText('The job is no longer in the list.').waitFor();
    await button(dialog, 'Run now').click();
    await dialog.getByText('The job was deleted.').waitFor();
  });

  // A quota of 64 keys has a reserve of 4. One of 12 has none, so old runs of another job must make room.
  for (const [maxKeys, otherRuns, datesLeft] of [
    [64, 4, [4, 3, 2, 1]],
    [12, 6, [6, 5]],
  ] as const) {
    test(`Run now starts a job in a prefix that is full at ${maxKeys} keys, as the client does`, async () => {
      const prefix = `full${maxKeys}/`;
      const client = member.client.namespace(prefix);
      await using _job = await client.schedule('clean', '0 0 1 1 *', () => undefined);
      await (await client.schedule('other', '0 0 1 1 *', () => undefined)).close();
      for (let run = 1; run <= otherRuns; run += 1)
        await client.put(`schedule/other/runs/2020-01-0${run}T00:00:00.000Z`, oldRun);
      for (let keys = 2 + otherRuns; keys < maxKeys; keys += 1) await client.put(`filler/${keys}`, '');
      await member.client.quotas.set(prefix, { maxKeys });
      await assert.rejects(client.put('more', ''), { code: 'quota-exceeded' });
      await using page = await visit('#/live?view=jobs');
      await button(page.getByRole('row', { name: `${prefix} clean` }), 'Run now').click();
      await button(page.getByRole('dialog'), 'Run now').click();
      await page.getByText(`clean in ${prefix} was started`).waitFor();
      const left = (await client.jobs.runs('other')).map(({ dueAt }) => dueAt.getUTCDate());
      assert.deepEqual(left, datesLeft);
    });
  }

  test('a failed BullMQ job shows its name and its whole reason, or what is known without one', async () => {
    const statuses = [
      { failedReason: `${'long '.repeat(200)}the end` },
      { failedReason: '', stacktrace: ['AggregateError\n    at connect'] },
      {},
    ];
    for (const [id, status] of statuses.entries()) {
      const queue = member.client.namespace('bullmq/bull:mail/');
      await queue.put(`job/${id}`, JSON.stringify({ name: ` send${id}` }));
      await queue.put(`status/${id}`, JSON.stringify({ finishedOn: 1, ...status }));
      await queue.put(`failed/${id}/${id}`, '');
    }
    await using page = await visit('#/live?view=queues&queue=bull:mail');
    const row = (id: number) => page.getByRole('row', { name: `\\x20send${id}` });
    await row(2).getByText('The error has no message.', { exact: true }).waitFor();
    await row(1).getByText('The error has no message.').waitFor();
    await row(1).getByText('Stack trace').click();
    await row(1).getByText('AggregateError').waitFor();
    await row(0).getByText('The whole reason').click();
    assert.match(await row(0).innerText(), /(long ){200}the end/);
    await browser.capture(page, 'live-failures');
  });
});
