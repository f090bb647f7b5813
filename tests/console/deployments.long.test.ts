/** One user logs in, edits beside a colleague, and logs out, on each way by which people reach the console. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { openMember, type QuorateClient } from 'quorate';
import { RunningCommand } from '../compatibility/harness/running-command.ts';
import { startBalancer } from '../system/harness/balancer.ts';
import { launchChromiumAt, noBrowser } from '../system/harness/chromium.ts';
import { MutualTls } from '../system/harness/cluster-security.ts';
import { missingCommand, quorateArguments } from '../system/harness/command.ts';
import { eventually } from '../system/harness/eventually.ts';
import { freePorts } from '../system/harness/free-ports.ts';
import { Guide } from '../system/harness/guide.ts';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { importCertificates, noCertutil } from './harness/browser-certificates.ts';

const user = { name: 'root', password: 'secret' };

test('with TLS and a client certificate', { skip: noBrowser || noCertutil }, async () => {
  await using cluster = await TestCluster.start({ secure: true, members: 1 });
  await using home = await TemporaryDirectory.create();
  assert(cluster.security instanceof MutualTls);
  await importCertificates(home.path, cluster.security.filesOf('root'));
  await useConsole(home.path, `${cluster.member(0).clientUrl}/console/`, cluster.client);
});

test("behind the manual's nginx", {
  skip: noBrowser || noCertutil || missingCommand('nginx', 'nginx'),
}, async () => {
  await using home = await TemporaryDirectory.create();
  const listenClientUrls = ['http://127.0.0.1:0'];
  await using member = await openMember({ dataDir: join(home.path, 'data'), listenClientUrls, user });
  await turnOnLogins(member.client);
  const [port = 0] = await freePorts(1);
  const tls = await MutualTls.create(join(home.path, 'certificates'));
  await tls.flagsFor('proxy', `https://127.0.0.1:${port}`);
  await importCertificates(home.path, tls.filesOf('root'));
  const { cert, key } = tls.filesOf('proxy');
  const ports = { 2379: Number(new URL(member.clientUrls[0] ?? '').port) };
  const location = new Guide('docs/operating/console.md', home.path, ports).block('proxy_pass');
  const server = `server { listen 127.0.0.1:${port} ssl; ssl_certificate ${cert}; ssl_certificate_key ${key}; ${location} }`;
  await using _nginx = await startBalancer('nginx', server, join(home.path, 'nginx'));
  await eventually('nginx listens', async () => fetch(`http://127.0.0.1:${port}/`));
  await useConsole(home.path, `https://127.0.0.1:${port}/quorate/console/`, member.client);
});

test('through quorate console --data-dir', { skip: noBrowser }, async () => {
  await using home = await TemporaryDirectory.create();
  const dataDir = join(home.path, 'data');
  await using member = await openMember({ dataDir, shared: true, user });
  await turnOnLogins(member.client);
  const args = [...quorateArguments, 'console', '--data-dir', dataDir, '--json', '--timeout', '4m'];
  await using proxy = new RunningCommand(process.execPath, args);
  await proxy.prints(/\}\n/);
  await useConsole(home.path, JSON.parse(proxy.output).url, member.client);
});

async function turnOnLogins(client: QuorateClient): Promise<void> {
  await client.users.add(user.name, { password: user.password });
  await client.users.grantRole(user.name, 'root');
  await client.authentication.enable();
}

async function useConsole(home: string, url: string, client: QuorateClient): Promise<void> {
  await using browser = await launchChromiumAt(home);
  const page = await browser.newPage();
  await page.goto(`${url}#/data?show=new`);
  await page.getByLabel('User').fill(user.name);
  await page.getByLabel('Password').fill(user.password);
  await press(page, 'Log in');
  await createBesideColleague(page, client);
  await editEndedKey(page, client);
  await logOutBesideDuplicate(page);
}

async function createBesideColleague(page: Page, client: QuorateClient): Promise<void> {
  const name = String.raw`DOMAIN\tom`;
  await page.getByLabel('Key', { exact: true }).fill(name);
  await page.getByLabel('Value', { exact: true }).fill('mine');
  await page.getByLabel('The key ends').selectOption('time');
  await press(page, 'Review the change');
  await page.getByText('A similar command, without the check for changes').waitFor();
  await page.getByText(String.raw`\t is read as a tab`).waitFor();
  await press(page, 'Keep the backslashes as typed');
  await client.put(name, 'theirs');
  await press(page, 'Save');

  // The second click of a double click lands on the button that the first has brought.
  await button(page, 'Save mine instead').hover();
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
  assert(await button(page, 'Take theirs').isEnabled());
  assert.equal((await client.get(name))?.text(), 'theirs');
  assert.deepEqual(await client.leases(), []);
  await press(page, 'Save mine instead');
  await button(page, 'Edit').waitFor();
  assert.equal((await client.get(name))?.text(), 'mine');
}

async function editEndedKey(page: Page, client: QuorateClient): Promise<void> {
  const name = String.raw`DOMAIN\tom`;
  await press(page, 'Edit');
  await page.getByLabel('Value', { exact: true }).fill('again');
  await press(page, 'Review the change');
  await client.delete(name);
  await press(page, 'Save');
  await page.getByText('This key has ended').waitFor();
  await press(page, 'Go on editing');
  await press(page, 'Review the change');
  await page.locator('select:invalid').selectOption('time');
  await press(page, 'Review the change');
  await press(page, 'Save');
  await button(page, 'Edit').waitFor();
  assert.equal((await client.get(name))?.text(), 'again');
  assert(Number.isFinite(await client.ttl(name)));
}

async function logOutBesideDuplicate(page: Page): Promise<void> {
  // A window that a page opens gets a copy of its storage, as a duplicated tab does.
  const [duplicate] = await Promise.all([
    page.waitForEvent('popup'),
    page.evaluate('void open(location.href)'),
  ]);
  await button(duplicate, 'Edit').waitFor();
  await press(page, 'Log out');
  await duplicate.getByRole('dialog', { name: 'Log in to Quorate' }).waitFor();
  assert.equal(await duplicate.locator('main').count(), 0);
  assert.equal(await duplicate.evaluate('location.hash'), '#/data');
  assert.equal(await duplicate.evaluate('sessionStorage.length + localStorage.length'), 0);
}

function button(page: Page, name: string) {
  return page.getByRole('button', { name, exact: true });
}

async function press(page: Page, name: string): Promise<void> {
  await button(page, name).click();
}
