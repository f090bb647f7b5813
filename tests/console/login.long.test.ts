import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { Page } from 'playwright-core';
import { type EmbeddedMember, openMember, QuorateClient } from 'quorate';
import { noBrowser } from '../system/harness/chromium.ts';
import { ConsoleBrowser } from './harness/console-browser.ts';

describe('logins, users and roles in the console', { skip: noBrowser }, () => {
  let directory = '';
  let member: EmbeddedMember;
  let root: QuorateClient;
  let browser: ConsoleBrowser;
  const host = () => new URL(member.clientUrls[0] ?? '').host;

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'quorate-console-'));
    member = await openMember({ dataDir: directory, listenClientUrls: ['http://127.0.0.1:0'] });
    const { client } = member;
    for (const name of ['team', 'other']) {
      await client.put(`${name}/plan`, `the plan of ${name}`);
      await client.roles.add(name);
      await client.roles.grantPermission(name, 'read', { prefix: `${name}/` });
    }
    for (const name of ['root', 'admin', 'ada', 'x', 'x '])
      await client.users.add(name, { password: 'secret' });
    for (const name of ['root', 'admin']) await client.users.grantRole(name, 'root');
    await client.users.grantRole('ada', 'team');
    await client.authentication.enable();
    root = new QuorateClient({ endpoints: [host()], user: { name: 'root', password: 'secret' } });
    browser = await ConsoleBrowser.open();
  });
  after(async () => {
    await browser[Symbol.asyncDispose]();
    await root.close();
    await member.close();
    await rm(directory, { recursive: true });
  });

  async function visit(address: string, user: string): Promise<Page> {
    const page = await browser.visit(host(), address);
    await logIn(page, user);
    return page;
  }

  test('a logout leaves nothing but the login, which Escape does not close', async () => {
    const page = await visit('#/data?key=other/plan', 'root');
    await page.getByText('the plan of other').waitFor();
    await button(page, 'Log out').click();
    for (let count = 0; count < 3; count += 1) await page.keyboard.press('Escape');
    assert.equal(new URL(page.url()).hash, '#/data');
    await page.evaluate(`location.hash = '#/data?key=other/plan'`);
    await logIn(page, 'ada');
    await page.getByText('permission denied').first().waitFor();
    assert.doesNotMatch(await page.content(), /the plan of other|Download|Users and roles/);

    const watch = page.waitForResponse(/v3\/watch/);
    await page.evaluate(`location.hash = '#/live?prefix=team/'`);
    await watch;
    const ended = page.waitForEvent('requestfailed', (request) => request.url().endsWith('v3/watch'));
    await button(page, 'Log out').click();
    await ended;
    for (const address of ['usage', 'users']) {
      await page.evaluate(`location.hash = '#/${address}'`);
      await logIn(page, 'root');
      await page.locator('main .table').first().waitFor();
      await button(page, 'Log out').click();
      await page.getByRole('dialog', { name: 'Log in' }).waitFor();
      assert.equal(await page.locator('main').count(), 0);
    }
    await page.close();
  });

  test('neither Back nor an expired login gives a user the address of the user before', async () => {
    const page = await visit('#/data?key=other/plan', 'root');
    const hash = async () => page.evaluate('location.hash');
    await page.getByRole('link', { name: 'Backups' }).click();
    await page.getByRole('heading', { name: 'Backups', exact: true }).waitFor();
    await button(page, 'Log out').click();
    await logIn(page, 'ada');
    await page.goBack();
    await page.getByRole('treeitem', { name: 'plan' }).waitFor();
    assert.equal(await hash(), '#/data');

    await page.evaluate(`location.hash = '#/data?key=team/plan'`);
    await page.getByRole('heading', { name: 'team/plan' }).waitFor();
    const json = { code: 16, message: 'etcdserver: invalid auth token' };
    for (const [user, expected] of [
      ['ada', '#/data?key=team/plan'],
      ['admin', '#/data'],
    ] as const) {
      await page.route('**/v3/kv/*', async (route) => route.fulfill({ status: 401, json }), { times: 1 });
      await page.getByText('The login of ada has ended').waitFor();
      await page.reload();
      await logIn(page, user);
      assert.equal(await hash(), expected);
    }
    await page.close();
  });

  test('after a logout and a reload, Back shows no key in the address', async () => {
    const page = await visit('#/data?key=other/plan', 'root');
    await page.getByRole('link', { name: 'Backups' }).click();
    await page.getByRole('heading', { name: 'Backups', exact: true }).waitFor();
    await button(page, 'Log out').click();
    await page.reload();
    await page.getByRole('dialog', { name: 'Log in to Quorate' }).waitFor();
    await page.evaluate(
      `new Promise((resolve) => { addEventListener('hashchange', resolve); history.back(); })`,
    );
    assert.equal(await page.evaluate('location.hash'), '#/data');
    await page.close();
  });

  test('a page that Back revives after a logout in another tab has no key in its address', async () => {
    const page = await visit('#/data?key=other/plan', 'root');
    // Playwright turns the browser's cache of pages off. These are the events of a page that comes from there.
    const revive = `localStorage.clear();
      dispatchEvent(new PageTransitionEvent('pageshow', { persisted: true }));
      dispatchEvent(new StorageEvent('storage'));`;
    await Promise.all([page.waitForEvent('load'), page.evaluate(revive)]);
    await page.getByRole('dialog', { name: 'Log in' }).waitFor();
    assert.equal(await page.evaluate('location.hash'), '#/data');
    await page.close();
  });

  test('a user with two prefixes searches both from the top, and gets the form when deleted', async () => {
    await root.users.add('alice', { password: 'secret' });
    for (const role of ['team', 'other']) await root.users.grantRole('alice', role);
    await root.put('hidden/plan', '');
    const page = await visit('#/data?find=plan', 'alice');
    await page.getByText('2 found. All 2 keys that you may read were searched').waitFor();
    assert.deepEqual(await page.locator('.hits a').allTextContents(), ['other/plan', 'team/plan']);
    await root.users.remove('alice');
    await page.getByText('The login of alice has ended').waitFor();
    assert.equal(await page.getByText('Logged in as').count(), 0);
    await page.close();
  });

  test('an open form goes when logins are turned off, and the edit below it stays', async () => {
    const [visitor, page] = [await browser.visit(host()), await visit('#/data?key=team/plan', 'admin')];
    await button(page, 'Edit').click();
    await page.getByLabel('Value', { exact: true }).fill('unsaved');
    await root.users.changePassword('admin', 'secret');
    const forms = [visitor, page].map((each) => each.getByRole('dialog', { name: 'Log in' }));
    for (const form of forms) await form.waitFor();
    await root.authentication.disable();
    for (const form of forms) await form.waitFor({ state: 'detached' });
    await visitor.getByRole('link', { name: 'Users and roles' }).waitFor();
    assert.equal(await page.getByLabel('Value', { exact: true }).inputValue(), 'unsaved');
    assert.equal(await page.getByText('Logged in as').count(), 0);
    await root.authentication.enable();
    for (const form of forms) await form.waitFor();
    for (const each of [visitor, page]) await each.close();
  });

  test('a change that meets an expired token is sent only for the same user', async () => {
    const page = await visit('#/users', 'admin');
    const expireAtGrant = async (role: string): Promise<void> => {
      const json = { code: 16, message: 'etcdserver: invalid auth token' };
      await page.route('**/auth/user/grant', async (route) => route.fulfill({ status: 401, json }), {
        times: 1,
      });
      await button(row(page, 'x'), 'Grant a role').click();
      await page.getByRole('dialog').getByRole('combobox').selectOption(role);
      await button(page, 'Grant').click();
      await page.getByText('The login of admin has ended').waitFor();
      for (let count = 0; count < 3; count += 1) await page.keyboard.press('Escape');
    };
    await expireAtGrant('root');
    await logIn(page, 'root');
    await row(page, 'x').getByText('none').waitFor();
    await button(page, 'Log out').click();
    await logIn(page, 'admin');
    await expireAtGrant('other');
    await logIn(page, 'admin');
    await row(page, 'x').locator('.granted', { hasText: 'other' }).waitFor();
    assert.deepEqual(await row(page, 'x').locator('.granted bdi').allTextContents(), ['other']);
    await page.close();
  });

  test('a grant adds to a role, dialogs tell what has changed, and an open tree follows', async () => {
    const ada = await visit('#/data', 'ada');
    await ada.getByRole('treeitem', { name: 'plan' }).waitFor();
    const [page, second] = [await visit('#/users', 'root'), await visit('#/users', 'admin')];
    await page.setViewportSize({ width: 390, height: 800 });
    await button(row(page, 'team'), 'Grant a permission').click();
    await page.getByLabel(/^\s*Access/).selectOption('WRITE');
    await page.getByLabel(/^\s*Prefix or key/).fill('team/');
    await button(page, 'Grant').click();
    await row(page, 'team').getByText('read and write the prefix team/').waitFor();
    assert.equal(await page.evaluate('document.activeElement.textContent'), 'Grant a permission');
    const rightEdges = `[...document.querySelectorAll('main .button')].map((each) => each.getBoundingClientRect().right)`;
    assert.ok(Math.max(...(await page.evaluate<number[]>(rightEdges))) <= 390);
    await browser.capture(page, 'users-with-exact-names');

    await button(row(page, 'other'), 'Delete').click();
    await button(row(second, 'ada'), 'Grant a role').click();
    await second.getByRole('dialog').getByRole('combobox').selectOption('other');
    await button(second, 'Grant').click();
    await ada.getByRole('treeitem', { name: 'other/' }).waitFor();
    await button(page.getByRole('dialog'), 'Delete').click();
    await page.getByText(/Its users: ada.*Press "Delete" again/).waitFor();
    await button(page.getByRole('dialog'), 'Delete').click();
    await row(page, 'other').waitFor({ state: 'detached' });
    await page.locator('main:focus').waitFor();
    await ada.getByRole('treeitem', { name: 'other/' }).waitFor({ state: 'detached' });

    await button(row(page, String.raw`x\x20`), 'Delete').click();
    await button(row(second, String.raw`x\x20`), 'Delete').click();
    await button(second.getByRole('dialog'), 'Delete').click();
    await row(second, String.raw`x\x20`).waitFor({ state: 'detached' });
    await button(page.getByRole('dialog'), 'Delete').click();
    await page.getByText(String.raw`The user x\x20 no longer exists.`).waitFor();
  });
});

function button(scope: Pick<Page, 'getByRole'>, name: string) {
  return scope.getByRole('button', { name, exact: true });
}

function row(page: Page, name: string) {
  return page.getByRole('row').filter({ has: page.getByRole('rowheader', { name, exact: true }) });
}

async function logIn(page: Page, user: string): Promise<void> {
  const form = page.getByRole('dialog', { name: 'Log in' });
  await form.getByLabel('User').fill(user);
  await form.getByLabel('Password').fill('secret');
  await button(form, 'Log in').click();
  await form.waitFor({ state: 'detached' });
}
