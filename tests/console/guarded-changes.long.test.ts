import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Page, Route } from 'playwright-core';
import { noBrowser } from '../system/harness/chromium.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { ConsoleBrowser } from './harness/console-browser.ts';

describe('changes on the data page, in a narrow window', { skip: noBrowser }, () => {
  let cluster: TestCluster;
  let browser: ConsoleBrowser;
  let page: Page;
  before(async () => {
    cluster = await TestCluster.start({ members: 1, secure: false });
    browser = await ConsoleBrowser.open();
  });
  after(async () => {
    await using _cluster = cluster;
    await browser[Symbol.asyncDispose]();
  });

  const visit = async (query: string) => {
    await page?.close();
    page = await browser.visit(cluster.member(0).endpoint, `#/data?${query}`);
    await page.setViewportSize({ width: 390, height: 800 });
  };
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const press = async (name: string) => button(name).click();
  const confirm = async (name: string) => page.getByRole('dialog').getByRole('button', { name }).click();
  const closed = async () => page.getByRole('dialog').waitFor({ state: 'detached' });
  const see = async (text: string | RegExp) => {
    await page.getByText(text).first().waitFor();
    const tooWide = `[document.documentElement, ...document.querySelectorAll('dialog')].some((each) => each.scrollWidth > each.clientWidth)`;
    assert.equal(await page.evaluate(tooWide), false, `too wide at ${text}`);
  };
  const type = async (text: string) => page.getByRole('textbox', { name: 'Value', exact: true }).fill(text);
  const force = async () => page.getByLabel('Go on even if').check();
  const valueOf = async (key: string) => (await cluster.client.get(key))?.text();
  const loseNextAnswer = async () =>
    page.route(
      '**/v3/kv/txn',
      async (route) => {
        await route.fetch();
        await route.abort();
      },
      { times: 1 },
    );

  test('reviews and conflicts show the lease, and a save keeps the TTL of others', async () => {
    const { client } = cluster;
    await client.put('ttl', 'same');
    await visit('key=ttl');
    await press('Edit');
    await type('mine');
    await client.put('ttl', 'same', { ttlSeconds: 3_600 });
    await press('Review the change');
    await press('Save');
    await see(/gets a lease.*of 3600 s left/);
    await see('keeps its lease');
    await browser.capture(page, 'data-lease-conflict');
    await client.put('ttl', 'again', { ttlSeconds: 3_600 });
    await force();
    await press('Save mine instead');
    await press('Edit');
    assert.equal(await valueOf('ttl'), 'mine');
    assert(Number.isFinite(await client.ttl('ttl')));
    await page.getByLabel('The key ends').selectOption('never');
    await press('Review the change');
    await see('loses its lease');
  });

  test('a save without an answer is recognized later, also after more edits', async () => {
    await visit('show=new');
    const questions: string[] = [];
    page.on('dialog', (dialog) => {
      questions.push(dialog.type());
      void dialog.dismiss();
    });
    await page.getByLabel('Key', { exact: true }).fill('lost');
    await type('one');
    await page.getByLabel('The key ends').selectOption('time');
    await Promise.all([page.waitForEvent('dialog'), page.getByText('Back to the keys').click()]);
    await press('Review the change');
    await see('gets a TTL');
    await loseNextAnswer();
    await press('Save');
    await see('It is unknown whether');
    await press('Save');
    await press('Edit');
    assert.equal((await cluster.client.get('lost'))?.version, 1);

    await type('two');
    await Promise.all([page.waitForEvent('dialog'), page.getByRole('link', { name: 'History' }).click()]);
    await press('Review the change');
    await loseNextAnswer();
    await press('Save');
    await see('It is unknown whether');
    await press('Back');
    await type('three');
    await press('Review the change');
    await press('Save');
    await button('Edit').waitFor();
    assert.equal(await valueOf('lost'), 'three');
    assert(Number.isFinite(await cluster.client.ttl('lost')));
    assert.deepEqual(questions, ['confirm', 'confirm']);
  });

  test('a forced save keeps a TTL that others have set unseen', async () => {
    const { client } = cluster;
    await client.put('plain', 'first');
    await visit('key=plain');
    await press('Edit');
    await type('mine');
    await client.put('plain', 'theirs');
    await press('Review the change');
    await press('Save');
    await force();
    await client.put('plain', 'unseen', { ttlSeconds: 3_600 });
    await press('Save mine instead');
    await button('Edit').waitFor();
    assert.equal(await valueOf('plain'), 'mine');
    assert(Number.isFinite(await client.ttl('plain')));
  });

  test('a forced save does not bring back a key with a TTL as a permanent one', async () => {
    const { client } = cluster;
    await client.put('short', 'first', { ttlSeconds: 3_600 });
    await visit('key=short');
    await press('Edit');
    await type('mine');
    await client.put('short', 'theirs', { ttlSeconds: 3_600 });
    await press('Review the change');
    await press('Save');
    await force();
    await client.delete('short');
    await press('Save mine instead');
    await see('This key has ended');
    await browser.capture(page, 'data-key-ended');
    await press('Discard my edit');
    await see('There is no such key now');
    assert.equal(await valueOf('short'), undefined);
  });

  test('a name that is taken literally keeps the escapes of its folder', async () => {
    await cluster.client.put('a\tb/c', '');
    await visit(String.raw`prefix=a\tb/&show=prefix`);
    await press('Copy to…');
    const target = page.getByLabel('Prefix of the copies');
    await target.fill(String.raw`a\tb/\new/`);
    await press('Keep the backslashes as typed');
    assert.equal(await target.inputValue(), String.raw`a\tb/\\new/`);
  });

  test('an Enter key that is held down does not confirm a dialog', async () => {
    await cluster.client.put('held', 'kept');
    await visit('key=held');
    await button('Delete').focus();
    await page.keyboard.down('Enter');
    await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).focus();
    await page.keyboard.down('Enter');
    await page.keyboard.up('Enter');
    assert(await button('Cancel').isEnabled());
    assert.equal(await valueOf('held'), 'kept');
  });

  test('Refresh counts a large folder again, and names show a space at their end', async () => {
    const { client } = cluster;
    await Promise.all(Array.from({ length: 10_001 }, async (_, n) => client.put(`big/${n}`, '')));
    await visit('prefix=big/');
    await page.setViewportSize({ width: 1280, height: 800 });
    await see('10,001 keys');
    await client.put('big/0 ', '');
    await press('Refresh');
    await see('10,002 keys');
    await page.getByRole('treeitem', { name: String.raw`0\x20`, exact: true }).click();
    await page.getByRole('heading', { name: String.raw`big/0\x20` }).waitFor();
    await button('Edit').waitFor();
  });

  test('Delete and Restore are guarded by what was shown, stay, and can go on', async () => {
    const { client } = cluster;
    await client.put('hot', 'first');
    await visit('key=hot');
    await press('Delete');
    await client.put('hot', 'unseen');
    await see('unseen');
    await confirm('Delete');
    await see('+ unseen');
    await browser.capture(page, 'data-delete-conflict');
    assert.equal(await valueOf('hot'), 'unseen');
    await client.delete('hot');
    await see('There is no such key now');
    await confirm('Delete');
    await see('It does not exist any more');
    await client.put('hot', 'back');
    await force();
    await confirm('Delete');
    await closed();
    assert.equal(await valueOf('hot'), undefined);

    await page.getByRole('link', { name: 'History', exact: true }).click();
    await page.getByRole('button', { name: 'version 1' }).last().click();
    await page.getByLabel('Value', { exact: true }).getByText('first').waitFor();
    for (let n = 0; n < 60; n += 1) await client.put('hot', `tick ${n}`);
    await see('The key has changed since');
    await press('Restore');
    await client.put('hot', 'leased', { ttlSeconds: 3_600 });
    await see('s left');
    await confirm('Restore');
    await see('+ leased');
    await client.put('hot', 'later', { ttlSeconds: 3_600 });
    await force();
    await confirm('Restore');
    await closed();
    assert.equal(await valueOf('hot'), 'first');
    assert(Number.isFinite(await client.ttl('hot')));
  });

  test('Restore says that a key may be a lock, and stops at an owner that was not shown', async () => {
    const { client } = cluster;
    const grant = async () => (await client.createLease({ ttlSeconds: 300 })).id;
    const [former, holder] = [await grant(), await grant()];
    await client.put('leader', 'a', { lease: former });
    await client.delete('leader');
    await visit('key=leader');
    await page.getByRole('link', { name: 'History', exact: true }).click();
    await page.getByRole('button', { name: 'version 1' }).click();
    await press('Restore');
    await see('This version had a granted lease. It may be a lock');
    await client.revokeLease(former);
    await see('The lease of this version has ended. It may be a lock');

    await client.put('leader', 'plain');
    await confirm('Restore');
    await force();
    await client.put('leader', 'b', { lease: holder });
    await confirm('Restore');
    await see('A granted lease holds this key now');
    await browser.capture(page, 'data-restore-held');
    assert.equal(await valueOf('leader'), 'b');
    await confirm('Restore');
    await closed();
    assert.equal(await valueOf('leader'), 'a');
  });

  test('Restore waits until it knows the leases, and does not take a TTL for a lock', async () => {
    await cluster.client.put('code', 'first', { ttlSeconds: 3_600 });
    await cluster.client.put('code', 'second', { ttlSeconds: 3_600 });
    await visit('key=code');
    await page.getByRole('link', { name: 'History', exact: true }).click();
    await page.getByRole('button', { name: 'version 1' }).click();
    await page.getByLabel('Value', { exact: true }).getByText('first').waitFor();
    await page.route('**/v3/lease/timetolive', (route) => route.abort());
    await press('Restore');
    await see('Cannot read the lease');
    const restore = page.getByRole('dialog').getByRole('button', { name: 'Restore' });
    assert(await restore.isDisabled());
    await page.unroute('**/v3/lease/timetolive');
    await restore.click({ trial: true });
    assert.equal(await page.getByText('may be a lock').count(), 0);
    await restore.click();
    await closed();
    assert.equal(await valueOf('code'), 'first');
  });

  test('a folder that is being written is counted, imported into and deleted', async () => {
    const { client } = cluster;
    const long = `f/${'b'.repeat(90)}`;
    await visit('prefix=f/&show=prefix');
    await see('0 keys');
    await client.put('f/a', 'old');
    await page.getByRole('link', { name: 'a', exact: true }).waitFor();
    assert.equal(await page.locator('.summary').textContent(), '1 key');

    await press('Import');
    const choose = async (...keys: string[]) =>
      page.locator('input[type=file]').setInputFiles({
        name: 'keys.jsonl',
        mimeType: 'text/plain',
        buffer: Buffer.from(keys.map((key) => `${JSON.stringify({ key, value: 'new' })}\n`).join('')),
      });
    await choose('wrong/a', 'wrong/b');
    await see('wrong/b');
    await choose('f/a', long);
    await see(long);
    await page.getByLabel('Overwrite them').check();
    await client.put('f/a', 'tick');
    await press('Import 2 keys');
    await see('Changed meanwhile: f/a');
    await browser.capture(page, 'data-import-conflict');
    await client.put('f/a', 'tock');
    await force();
    await press('Import 2 keys');
    await see(`Imported 2 keys: ${long}, f/a.`);
    assert.deepEqual([await valueOf('f/a'), await valueOf('wrong/a')], ['new', undefined]);

    await press('Delete');
    await page.getByRole('dialog').getByText(long).waitFor();
    await client.put('f/c', '');
    await press('Delete 2 keys');
    await see('meanwhile (f/c)');
    assert.equal(await page.locator('dialog .notice strong').textContent(), 'This has changed meanwhile');
    await button('Delete 3 keys').waitFor();
    await browser.capture(page, 'data-folder-conflict');
    await Promise.all(Array.from({ length: 30 }, async (_, n) => client.put(`f/${n}`, '')));
    await see('33 keys, of which');
    await force();
    await press('Delete 3 keys');
    await see('Deleted everything under f/.');
    assert.equal((await client.rangePage({ prefix: 'f/' })).count, 0);
  });

  test('Escape hides neither a deletion on its way nor an import that it has stopped', async () => {
    const { client } = cluster;
    const escapeDuring = async (change: RegExp, action: string) => {
      const held = Promise.withResolvers<Route>();
      await page.route('**/v3/kv/txn', async (route) =>
        change.test(route.request().postData() ?? '') ? held.resolve(route) : route.continue(),
      );
      await confirm(action);
      const route = await held.promise;
      await page.keyboard.press('Escape');
      return route;
    };
    await client.put('slow', '');
    await visit('key=slow');
    await press('Delete');
    const deletion = await escapeDuring(/request_delete/, 'Delete');
    assert.equal(await button('Cancel').isDisabled(), true);
    await deletion.abort();
    await see('It is unknown whether the change was made');

    await visit('prefix=part/&show=prefix');
    await press('Import');
    const lines = Array.from({ length: 200 }, (_, n) => JSON.stringify({ key: `part/${n}`, value: '' }));
    const file = { name: 'keys.jsonl', mimeType: 'text/plain', buffer: Buffer.from(lines.join('\n')) };
    await page.locator('input[type=file]').setInputFiles(file);
    const firstStep = await escapeDuring(/request_put/, 'Import 200 keys');
    await closed();
    await firstStep.continue();
    await see('Imported only 128 keys, because you closed the dialog.');
    assert.equal(await client.count({ prefix: 'part/' }), 128);
  });
});
