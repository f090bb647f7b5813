import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noBrowser } from '../system/harness/chromium.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { ConsoleBrowser } from './harness/console-browser.ts';

test('a full store names its largest prefixes, and the page Usage leads into them', {
  skip: noBrowser,
}, async () => {
  await using cluster = await TestCluster.start({
    secure: false,
    members: 1,
    flags: ['--quota-backend-bytes=1MiB', '--quota-compaction=false'],
  });
  await using browser = await ConsoleBrowser.open();
  const { client } = cluster;
  for (let count = 0; count < 40; count += 1) await client.put(`flag-${count}`, 'on');
  for (let count = 0; count < 20; count += 1) await client.put(`sessions/${count % 5}`, 'x'.repeat(10_000));
  const fill = async (): Promise<void> => {
    for (let count = 0; ; count += 1) await client.put(`files/images/${count}`, 'x'.repeat(100_000));
  };
  await assert.rejects(fill(), { code: 'database-full' });
  const page = await browser.visit(cluster.member(0).endpoint);
  const alarm = page.getByRole('region', { name: 'Alarm NOSPACE' });
  await alarm.getByText(/The largest prefixes: files\/ \(.*\), sessions\/ \(195.5 KiB\), flag-10 /).waitFor();
  // The member has its measurement now, so that the client does not have to wait for it.
  await assert.rejects(cluster.connect().put('more', 'x'), {
    hint: /^The largest prefixes: files\/ .* Delete keys/,
  });
  // The command would clear all alarms, and the page clears one.
  await alarm.getByRole('button', { name: 'Clear the alarm' }).click();
  assert.doesNotMatch(await page.getByRole('dialog').innerText(), /The same as a command/);
  await page.getByRole('button', { name: 'Cancel' }).click();
  await alarm.getByRole('link', { name: 'See what fills the store.' }).click();
  await page.getByRole('row', { name: /^sessions\/ 5 49 KiB 147 KiB/ }).waitFor();
  await page.getByRole('row', { name: /^12 more 12 / }).waitFor();
  await browser.capture(page, 'usage');
  await page.getByRole('link', { name: 'files/', exact: true }).click();
  await page.getByRole('link', { name: 'files/images/', exact: true }).press('Enter');
  await page.getByRole('link', { name: 'files/images/0' }).waitFor();
  await page.locator('nav[aria-label=Prefix]:focus').waitFor();
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await page.getByRole('link', { name: 'sessions/' }).waitFor();
});

test('the page Usage shows the quotas around its prefix, the fullest first', {
  skip: noBrowser,
}, async () => {
  await using cluster = await TestCluster.start({ secure: false, members: 1 });
  await using browser = await ConsoleBrowser.open();
  const { client } = cluster;
  for (const key of ['tenants/a/1', 'tenants/a/2', 'tenants/b/1', 'other/1']) await client.put(key, 'v');
  await client.quotas.set('tenants/', { maxBytes: 1_048_576 });
  await client.quotas.set('tenants/a/', { maxKeys: 2, maxBytes: 2_048 });
  await client.quotas.set('<b>old</b>', { maxKeys: 0 });
  const page = await browser.visit(cluster.member(0).endpoint, '#/usage');
  const quotas = page.getByRole('region', { name: 'Quotas' });
  await quotas.getByRole('row', { name: 'tenants/a/ full 2 2 24 B 2 KiB' }).waitFor();
  await quotas.getByRole('row', { name: '<b>old</b> closed 0 0 0 B –' }).waitFor();
  assert.deepEqual(await quotas.getByRole('link').allTextContents(), [
    'tenants/a/',
    'tenants/',
    '<b>old</b>',
  ]);
  await browser.capture(page, 'usage-quotas');
  await quotas.getByRole('link', { name: 'tenants/a/' }).click();
  await page.getByRole('link', { name: 'tenants/a/1' }).waitFor();
  await quotas.waitFor();
  assert.deepEqual(await quotas.getByRole('link').allTextContents(), ['tenants/a/', 'tenants/']);
});

test('the page Usage works in a cluster that is held at version 6', { skip: noBrowser }, async () => {
  await using cluster = await TestCluster.start({
    secure: false,
    members: 1,
    flags: ['--hold-cluster-version'],
  });
  await using browser = await ConsoleBrowser.open();
  await cluster.client.put('a/1', 'v');
  const page = await browser.visit(cluster.member(0).endpoint, '#/usage');
  await page.getByRole('link', { name: 'a/' }).waitFor();
  const listed = page.waitForResponse(/quotas\/list/);
  await page.getByRole('button', { name: 'Measure again' }).click();
  assert.equal((await (await listed).json()).code, 12);
  await page.getByRole('link', { name: 'a/' }).waitFor();
  assert.doesNotMatch(await page.locator('main').innerText(), /quotas/i);
});
