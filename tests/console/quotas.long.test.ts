import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Page } from 'playwright-core';
import { noBrowser } from '../system/harness/chromium.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { ConsoleBrowser } from './harness/console-browser.ts';

type Line = {
  readonly key: string;
  readonly value: string;
  readonly expiresAt?: string;
  readonly ttlSeconds?: number;
};

const expiring = { expiresAt: '2999-01-01T00:00:00.000Z', ttlSeconds: 3_600 };

async function press(page: Page, name: string): Promise<void> {
  await page.getByRole('button', { name, exact: true }).click();
}

async function chooseImport(page: Page, lines: readonly Line[]): Promise<void> {
  const buffer = Buffer.from(lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  await press(page, 'Import');
  await page
    .locator('input[type=file]')
    .setInputFiles({ name: 'keys.jsonl', mimeType: 'text/plain', buffer });
}

function linesOf(prefix: string, count: number, value: string): Line[] {
  return Array.from({ length: count }, (_, index) => ({ key: `${prefix}${index}`, value }));
}

describe('the console at the quota of a prefix', { skip: noBrowser }, () => {
  let cluster: TestCluster;
  let browser: ConsoleBrowser;
  const visit = (address: string): Promise<Page> => browser.visit(cluster.member(0).endpoint, address);
  const countOf = async (prefix: string) => (await cluster.client.rangePage({ prefix })).count;

  before(async () => {
    cluster = await TestCluster.start({ secure: false, members: 1 });
    browser = await ConsoleBrowser.open();
  });
  after(async () => {
    await using _cluster = cluster;
    await browser[Symbol.asyncDispose]();
  });

  test('a refusal gives the usage, the limits and a link, and leaves no lease', async () => {
    await cluster.client.put('grün "a"/1', 'v');
    const page = await visit('#/data?prefix=');
    await chooseImport(page, [{ key: 'grün "a"/2', value: 'v', ...expiring }]);
    await page.getByText('New: 1 key').waitFor();
    await cluster.client.quotas.set('grün "a"/', { maxKeys: 1, maxBytes: 2_048 });
    await press(page, 'Import 1 key');
    const refusal = page.getByRole('alert').filter({ hasText: 'Nothing was written' });
    await refusal.getByText('In use: 12 B of 2 KiB, 1 of 1 key.').waitFor();
    await refusal.getByText('quorate quota set').waitFor();
    const leases = await fetch(`http://${cluster.member(0).endpoint}/v3/lease/leases`, {
      method: 'POST',
      body: '{}',
    });
    assert.deepEqual(Object.keys(await leases.json()), ['header']);
    await browser.capture(page, 'quota-refusal');
    await refusal.getByRole('link', { name: 'See what fills it.' }).click();
    await page.getByRole('link', { name: 'grün "a"/1' }).waitFor();
  });

  test('an import that does not fit says so before it writes, and can go on when there is room', async () => {
    await cluster.client.quotas.set('small/', { maxKeys: 150 });
    const page = await visit('#/data?prefix=');
    await chooseImport(page, linesOf('small/', 200, 'v'));
    const notice = page.getByRole('alert').filter({ hasText: 'This does not fit' });
    await notice.getByText(/^200 new keys and .* would exceed the quota of the prefix "small\/"$/).waitFor();
    await notice.getByText('In use: 0 of 150 keys.').waitFor();
    assert(await page.getByRole('button', { name: 'Import 200 keys' }).isDisabled());
    assert.doesNotMatch(await page.getByRole('dialog').innerText(), /start it again|The same as a command/);
    await cluster.client.quotas.set('small/', { maxKeys: 200 });
    await press(page, 'Compare again');
    await press(page, 'Import 200 keys');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    assert.equal(await countOf('small/'), 200);
  });

  test('an import into a full prefix is written if its smaller values make room for its new keys', async () => {
    await cluster.client.put('full/large', 'x'.repeat(5_000));
    await cluster.client.quotas.set('full/', { maxBytes: 5_010 });
    const page = await visit('#/data?prefix=');
    await chooseImport(page, [...linesOf('full/', 200, 'v'), { key: 'full/large', value: 'x' }]);
    await page.getByText('This does not fit').waitFor();
    await page.getByLabel('Overwrite them').check();
    await press(page, 'Import 201 keys');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    assert.equal(await countOf('full/'), 201);
  });

  test('a copy names the escapes of its target, and says that it does not fit', async () => {
    await cluster.client.put('source/a', 'v');
    await cluster.client.quotas.set('DOMAIN\\tom/', { maxKeys: 0 });
    const page = await visit('#/data?prefix=source/');
    await press(page, 'Copy to…');
    await page.getByLabel('Prefix of the copies').fill('DOMAIN\\tom/');
    await page.getByText('\\t is read as a tab').waitFor();
    await press(page, 'Keep the backslashes as typed');
    await press(page, 'Compare');
    await page.getByText('In use: 0 of 0 keys.').waitFor();
    assert(await page.getByRole('button', { name: 'Copy 1 key' }).isDisabled());
    await press(page, 'Cancel');
    await press(page, 'Delete');
    await page.getByRole('dialog').getByText('A similar command').waitFor();
  });

  test('Usage tells a full prefix from a nearly full one, and says that history does not count there', async () => {
    const { client } = cluster;
    for (const key of ['t/a/1', 't/a/1', 't/b/1']) await client.put(key, 'x'.repeat(2_035));
    await client.quotas.set('t/a/', { maxBytes: 2_040 });
    await client.quotas.set('t/b/', { maxBytes: 2_048 });
    const page = await visit('#/usage?prefix=t/');
    await page.getByRole('row', { name: 't/a/ full 1 – 2 KiB 2 KiB 0 B' }).waitFor();
    await page.getByRole('row', { name: 't/b/ nearly full 1 – 2 KiB 2 KiB 8 B' }).waitFor();
    const colours: string[] = await page.evaluate(
      `[...document.querySelectorAll('.usage-quotas strong')].map((each) => getComputedStyle(each).color)`,
    );
    assert.equal(new Set(colours).size, 2);
    await page.getByText('a compaction makes no room here').waitFor();
    await page.getByText('never toward the quota of a prefix').waitFor();
    await browser.capture(page, 'usage-full');
    await press(page, 'Compact the history…');
    await page.getByRole('dialog').getByText('no room under the quota of a prefix').waitFor();
  });
});

test("an import warns of the store's quota, and a refusal there gives the usage and a link", {
  skip: noBrowser,
}, async () => {
  const flags = ['--quota-backend-bytes=1MiB', '--quota-compaction=false'];
  await using cluster = await TestCluster.start({ secure: false, members: 1, flags });
  await using browser = await ConsoleBrowser.open();
  const page = await browser.visit(cluster.member(0).endpoint, '#/data?prefix=');
  await chooseImport(page, linesOf('files/', 20, 'x'.repeat(100_000)));
  const warning = page.getByRole('alert').filter({ hasText: 'This may not fit' });
  await warning.getByText('20 new keys and 1.9 MiB more would exceed the quota of the store').waitFor();
  await press(page, 'Import 20 keys');
  const refusal = page.getByRole('alert').filter({ hasText: 'It is not complete' });
  await refusal.getByText('database space exceeded', { exact: true }).waitFor();
  await refusal.getByText(/In use: .* of 1 MiB\./).waitFor();
  await refusal.getByRole('link', { name: 'See what fills it.' }).click();
  await page.getByRole('heading', { name: 'Usage', exact: true }).waitFor();
});

test('a tenant sees the figures of its own quota, and not those of a prefix that it may not read', {
  skip: noBrowser,
}, async () => {
  await using cluster = await TestCluster.start({ secure: false, members: 1 });
  await using browser = await ConsoleBrowser.open();
  const { client } = cluster;
  await client.put('t/b/1', 'v');
  await client.quotas.set('t/', { maxKeys: 1 });
  await client.quotas.set('t/a/', { maxKeys: 1 });
  await client.roles.add('tenant');
  await client.roles.grantPermission('tenant', 'readwrite', { prefix: 't/a/' });
  for (const name of ['root', 'tenant']) {
    await client.users.add(name, { password: 'secret' });
    await client.users.grantRole(name, name);
  }
  await client.authentication.enable();
  const page = await browser.visit(cluster.member(0).endpoint, '#/data?prefix=t/a/');
  await page.getByLabel('User').fill('tenant');
  await page.getByLabel('Password').fill('secret');
  await press(page, 'Log in');
  await chooseImport(page, linesOf('t/a/', 2, 'v'));
  await page.getByText('In use: 0 of 1 key.').waitFor();
  await press(page, 'Cancel');
  await chooseImport(page, linesOf('t/a/', 1, 'v'));
  await press(page, 'Import 1 key');
  const refusal = page.getByRole('alert').filter({ hasText: 'the quota of the prefix "t/"' });
  await refusal.getByRole('link', { name: 'See what fills it.' }).waitFor();
  assert.doesNotMatch(await refusal.innerText(), /In use/);
});
