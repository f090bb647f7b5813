import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { RunningCommand } from '../compatibility/harness/running-command.ts';
import { noBrowser } from '../system/harness/chromium.ts';
import { succeed } from '../system/harness/command.ts';
import { installPackage } from '../system/harness/installed-package.ts';
import { SharingProcesses } from '../system/harness/sharing-process.ts';
import { ConsoleBrowser } from './harness/console-browser.ts';

test('the console of a shared store asks for the login, edits a key, and outlives the host', {
  skip: noBrowser,
}, async () => {
  await using processes = await SharingProcesses.create();
  const { command } = await installPackage(processes.directory);
  const target = ['--data-dir', processes.dataDir];
  const quorate = async (...args: string[]) =>
    succeed(process.execPath, [command, ...args, ...target, '--timeout', '4m']);
  const user = { name: 'root', password: 'secret' };
  const [host, survivor] = [await processes.open({ user }), await processes.open({ user, thread: true })];
  await survivor.call('put', 'orders/1', 'new');
  const passwordFile = `${processes.dataDir}.password`;
  await writeFile(passwordFile, user.password);
  await quorate('user', 'add', 'root', '--new-password-file', passwordFile);
  await rm(passwordFile);
  await quorate('user', 'grant-role', 'root', 'root');
  await quorate('auth', 'enable');
  await using proxy = new RunningCommand(process.execPath, [command, 'console', ...target, '--json']);
  await proxy.prints(/\}\n/);
  const endpoint = JSON.parse(proxy.output).url.replace(/^http:\/\/(.*)\/console\/$/, '$1');
  await using browser = await ConsoleBrowser.open();
  const [cluster, live, data] = await Promise.all(
    ['', '#/live?prefix=orders/', '#/data?key=orders/1'].map(async (address) => {
      const page = await browser.visit(endpoint, address);
      const form = page.getByRole('dialog', { name: 'Log in' });
      await form.getByLabel('User').fill('root');
      await form.getByLabel('Password').fill('secret');
      await form.getByRole('button', { name: 'Log in' }).click();
      await form.waitFor({ state: 'detached' });
      return page;
    }),
  );
  const hostCard = cluster.getByRole('region', { name: 'Host' });
  await hostCard.filter({ hasText: new RegExp(`Process ${host.pid}Up.* store: 2\\.`) }).waitFor();
  await browser.capture(cluster, 'shared-cluster');
  await live.getByRole('status').getByText('Live', { exact: true }).waitFor();
  const press = async (name: string) => data.getByRole('button', { name, exact: true }).click();
  await press('Edit');
  await data.getByLabel('Value', { exact: true }).fill('paid');
  await press('Review the change');
  await press('Save');
  await live.getByRole('row', { name: 'orders/1' }).getByText('paid').waitFor();
  assert.equal(await survivor.call('get', 'orders/1'), 'paid');

  await host.kill();
  await survivor.call('put', 'orders/2', 'shipped');
  await live.getByRole('row', { name: 'orders/2' }).getByText('shipped').waitFor();
  await hostCard.getByText(`Process ${survivor.pid}`, { exact: true }).waitFor();
  await proxy.stop();
});
