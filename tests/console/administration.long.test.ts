import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import type { Locator, Page } from 'playwright-core';
import { type EmbeddedMember, openMember } from 'quorate';
import { runCommand } from '@quorate/cli/testing';
import { noBrowser } from '../system/harness/chromium.ts';
import { ConsoleBrowser } from './harness/console-browser.ts';

const markup = '<img src=x onerror=alert(1)>';

describe('jobs, backups and users in the console', { skip: noBrowser }, () => {
  let directory = '';
  let member: EmbeddedMember;
  let browser: ConsoleBrowser;
  const listenClientUrls = ['http://127.0.0.1:0'];
  const endpointOf = ({ clientUrls }: EmbeddedMember): string => new URL(clientUrls[0] ?? '').host;

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'quorate-console-'));
    member = await openMember({ dataDir: join(directory, 'plain'), listenClientUrls });
    browser = await ConsoleBrowser.open();
  });
  after(async () => {
    await member.close();
    await rm(directory, { recursive: true });
    await browser[Symbol.asyncDispose]();
  });

  async function jobs(...words: readonly string[]): Promise<string> {
    const environment = { QUORATE_ENDPOINTS: endpointOf(member) };
    const { code, stdout, stderr } = await runCommand(['jobs', ...words, '--timeout=5m'], { environment });
    return code === 0 ? stdout : `${code} ${stderr}`;
  }

  test('a job is run from the page and by the command, and both show its error', async () => {
    const fail = (): void => {
      throw new Error(`\u001b[31m${markup}`, { cause: new Error('the disk is full') });
    };
    const job = await member.client.schedule('report', '0 0 1 1 *', fail, { onError: () => undefined });
    const page = await browser.visit(endpointOf(member), '#/live?view=jobs');
    await change(page, 'Run now');
    await page.getByRole('region', { name: 'Runs' }).locator('summary').getByText(markup).click();
    await page.getByText(/administration\.long\.test\.ts[^]*Caused by: Error: the disk is full/).waitFor();
    // A record without `errorDetails`, from a host with a long name.
    const old = {
      state: 'failed',
      attempt: 2,
      process: `${'host'.repeat(16)}:1`,
      lease: '1',
      error: 'Error: old',
    };
    const times = { startedAt: '2020-01-01T00:00:00.000Z', endedAt: '2020-01-01T00:01:30.000Z' };
    await member.client.put(`schedule/report/runs/${times.startedAt}`, JSON.stringify({ ...old, ...times }));
    await page.reload();
    await page.getByRole('button', { name: 'report' }).click();
    await page.locator('tr', { hasText: /failed, attempt 2.*Error: old/ }).waitFor();
    await browser.capture(page, 'job-history');
    assert.match(await jobs('list'), /report +0 0 1 1 \* UTC .* failed/);
    assert.match(
      await jobs('history', 'report'),
      /Error: \\x1b\[31m<img[^]*Caused by: Error: the disk is full/,
    );
    assert.equal(JSON.parse(await jobs('history', 'report', '--json')).runs.length, 2);
    assert.match(await jobs('run', 'report', '--wait=5m'), /^report (was started on|is running)/);
    await job.close();
    assert.match(await jobs('run', 'report', '--wait=1ms'), /^1 .*no process took the job report/);
    assert.match(await jobs('history', 'other'), /there is no job other/);
    await page.getByRole('button', { name: 'Run now' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Run now' }).click();
    await page.getByText('No process took the job').waitFor();
    assert.equal(await member.client.get('schedule/report/requested'), null);
    await page.close();
  });

  test('a job in a namespace is found and run from the page', async () => {
    const ran = Promise.withResolvers<void>();
    await using _job = await member.client
      .namespace('grün/')
      .schedule('report', '0 0 1 1 *', () => ran.resolve());
    const page = await browser.visit(endpointOf(member), '#/live?view=jobs');
    await page.getByRole('row', { name: 'grün/ report' }).getByRole('button', { name: 'Run now' }).click();
    await page
      .getByRole('dialog', { name: 'Run report in grün/ now?' })
      .getByRole('button', { name: 'Run now' })
      .click();
    await ran.promise;
    await page.getByRole('region', { name: 'Runs' }).getByText('succeeded').waitFor();
    await page.getByText(/quorate jobs history report --namespace .*grün/).waitFor();
    await page.close();
  });

  test('backups say how to turn them on, and then what can be restored', async () => {
    const off = await browser.visit(endpointOf(member), '#/backups');
    await off.getByText('The continuous backup is off').waitFor();
    await browser.capture(off, 'backups-off');
    await off.close();
    const backupUrl = pathToFileURL(await mkdtemp(join(directory, 'backup-'))).href;
    await using saved = await openMember({ dataDir: join(directory, 'saved'), listenClientUrls, backupUrl });
    const page = await browser.visit(endpointOf(saved), '#/backups');
    await page.getByRole('row', { name: /restored up to.*UTC, revision/ }).waitFor();
    await page.getByText(`quorate backup restore ${backupUrl}`).waitFor();
    await browser.capture(page, 'backups');
    await page.close();
  });

  test('a page reads again after the member did not answer', async () => {
    await using own = await openMember({ dataDir: join(directory, 'retried'), listenClientUrls });
    await own.client.roles.add('auditor');
    await own.client.put('logs/1', 'v');
    const page = await browser.visit(endpointOf(own), '#/backups');
    const noLeader = { status: 503, json: { code: 14, message: 'etcdserver: no leader' } };
    for (const [address, path, shown] of [
      ['users', /auth\/user\/list/, 'auditor'],
      ['usage', /browse\/usage/, 'logs/'],
    ] as const) {
      await page.route(path, (route) => route.fulfill(noLeader));
      await page.goto(page.url().replace(/#.*/, `#/${address}`));
      await page.getByRole('alert').getByText('no leader', { exact: true }).waitFor();
      await page.unroute(path);
      await page.getByRole('row', { name: shown }).waitFor();
      assert.equal(await page.getByRole('alert').count(), 0);
    }
    await page.close();
  });

  test('a grant names the escapes of its prefix, and offers the literal one', async () => {
    await member.client.roles.add('windows');
    const page = await browser.visit(endpointOf(member), '#/users');
    const role = page.getByRole('row', { name: /^windows/ });
    await role.getByRole('button', { name: 'Grant a permission' }).click();
    await page.getByLabel('Prefix or key').fill('DOMAIN\\tom/');
    await page.getByText('\\t is read as a tab').waitFor();
    await page.getByRole('button', { name: 'Keep the backslashes as typed' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Grant', exact: true }).click();
    await role.getByText('read the prefix DOMAIN\\\\tom/').waitFor();
    await page.close();
    await member.client.roles.remove('windows');
  });

  test('root manages users and roles, and a user is offered what the roles permit', async () => {
    const { client } = member;
    for (const key of ['team/plan', 'motd']) await client.put(key, 'hello');
    await client.users.add('root', { password: 'secret' });
    await client.users.grantRole('root', 'root');
    await client.roles.add('reader');
    await client.roles.grantPermission('reader', 'read', { prefix: '' });
    await client.users.add('bob', { password: 'three' });
    await client.users.grantRole('bob', 'reader');
    await client.authentication.enable();
    const page = await browser.visit(endpointOf(member), '#/users');
    await logIn(page, 'root', 'secret');
    const role = page.getByRole('region', { name: 'Roles' }).getByRole('row', { name: markup });
    const user = page.getByRole('row', { name: /^ada/ });
    await change(page, 'Add a role', { Name: markup });
    await change(role, 'Grant a permission', { 'Applies to': 'all' });
    // A dialog that opens on the old row would report the first grant as another user's change.
    await role.getByText('read all keys').waitFor();
    await change(role, 'Grant a permission', { Access: 'READWRITE', 'Prefix or key': 'team/' });
    await change(page, 'Add a user', { Name: 'ada', 'New password': 'one', 'Repeat it': 'one' });
    await change(user, 'Set password', { 'New password': 'two', 'Repeat it': 'two' });
    await change(user, 'Grant a role', { Role: markup });
    await role.getByText('read and write the prefix team/').waitFor();
    await user.getByText(markup).waitFor();
    await browser.capture(page, 'users');

    const visitor = await browser.visit(endpointOf(member), '#/data?key=team/plan');
    await visitor.getByRole('dialog', { name: 'Log in' }).waitFor();
    await visitor.locator('nav a', { hasText: 'Users' }).waitFor({ state: 'detached' });
    await logIn(visitor, 'ada', 'two');
    await visitor.getByRole('button', { name: 'Edit' }).waitFor();
    assert.deepEqual(await offered(visitor, 'data?key=motd', 'Download'), []);
    assert.deepEqual(await offered(visitor, 'data?prefix=team/', 'Export'), [
      'New key',
      'Import',
      'Copy to…',
      'Delete',
    ]);

    await visitor.getByRole('button', { name: 'Log out' }).click();
    await logIn(visitor, 'bob', 'three');
    // The link to the jobs appears when the rights are known.
    await visitor.goto(visitor.url().replace(/#.*/, '#/live?view=jobs'));
    await visitor.getByRole('link', { name: 'Jobs' }).waitFor();
    assert.deepEqual(await offered(visitor, 'live?view=jobs', 'report'), []);
    assert.deepEqual(await offered(visitor, 'data?prefix=team/', 'Export'), []);
    await visitor.close();

    await change(role.locator('.granted', { hasText: 'all keys' }), 'Revoke');
    await role.getByText('read all keys').waitFor({ state: 'detached' });
    const watcher = await browser.visit(endpointOf(member), '#/live');
    await logIn(watcher, 'ada', 'two');
    await watcher.getByText('quorate watch --prefix team/').waitFor();
    await watcher.goto(`${watcher.url()}?from=1`);
    await watcher.getByRole('button', { name: 'team/plan' }).waitFor();
    await browser.capture(watcher, 'own-changes');
    await watcher.close();
    await change(user, 'Revoke');
    await user.getByText('none').waitFor();
    for (const row of [user, role]) {
      await change(row, 'Delete');
      await row.waitFor({ state: 'detached' });
    }
  });
});

/** Opens an address, waits for a button, and lists the buttons and links there that need more than the right to read. */
async function offered(page: Page, address: string, button: string): Promise<readonly string[]> {
  await page.goto(page.url().replace(/#.*/, `#/${address}`));
  await page.getByRole('button', { name: button }).first().waitFor();
  const names = await page.locator('a, button').allTextContents();
  return names.filter((name) => /^(New key|Import|Copy to|Edit|Delete$|Run now|Users|Sessions)/.test(name));
}

/** Presses a button, fills in its dialog, and confirms it. */
async function change(
  scope: Page | Locator,
  name: string,
  fields: Record<string, string> = {},
): Promise<void> {
  await scope.getByRole('button', { name }).click();
  const dialog = scope.getByRole('dialog');
  for (const [label, value] of Object.entries(fields)) {
    const field = dialog.getByLabel(new RegExp(`^\\s*${label}`));
    if (await field.evaluate((element) => element.tagName === 'SELECT')) await field.selectOption(value);
    else await field.fill(value);
  }
  await dialog.getByRole('button').last().click();
  await dialog.waitFor({ state: 'detached' });
}

async function logIn(page: Page, user: string, password: string): Promise<void> {
  const form = page.getByRole('dialog', { name: 'Log in' });
  await form.getByLabel('User').fill(user);
  await form.getByLabel('Password').fill(password);
  await form.getByRole('button', { name: 'Log in' }).click();
}
