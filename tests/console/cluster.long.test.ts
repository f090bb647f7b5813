import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { noBrowser } from '../system/harness/chromium.ts';
import { eventually } from '../system/harness/eventually.ts';
import { freePorts } from '../system/harness/free-ports.ts';
import { MemberProcess } from '../system/harness/member-process.ts';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { patientElectionTimeoutMs, TestCluster } from '../system/harness/test-cluster.ts';
import { ConsoleBrowser, healthyCluster } from './harness/console-browser.ts';
import { DailyLife } from './harness/daily-life.ts';

const health = (page: Page) => page.getByRole('region', { name: 'Health' });
const rowOf = (page: Page, name: string) => page.getByRole('row', { name: new RegExp(`^${name} `) });

describe('the page Cluster', { skip: noBrowser }, () => {
  test('tells when the leader fails, and what one more failure would mean', async () => {
    await using cluster = await TestCluster.start(healthyCluster);
    await using browser = await ConsoleBrowser.open();
    await using _life = await DailyLife.begin([cluster.connect({ timeoutMs: 1_000 })]);
    const leader = await cluster.leader();
    const [follower, last] = await cluster.followers();
    assert(follower !== undefined && last !== undefined);
    const page = await browser.visit(follower.endpoint);
    await health(page).getByText('The cluster is healthy.').waitFor();
    await rowOf(page, leader.name).getByText('leader', { exact: true }).waitFor();
    const writes = page.getByRole('img', { name: /^Writes per second.*at most [1-9]/ });
    await writes.hover();
    await page.getByText(/^Flush to disk at \d\d:\d\d:\d\d$/).waitFor(); // The plots share a cursor.
    await browser.capture(page, 'cluster');
    await leader.kill();
    await health(page).getByText(`The cluster works, but ${leader.name} does not answer.`).waitFor();
    await health(page).getByText('if one more is lost, writes stop.').waitFor();
    await rowOf(page, leader.name).getByText('no answer').waitFor();
    await page.getByText('The same as a table').click();
    await page.getByText(/: m\d leads in term \d+\./).waitFor();
    await browser.capture(page, 'cluster-degraded');
    await last.kill();
    await health(page).getByText(`The cluster cannot write, or ${follower.name} is cut off`).waitFor();
    await browser.capture(page, 'cluster-lost');
    await rowOf(page, last.name).getByRole('button', { name: 'Remove' }).click();
    await page.getByRole('dialog', { name: `${last.name} cannot be removed now` }).waitFor();
    await page.getByRole('button', { name: 'Close' }).click();
    // A member that hangs keeps its connections.
    follower.pause();
    await health(page).getByText(`${follower.name}, which serves this page, does not answer.`).waitFor();
    await browser.capture(page, 'cluster-silent');
    follower.resume();
    await health(page).getByText(`The cluster cannot write, or ${follower.name} is cut off`).waitFor();
  });

  test('shows root who is connected, and who could not connect', async () => {
    await using cluster = await TestCluster.start({ secure: false });
    await using browser = await ConsoleBrowser.open();
    const name = '<b>files';
    for (const user of ['root', name]) await cluster.client.users.add(user, { password: 'secret' });
    await cluster.client.users.grantRole('root', 'root');
    await cluster.client.authentication.enable();
    await assert.rejects(cluster.connect({ user: { name, password: 'secret' } }).put('a', 'b'), /permission/);
    await assert.rejects(cluster.connect({ user: { name, password: 'wrong' } }).get('a'));
    const visit = async (user: string): Promise<Page> => {
      const page = await browser.visit(cluster.member(0).endpoint);
      await page.getByLabel('User').fill(user);
      await page.getByLabel('Password').fill('secret');
      await page.getByRole('button', { name: 'Log in' }).click();
      await health(page).waitFor();
      return page;
    };
    const page = await visit('root');
    await page
      .getByRole('region', { name: 'Clients' })
      .getByRole('row', { name: /^<b>files .*127\.0\.0\.1/ })
      .waitFor();
    await page.getByRole('cell', { name: 'its password for the user <b>files is wrong' }).waitFor();
    await browser.capture(page, 'cluster-clients');
    const other = await visit(name);
    await other.getByRole('heading', { name: 'Members' }).waitFor();
    assert.equal(await other.getByRole('heading', { name: 'Clients' }).count(), 0);
  });

  test('removes a member, and adds another one with the command that it shows', async () => {
    await using cluster = await TestCluster.start(healthyCluster);
    await using browser = await ConsoleBrowser.open();
    const page = await browser.visit(cluster.member(0).endpoint);
    await rowOf(page, 'm3').getByRole('button', { name: 'Remove' }).click();
    const question = page.getByRole('dialog', { name: 'Remove the member m3?' });
    await question.getByText('2 voters are left, and one more failure stops writes.').waitFor();
    await browser.capture(page, 'remove');
    await question.getByRole('button', { name: 'Remove m3' }).click();
    await rowOf(page, 'm3').waitFor({ state: 'detached' });

    const [clientPort = 0, peerPort = 0] = await freePorts(2);
    const peerUrl = `http://127.0.0.1:${peerPort}`;
    await page.getByRole('button', { name: 'Add a member' }).click();
    const form = page.getByRole('dialog', { name: 'Add a member' });
    await form.getByLabel('Name').fill('m1');
    await form.getByLabel('URL at which').fill(peerUrl);
    await form.getByRole('button', { name: 'Add' }).click();
    await form.getByText('There already is a member m1.').waitFor();
    await form.getByLabel('Name').fill('m4');
    await form.getByLabel('Keep it a learner').check();
    await form.getByText('--learner').waitFor();
    await browser.capture(page, 'add');
    await form.getByRole('button', { name: 'Add' }).click();
    const start = page.getByRole('dialog', { name: 'm4 is added. Now start it' });
    const command = await start.getByText('quorate serve').textContent();
    await browser.capture(page, 'start');
    await start.getByRole('button', { name: 'Done' }).click();
    await page.getByText('has not started yet').waitFor();

    const dataDirectory = join(cluster.directory, 'm4');
    const flags = (command ?? '').split(/\s+/).filter((word) => word.startsWith('--'));
    const urls = [`--listen-client-urls=http://127.0.0.1:${clientPort}`];
    await using added = new DisposableMember({
      ...{ name: 'm4', scheme: 'http', clientPort, peerPort, dataDirectory },
      logFile: `${dataDirectory}.log`,
      args: [
        ...flags.filter((flag) => !flag.startsWith('--listen-client-urls=')),
        ...urls,
        `--data-dir=${dataDirectory}`,
        `--election-timeout=${patientElectionTimeoutMs}`,
      ],
    });
    added.start();
    await rowOf(page, 'm4').getByText('learner').waitFor();
    await eventually('m4 has caught up', async () => {
      await rowOf(page, 'm4').getByRole('button', { name: 'Promote' }).click();
      const promotion = page.getByRole('dialog', { name: 'Make m4 a voter?' });
      await promotion.getByRole('button', { name: 'Promote m4' }).click();
      const refusal = promotion.getByText('try again when it has caught up');
      await Promise.any([promotion.waitFor({ state: 'detached' }), refusal.waitFor()]);
      if (await refusal.isVisible()) {
        await promotion.getByRole('button', { name: 'Cancel' }).click();
        assert.fail('the leader refuses');
      }
    });
    await rowOf(page, 'm4').getByText('follower').waitFor();
    await health(page).getByText('The cluster is healthy.').waitFor();
  });

  test('hands over leadership from the page of a follower', async () => {
    await using cluster = await TestCluster.start({ secure: false });
    await using browser = await ConsoleBrowser.open();
    const [follower, next] = await cluster.followers();
    assert(follower !== undefined && next !== undefined);
    const page = await browser.visit(follower.endpoint);
    await rowOf(page, next.name).getByRole('button', { name: 'Make leader' }).click();
    const question = page.getByRole('dialog', { name: `Let ${next.name} lead?` });
    await question.getByText(`quorate member transfer ${next.name}`).waitFor();
    await question.getByRole('button', { name: `Make ${next.name} leader` }).click();
    await rowOf(page, next.name).getByText('leader', { exact: true }).waitFor();
    assert.equal((await cluster.leader()).name, next.name);
  });

  test('says what to do about an alarm, and does it', async () => {
    const flags = ['--quota-backend-bytes=1MiB', '--quota-compaction=false'];
    await using cluster = await TestCluster.start({ secure: false, members: 1, flags });
    await using browser = await ConsoleBrowser.open();
    const { client } = cluster;
    const fill = async (): Promise<void> => {
      for (;;) await client.put('big', 'x'.repeat(100_000));
    };
    await assert.rejects(fill(), /space/);
    const page = await browser.visit(cluster.member(0).endpoint);
    await health(page).getByText('The cluster has no space left.').waitFor();
    const alarm = page.getByRole('region', { name: 'Alarm NOSPACE' });
    await browser.capture(page, 'alarm');
    await alarm.getByRole('button', { name: 'Compact' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Compact' }).click();
    await alarm.waitFor({ state: 'detached' });
    await client.put('big', 'again');
  });

  test('warns as doctor does, and tells a user only what that user may know', async () => {
    await using directory = await TemporaryDirectory.create();
    const flags = [`--backup-url=${pathToFileURL(directory.path).href}`, '--start-empty'];
    await using cluster = await TestCluster.start({ secure: false, flags });
    await using browser = await ConsoleBrowser.open();
    const { client } = cluster;
    for (const prefix of ['mine/', 'secret/']) {
      await client.quotas.set(prefix, { maxKeys: 1 });
      await client.put(`${prefix}a`, '');
    }
    const seesAll = async (page: Page): Promise<void> => {
      await health(page)
        .getByText(/^settings \(m1, m2, m3\): .* would serve an empty store/)
        .waitFor();
      await health(page).getByText('secret/ is full: 1 of 1 key').waitFor();
      await health(page).getByText('The cluster works, but needs attention.').waitFor();
    };
    const page = await browser.visit(cluster.member(0).endpoint);
    await seesAll(page);
    await browser.capture(page, 'cluster-warnings');
    await page.close();

    await client.roles.add('app');
    await client.roles.grantPermission('app', 'read', { prefix: 'mine/' });
    for (const user of ['root', 'app']) {
      await client.users.add(user, { password: user });
      await client.users.grantRole(user, user);
    }
    await client.authentication.enable();
    const guarded = await browser.visit(cluster.member(0).endpoint);
    const logIn = async (user: string): Promise<void> => {
      const form = guarded.getByRole('dialog', { name: 'Log in' });
      await form.getByLabel('User').fill(user);
      await form.getByLabel('Password').fill(user);
      await form.getByRole('button', { name: 'Log in' }).click();
    };
    await logIn('root');
    await seesAll(guarded);
    await guarded.getByRole('button', { name: 'Log out' }).click();
    await logIn('app');
    await health(guarded).getByText('mine/ is full').waitFor();
    assert.doesNotMatch(await guarded.content(), /secret\/|start-empty/);
    await browser.capture(guarded, 'cluster-warnings-of-a-user');
  });

  test('shows every user how the cluster is, also without a majority, and offers changes only to root', async () => {
    await using cluster = await TestCluster.start(healthyCluster);
    await using browser = await ConsoleBrowser.open();
    const { client } = cluster;
    for (const user of ['root', 'guest']) await client.users.add(user, { password: user });
    await client.users.grantRole('root', 'root');
    await client.authentication.enable();
    const page = await browser.visit(cluster.member(0).endpoint);
    await page.getByLabel('User').fill('guest');
    await page.getByLabel('Password').fill('guest');
    await page.getByRole('button', { name: 'Log in' }).click();
    await health(page).getByText('The cluster is healthy.').waitFor();
    await rowOf(page, 'm3').waitFor();
    assert.equal(await page.getByRole('button', { name: /Remove|Add a member|Make leader/ }).count(), 0);

    // Without a majority, the open page goes on, and a new one can log in.
    await cluster.member(1).kill();
    await cluster.member(2).kill();
    await health(page).getByText('The cluster cannot write, or m1 is cut off').waitFor();
    const second = await browser.visit(cluster.member(0).endpoint);
    await second.getByLabel('User').fill('root');
    await second.getByLabel('Password').fill('root');
    await second.getByRole('button', { name: 'Log in' }).click();
    await health(second).getByText('The cluster cannot write, or m1 is cut off').waitFor();
    await rowOf(second, 'm3').getByText('no answer').waitFor();
    await browser.capture(second, 'cluster-lost-with-login');
  });
});

class DisposableMember extends MemberProcess implements AsyncDisposable {
  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
  }
}
