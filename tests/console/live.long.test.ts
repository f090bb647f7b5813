import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Lock, QuorateClient } from '@quorate/client';
import type { Page } from 'playwright-core';
import { noBrowser } from '../system/harness/chromium.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { ConsoleBrowser } from './harness/console-browser.ts';
import { PathProxy } from './harness/path-proxy.ts';

/** The texts of the rows of a table, without its heading. */
async function rowsOf(page: Page, table: string): Promise<readonly string[]> {
  const rows = await page.getByRole('region', { name: table }).getByRole('row').allInnerTexts();
  return rows.slice(1).map((text) => text.replaceAll(/\s+/g, ' ').trim());
}

async function waitForStatus(page: Page, status: string): Promise<void> {
  await page.getByRole('status').getByText(status, { exact: true }).waitFor();
}

async function logIn(page: Page, user: string, password: string): Promise<void> {
  const form = page.getByRole('dialog', { name: 'Log in' });
  await form.getByLabel('User').fill(user);
  await form.getByLabel('Password').fill(password);
  await form.getByRole('button', { name: 'Log in' }).click();
  await form.waitFor({ state: 'detached' });
}

describe('the live page', { skip: noBrowser }, () => {
  let cluster: TestCluster;
  let client: QuorateClient;
  before(async () => {
    cluster = await TestCluster.start({ secure: false });
    ({ client } = cluster);
  });
  after(async () => cluster[Symbol.asyncDispose]());

  test('shows changes as they happen, and misses none when its member restarts', async () => {
    await using browser = await ConsoleBrowser.open();
    const [serving] = await cluster.followers();
    assert(serving !== undefined);
    // Under a name that the member does not advertise, the page turns to no other one.
    const page = await browser.visit(
      serving.endpoint.replace('127.0.0.1', 'localhost'),
      '#/live?prefix=orders/',
    );
    await waitForStatus(page, 'Live');
    await client.put('orders/1041/state', 'packed');
    await client.put('invoices/77', 'not an order');
    await page.getByRole('row', { name: 'orders/1041/state' }).getByText('packed').waitFor();
    await serving.kill();
    await waitForStatus(page, 'Connection lost');
    await client.put('orders/1042/state', 'paid');
    serving.start();
    await page.getByText('so no change is missing').waitFor();
    await page.getByRole('row', { name: 'orders/1042/state' }).getByText('paid').waitFor();
    assert.equal((await rowsOf(page, 'Changes')).length, 2);
    await browser.capture(page, 'live-changes');
  });

  test('tells why a key was deleted, and shows what it was before', async () => {
    await using browser = await ConsoleBrowser.open();
    const page = await browser.visit(cluster.member(0).endpoint, '#/live?prefix=users/');
    await waitForStatus(page, 'Live');
    const lease = await client.createLease({ ttlSeconds: 3_600 });
    await client.put('users/ada', 'online', { lease: lease.id });
    await client.put('users/bob', 'away');
    await client.delete('users/bob');
    await client.revokeLease(lease.id);
    await page.getByRole('row', { name: 'users/ada lease ended' }).waitFor();
    await page.getByRole('row', { name: 'users/bob deleted' }).getByRole('button').click();
    const details = page.getByRole('dialog', { name: 'users/bob' });
    await details.getByText('away').waitFor();
    await details.getByText(/quorate get --rev \d+ users\/bob/).waitFor();
  });

  test('counts thousands of changes, shows the latest, and explains a compacted revision', async () => {
    await using browser = await ConsoleBrowser.open();
    const page = await browser.visit(cluster.member(0).endpoint, '#/live?prefix=many/');
    await waitForStatus(page, 'Live');
    const changes = 5_000;
    await Promise.all(Array.from({ length: changes }, (_, index) => client.put(`many/${index}`, 'x')));
    await page.getByText('5,000 changes, the latest 250 are shown').waitFor();
    await page.getByRole('button', { name: 'Pause' }).click();
    const { revision } = await client.put('many/last', 'x');
    await page.getByRole('button', { name: 'Continue' }).click();
    await page.getByText('5,001 changes').waitFor();
    await client.compact(revision);
    await cluster.catchUp();
    await page.getByLabel('From revision').fill('2');
    await page.getByRole('button', { name: 'Watch' }).click();
    await page.getByRole('link', { name: `Watch from revision ${revision}` }).click();
    await page.getByRole('row', { name: 'many/last' }).waitFor();
  });

  test('shows who waits for a lock, and passes it on when its owner is released', async () => {
    await using browser = await ConsoleBrowser.open();
    const join = async (holder: string): Promise<Lock> =>
      client.lock('reports/nightly', { holder, ttlSeconds: 3_600 });
    const page = await browser.visit(cluster.member(0).endpoint, '#/live?view=locks');
    const locks: Promise<Lock>[] = [join('process 1 on web-a')];
    await page.getByRole('row', { name: 'process 1 on web-a' }).waitFor();
    for (const holder of ['process 2 on web-b', 'process 3 on web-c']) {
      locks.push(join(holder));
      await page.getByRole('row', { name: holder }).waitFor();
    }
    const placesOf = async (): Promise<readonly string[]> =>
      (await rowsOf(page, 'Locks')).map((row) => row.replace(/ \d+ \d+ \w+.*$/, ''));
    assert.deepEqual(await placesOf(), [
      'reports/nightly owner process 1 on web-a',
      'reports/nightly 1st in line process 2 on web-b',
      'reports/nightly 2nd in line process 3 on web-c',
    ]);
    await page.getByRole('button', { name: 'Release' }).click();
    const question = page.getByRole('dialog', { name: 'Release reports/nightly?' });
    await question.getByText('The next owner is process 2 on web-b.').waitFor();
    await question.getByText('1 key will be deleted:').waitFor();
    await browser.capture(page, 'live-release');
    await question.getByRole('button', { name: 'Release' }).click();
    await page.getByRole('row', { name: 'owner process 2 on web-b' }).waitFor();
    assert.deepEqual(await placesOf(), [
      'reports/nightly owner process 2 on web-b',
      'reports/nightly 1st in line process 3 on web-c',
    ]);
    for (const lock of locks) await (await lock).release();
  });

  test('lists jobs, sessions and leases, and says what the end of a lease deletes', async () => {
    await using browser = await ConsoleBrowser.open();
    await using _job = await client.schedule('yearly-report', '0 0 1 1 *', () => undefined);
    const lease = await client.createLease({ ttlSeconds: 3_600 });
    for (const key of ["mail's/a", 'mail/b']) await client.put(key, 'up', { lease: lease.id });
    const page = await browser.visit(cluster.member(0).endpoint, '#/live?view=jobs');
    await page.getByRole('row', { name: 'yearly-report 0 0 1 1 * UTC' }).getByText('none yet').waitFor();
    await page.getByRole('link', { name: 'Sessions' }).click();
    await page.getByRole('row', { name: 'just now' }).first().waitFor();
    await page.getByRole('link', { name: 'Leases' }).click();
    const id = lease.id.toString(16);
    const row = page.getByRole('row', { name: id });
    await row.getByText('and 1 more').waitFor();
    await row.getByRole('button', { name: 'Revoke' }).click();
    const question = page.getByRole('dialog', { name: `Revoke the lease ${id}?` });
    await question.getByText('2 keys will be deleted:').waitFor();
    await question.getByText("mail's/a").waitFor();
    await question.getByText(`quorate lease revoke ${id}`).waitFor();
    await question.getByRole('button', { name: 'Revoke' }).click();
    await row.waitFor({ state: 'detached' });
    assert.equal(await client.get('mail/b'), null);
  });

  test('shows a user what the roles permit, and goes on after the login has ended', async () => {
    await client.put('team/plan', 'v1');
    await client.users.add('root', { password: 'secret' });
    await client.users.grantRole('root', 'root');
    await client.roles.add('team');
    await client.roles.grantPermission('team', 'read', { prefix: 'team/' });
    await client.users.add('ada', { password: 'first' });
    await client.users.grantRole('ada', 'team');
    await client.authentication.enable();
    await using root = cluster.connect({ user: { name: 'root', password: 'secret' } });
    // Behind a proxy, as operators serve it.
    await using proxy = await PathProxy.open('/quorate', cluster.member(0).endpoint);
    await using browser = await ConsoleBrowser.open();
    const page = await browser.visit(`${proxy.endpoint}/quorate`, '#/live');
    await logIn(page, 'ada', 'first');
    await waitForStatus(page, 'Live');
    assert.equal(await page.getByLabel('Keys that begin with').inputValue(), 'team/');
    await page.getByLabel('Keys that begin with').fill('other/');
    await page.getByRole('button', { name: 'Watch' }).click();
    await page.getByRole('alert').getByText('permission denied').waitFor();
    // An empty field means all keys, not the default prefix.
    await page.getByLabel('Keys that begin with').fill('');
    await page.getByRole('button', { name: 'Watch' }).click();
    await page.getByText('quorate watch --all').waitFor();
    assert.equal(await page.getByRole('link', { name: 'Sessions' }).count(), 0);
    await page.getByRole('link', { name: 'Locks' }).click();
    await page.getByText('No client holds a lock').waitFor();
    await page.getByText('You may not read all keys, so there may be more').waitFor();
    await page.getByRole('link', { name: 'Changes' }).click();
    await page.getByLabel('Keys that begin with').fill('team/');
    await page.getByRole('button', { name: 'Watch' }).click();
    await waitForStatus(page, 'Live');
    await root.put('team/plan', 'v2');
    await page.getByRole('row', { name: 'team/plan' }).getByText('v2').waitFor();
    await root.users.changePassword('ada', 'second');
    await root.put('team/plan', 'v3');
    await logIn(page, 'ada', 'second');
    await page.getByRole('row', { name: 'team/plan' }).getByText('v3').waitFor();
    assert.equal((await rowsOf(page, 'Changes')).length, 2);
  });
});
