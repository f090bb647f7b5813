import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, beforeEach, describe, test } from 'node:test';
import type { Page } from 'playwright-core';
import { noBrowser } from '../system/harness/chromium.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { ConsoleBrowser } from './harness/console-browser.ts';

const limits = { ratePerSecond: 200, burst: 50, regions: ['eu-west-1', 'eu-central-1'] };

describe('the data page', { skip: noBrowser }, () => {
  let cluster: TestCluster;
  before(async () => {
    cluster = await TestCluster.start({ secure: false });
  });
  after(async () => cluster[Symbol.asyncDispose]());

  beforeEach(async () => {
    const { client } = cluster;
    await client.deleteRange({ prefix: '' });
    await client.put('config/checkout/banner', 'Free delivery until Sunday');
    await client.put('config/checkout/limits', JSON.stringify(limits));
    await client.put('config/database/url', 'postgres://orders.internal:5432/orders');
    await client.put(Uint8Array.of(0x73, 0x2f, 0, 0xff), Uint8Array.of(1, 2, 0xff));
    await client.put('motd', 'Maintenance on Sunday\n');
  });

  const visit = async (browser: ConsoleBrowser, address: string): Promise<Page> =>
    browser.visit(cluster.member(0).endpoint, address);
  const press = async (page: Page, name: string): Promise<void> =>
    page.getByRole('button', { name, exact: true }).click();

  test('the keyboard leads through the tree to a value', async () => {
    await using browser = await ConsoleBrowser.open();
    const page = await visit(browser, '#/data');
    const item = (name: string) => page.getByRole('treeitem', { name, exact: true });
    await item('config/').focus();
    await page.keyboard.press('ArrowRight');
    await item('checkout/').waitFor();
    await page.keyboard.press('ArrowRight');
    await page.keyboard.press('ArrowRight');
    await item('limits').waitFor();
    await page.keyboard.press('l');
    await page.keyboard.press('Enter');
    await page.getByLabel('Value', { exact: true }).getByText('"ratePerSecond": 200').waitFor();
    assert.equal(await item('limits').getAttribute('aria-selected'), 'true');
    assert.equal(
      await page.evaluate('document.activeElement.textContent'),
      'limits',
      'the focus stays there',
    );
    await browser.capture(page, 'data-key');
    await item('limits').focus(); // It was invisible on the narrow screen.
    await page.keyboard.press('Home');
    await page.keyboard.press('ArrowLeft');
    await item('checkout/').waitFor({ state: 'detached' });
    await page.keyboard.press('End');
    await page.keyboard.press('ArrowRight');
    await item('\\x00\\xff').click();
    await page.getByText('quorate get --escaped').waitFor();
    await page.getByText('01 02 ff').waitFor();
  });

  test('a change is shown before it is saved, and changes of others are not lost', async () => {
    await using browser = await ConsoleBrowser.open();
    const page = await visit(browser, '#/data?key=motd');
    await press(page, 'Edit');
    await page.getByLabel('Value', { exact: true }).fill('Mine\n');
    await cluster.client.put('motd', 'Theirs\n');
    await press(page, 'Review the change');
    await page.getByText('+ Mine').waitFor();
    await browser.capture(page, 'data-review');
    await press(page, 'Save');
    await page.getByRole('heading', { name: 'Somebody has changed this key meanwhile' }).waitFor();
    await page.getByText('+ Theirs').waitFor();
    await browser.capture(page, 'data-conflict');
    assert.equal((await cluster.client.get('motd'))?.text(), 'Theirs\n');
    await press(page, 'Save mine instead');
    await press(page, 'Edit');
    assert.equal((await cluster.client.get('motd'))?.text(), 'Mine\n');
  });

  test('a new key can end after a time', async () => {
    await using browser = await ConsoleBrowser.open();
    const page = await visit(browser, '#/data?prefix=config/&show=new');
    await page.getByLabel('Key', { exact: true }).fill('config/new');
    await page.getByLabel('Value', { exact: true }).fill('soon gone');
    await page.getByLabel('The key ends').selectOption('time');
    await page.getByLabel('Seconds').fill('3600');
    await press(page, 'Review the change');
    await page.getByText("quorate put --ttl 3600 config/new 'soon gone'").waitFor();
    await press(page, 'Save');
    await page.getByText(/of 3600 s left/).waitFor();
    assert.notEqual((await cluster.client.get('config/new'))?.lease, 0n);
  });

  test('a deleted key is found and restored', async () => {
    await cluster.client.delete('config/checkout/banner');
    await using browser = await ConsoleBrowser.open();
    const page = await visit(browser, '#/data?prefix=config/');
    await page.getByRole('link', { name: 'Deleted keys' }).click();
    await page.getByRole('link', { name: 'config/checkout/banner' }).click();
    await page
      .getByText(/Deleted at revision/)
      .first()
      .waitFor();
    await browser.capture(page, 'data-history');
    await press(page, 'Restore');
    await page.getByRole('dialog').getByRole('button', { name: 'Restore' }).click();
    await page.getByText(', now').waitFor();
    const restored = await cluster.client.get('config/checkout/banner');
    assert.equal(restored?.text(), 'Free delivery until Sunday');
  });

  test('a prefix is exported, deleted in one step, and imported again', async () => {
    const before = await cluster.client.rangePage({ prefix: 'config/' });
    await using browser = await ConsoleBrowser.open();
    const page = await visit(browser, '#/data?prefix=config/');
    await press(page, 'Export');
    const downloading = page.waitForEvent('download');
    await press(page, 'Download config.jsonl');
    const file = await (await downloading).path();
    assert.match(await readFile(file, 'utf8'), /^\{"key":"config\/checkout\/banner","value":"Free delivery/);

    await press(page, 'Delete');
    const question = page.getByRole('dialog', { name: 'Delete everything under config/?' });
    await question.getByText('config/database/url').waitFor();
    await browser.capture(page, 'data-delete');
    await cluster.client.put('config/added', 'meanwhile');
    await press(page, 'Delete 3 keys');
    await question.getByText('somebody has changed or added a key meanwhile').waitFor();
    await press(page, 'Cancel');
    await press(page, 'Delete');
    await press(page, 'Delete 4 keys');
    await question.waitFor({ state: 'detached' });
    assert.equal((await cluster.client.rangePage({ prefix: 'config/' })).count, 0);

    await press(page, 'Import');
    await page.locator('input[type=file]').setInputFiles(file);
    await page.getByText('New: 3 keys').waitFor();
    await browser.capture(page, 'data-import');
    await press(page, 'Import 3 keys');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    const restored = await cluster.client.rangePage({ prefix: 'config/' });
    const contents = [before, restored].map(({ items }) =>
      items.map((entry) => [entry.keyText(), entry.text()]),
    );
    assert.deepEqual(contents[1], contents[0]);
  });

  test('a TTL travels through export, import and copy, and so do the keys of granted leases', async () => {
    const { client } = cluster;
    await client.put('codes/once', '1234', { ttlSeconds: 3_600 });
    await client.put('codes/lock', '', { lease: (await client.createLease({ ttlSeconds: 3_600 })).id });
    await using browser = await ConsoleBrowser.open();
    const page = await visit(browser, '#/data?prefix=codes/');
    await press(page, 'Copy to…');
    await page.getByLabel('Prefix of the copies').fill('codes/copied/');
    await press(page, 'Compare');
    await page.getByText('Included: 1 key of granted leases').waitFor();
    await press(page, 'Copy 2 keys');
    await page.getByRole('dialog').waitFor({ state: 'detached' });

    await press(page, 'Export');
    await browser.capture(page, 'data-export');
    const downloading = page.waitForEvent('download');
    await press(page, 'Download codes.jsonl');
    const file = await (await downloading).path();
    await page.getByText('Included: 1 key of granted leases').waitFor();
    await page.getByRole('dialog').getByText('Close', { exact: true }).click();

    await press(page, 'Import');
    await client.deleteRange({ prefix: 'codes/' });
    await client.put('codes/once', '1234', { ttlSeconds: 86_400 });
    await page.locator('input[type=file]').setInputFiles(file);
    await page.getByText('New: 3 keys').waitFor();
    await page.getByLabel('Overwrite them').check();
    await press(page, 'Import 4 keys');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    for (const key of ['codes/once', 'codes/copied/once', 'codes/lock']) {
      const left = await client.ttl(key);
      assert(left !== null && left <= 3_600, `${key} has ${left}`);
    }
    await client.deleteRange({ prefix: 'codes/' });
  });

  test('a copy that needs several steps says so, and goes on where it stopped', async () => {
    const { client } = cluster;
    const names = Array.from({ length: 300 }, (_, number) => `jobs/${1000 + number}`);
    await Promise.all(names.map(async (name) => client.put(name, name)));
    await client.put('copy/1299', 'other');
    await using browser = await ConsoleBrowser.open();
    const page = await visit(browser, '#/data?prefix=jobs/');
    await press(page, 'Copy to…');
    await page.getByLabel('Prefix of the copies').fill('copy/');
    await press(page, 'Compare');
    await page.getByText('New: 299 keys').waitFor();
    await page.getByText('3 steps').waitFor();
    await browser.capture(page, 'data-copy');
    await client.put('copy/1298', 'meanwhile');
    await press(page, 'Copy 299 keys');
    await page.getByText('somebody has changed one of these keys').waitFor();
    await page.getByText('With these values already: 256 keys').waitFor();
    await page.getByText('With another value or expiry now: 2 keys').waitFor();
    await page.getByLabel('Overwrite them').check();
    await press(page, 'Copy 44 keys');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    const { items } = await client.rangePage({ prefix: 'copy/' });
    assert.deepEqual(
      items.map((entry) => entry.text()),
      names,
    );
  });

  test('a search finds text in names and values, and says how much it has searched', async () => {
    await using browser = await ConsoleBrowser.open();
    const page = await visit(browser, '#/data');
    await page.getByRole('searchbox').fill('sunday');
    await page.keyboard.press('Enter');
    await page.getByText('0 found. All 5 keys were searched').waitFor();
    await page.getByLabel('In keys and values').check();
    await page.getByText('2 found. All 5 keys were searched').waitFor();
    await browser.capture(page, 'data-search');
    await page.getByRole('link', { name: 'motd' }).click();
    await page.getByText('Maintenance on Sunday').waitFor();
  });

  test('who may read only one prefix begins there', async () => {
    const { client } = cluster;
    await client.users.add('root', { password: 'secret' });
    await client.users.grantRole('root', 'root');
    await client.users.add('ada', { password: 'secret' });
    await client.roles.add('checkout');
    await client.roles.grantPermission('checkout', 'readwrite', { prefix: 'config/checkout/' });
    await client.users.grantRole('ada', 'checkout');
    await client.authentication.enable();
    await using browser = await ConsoleBrowser.open();
    const page = await visit(browser, '#/data');
    const form = page.getByRole('dialog', { name: 'Log in' });
    await form.getByLabel('User').fill('ada');
    await form.getByLabel('Password').fill('secret');
    await form.getByRole('button', { name: 'Log in' }).click();
    await page.getByText('You may read a part of the keys:').waitFor();
    await browser.capture(page, 'data-part');
    await page.getByRole('treeitem', { name: 'banner' }).click();
    await page.getByText('Free delivery until Sunday').waitFor();
    await page.goto(page.url().replace(/#.*/, '#/data?key=motd'));
    await page.getByText('permission denied').waitFor();
  });
});
