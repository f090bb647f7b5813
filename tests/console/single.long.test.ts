import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { type EmbeddedMember, openMember, type OpenMemberOptions } from 'quorate';
import { noBrowser } from '../system/harness/chromium.ts';
import { eventually } from '../system/harness/eventually.ts';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { ConsoleBrowser } from './harness/console-browser.ts';
import { S3Mock } from './harness/s3-mock.ts';

const markup = '<img src=x onerror=alert(1)>';
const longWord = 'unbroken'.repeat(12);

function region(page: Page, name: string): Locator {
  return page.getByRole('region', { name, exact: true });
}

describe('the first page of a single member', { skip: noBrowser }, () => {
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

  async function open(name: string, options: Partial<OpenMemberOptions> = {}): Promise<EmbeddedMember> {
    const dataDir = join(directory.path, name);
    return openMember({ dataDir, listenClientUrls: ['http://127.0.0.1:0'], ...options });
  }

  async function visit({ clientUrls }: EmbeddedMember, address = ''): Promise<Page> {
    return browser.visit(new URL(clientUrls[0] ?? '').host, address);
  }

  /** Also checks that nothing reaches beyond the screen of a phone. */
  async function capture(page: Page, name: string): Promise<void> {
    await browser.capture(page, name);
    await page.setViewportSize({ width: 360, height: 800 });
    const tooWide = await page.evaluate(`[...document.querySelectorAll('.health, .answers section, .notice')]
      .filter((each) => each.scrollWidth > each.clientWidth || each.getBoundingClientRect().right > innerWidth)
      .map((each) => each.innerText)`);
    assert.deepEqual(tooWide, []);
    await page.setViewportSize({ width: 1280, height: 800 });
  }

  test('names the process, a missing backup and failed jobs, as far as the user may see them', async () => {
    await using member = await open('plain');
    const { client } = member;
    const fail = (): void => {
      throw new Error(`${markup} ${longWord}`);
    };
    const [yearly, quiet] = ['0 0 1 1 *', { onError: () => undefined }];
    await using report = await client.schedule('report', yearly, fail, quiet);
    await using mail = await client.namespace('shop/').schedule('<b>mail', yearly, fail, quiet);
    const page = await visit(member);
    await region(page, 'Host').getByText(`Process ${process.pid}`).waitFor();
    await region(page, 'Health').getByText('No backup is configured.').waitFor();
    await region(page, 'Space').getByText('0 % full').waitFor();
    const jobs = region(page, 'Scheduled jobs');
    await jobs.getByText('The latest runs of 2 jobs.').waitFor();
    assert.equal(await page.getByRole('button', { name: /Remove|Add a member/ }).count(), 0);

    await client.jobs.runNow('report');
    await client.namespace('shop/').jobs.runNow('<b>mail');
    await jobs.getByText('2 of 2 failed').waitFor();
    await jobs.getByText(`shop/<b>mail: Error: ${markup}`).waitFor();
    await region(page, 'Health').getByText('The latest run of 2 scheduled jobs failed.').waitFor();
    await capture(page, 'single-warnings');
    await page.close();

    await client.roles.add('shop');
    await client.roles.grantPermission('shop', 'read', { prefix: 'shop/' });
    for (const name of ['root', 'shop', 'guest']) await client.users.add(name, { password: 'secret' });
    for (const name of ['root', 'shop']) await client.users.grantRole(name, name);
    await Promise.all([report.close(), mail.close()]);
    await client.authentication.enable();
    const limited = await visit(member);
    for (const [user, text] of [
      ['shop', /1 of 1 failed.*shop\/<b>mail.*there may be more/],
      ['guest', /Unknown.*You may not read them/],
    ] as const) {
      const form = limited.getByRole('dialog', { name: 'Log in' });
      await form.getByLabel('User').fill(user);
      await form.getByLabel('Password').fill('secret');
      await form.getByRole('button', { name: 'Log in' }).click();
      await region(limited, 'Scheduled jobs').filter({ hasText: text }).waitFor();
      await region(limited, 'Backup').getByText('Only administrators see').waitFor();
      await capture(limited, `single-${user}`);
      await limited.getByRole('button', { name: 'Log out' }).click();
    }
    await limited.close();
  });

  test('is calm while a backup in S3 works, shows its size, and warns when it fails', async () => {
    await using s3 = await S3Mock.start();
    const keys = join(directory.path, 'credentials');
    await writeFile(keys, '[default]\naws_access_key_id = KEY\naws_secret_access_key = hunter2\n', {
      mode: 0o600,
    });
    const settings = {
      'backup-s3-endpoint': s3.endpoint,
      'backup-s3-region': 'us-east-1',
      'backup-credentials-file': keys,
      'backup-upload-interval': '1s',
    };
    await using member = await open('saved', { backupUrl: `s3://backups/${longWord}`, settings });
    await member.client.put('greeting', 'hello');
    const page = await visit(member);
    await region(page, 'Backup').getByText('Up to date').waitFor();
    // The disk of the test machine may be nearly full.
    assert.doesNotMatch(await region(page, 'Health').innerText(), /backup|lost|voter/);
    await capture(page, 'single');

    await region(page, 'Backup').getByRole('link').click();
    await eventually('the page shows the size', async () => {
      const stored = [...s3.objects].filter(([key]) => /\.(snapshot|segment)$/.test(key));
      const bytes = stored.reduce((sum, [, { length }]) => sum + length, 0);
      const size = bytes < 1024 ? `${bytes} B` : `${Number((bytes / 1024).toFixed(1))} KiB`;
      assert.equal(await page.getByRole('row', { name: `Size ${size}, measured at` }).count(), 1);
    });
    await capture(page, 'backups-size');

    s3.isDenying = true;
    await member.client.put('greeting', 'again');
    await page.getByRole('alert').getByText(longWord).waitFor();
    await capture(page, 'backups-failing');
    assert.doesNotMatch(await page.content(), /hunter2/);
    await page.goBack();
    await region(page, 'Backup').getByText('Failing').waitFor();
    await region(page, 'Health').getByText(longWord).waitFor();
    await capture(page, 'single-failing');
    assert.doesNotMatch(await page.content(), /hunter2/);
    s3.isDenying = false;

    // The reports of release 0.8.0 lack these fields.
    await page.route('**/reports/cluster', async (route) => {
      const json = await (await route.fetch()).json();
      delete json.backup_size;
      delete json.members[0].state.pid;
      await route.fulfill({ json });
    });
    await region(page, 'Host').getByText('default', { exact: true }).waitFor();
    await region(page, 'Backup').getByRole('link').click();
    await page.getByRole('row', { name: 'Size not reported' }).waitFor();
    await page.unrouteAll({ behavior: 'wait' });
    await page.close();
  });

  test('lets a server with snapshots grow into a cluster', async () => {
    const flags = [`--backup-dir=${join(directory.path, 'snapshots')}`];
    await using cluster = await TestCluster.start({ secure: false, members: 1, flags });
    const page = await browser.visit(cluster.member(0).endpoint);
    await region(page, 'Backup').getByText('Snapshots only').waitFor();
    await capture(page, 'single-server');
    await page.getByRole('button', { name: 'Add a member' }).click();
    await page.getByLabel('Name').fill('second');
    await using peer = createServer((socket) => socket.destroy());
    await once(peer.listen(0, '127.0.0.1'), 'listening');
    await page.getByLabel('URL at which').fill(`http://127.0.0.1:${(peer.address() as AddressInfo).port}`);
    await page.getByRole('button', { name: 'Add', exact: true }).click();
    await page.locator('h2', { hasText: 'Members' }).waitFor();
    await page.getByRole('dialog', { name: 'second is added' }).waitFor();
    await page.close();
  });
});
