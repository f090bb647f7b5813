import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { shellWord } from '@quorate/text';
import type { Locator, Page } from 'playwright-core';
import { RunningCommand } from '../compatibility/harness/running-command.ts';
import { noBrowser } from '../system/harness/chromium.ts';
import { quorateArguments, succeed } from '../system/harness/command.ts';
import { SharingProcesses } from '../system/harness/sharing-process.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { ConsoleBrowser } from './harness/console-browser.ts';

const quorate = [process.execPath, ...quorateArguments].map(shellWord).join(' ');

/** Runs the text of an element in a shell whose usual endpoint is `endpoint`. */
async function paste(code: Locator, endpoint: string): Promise<string> {
  const script = `quorate() { ${quorate} "$@" --timeout 4m; }\n${await code.innerText()}`;
  return (await succeed('sh', ['-c', script], { environment: { QUORATE_ENDPOINTS: endpoint } })).stdout;
}

async function deletionOn(page: Page): Promise<Locator> {
  await page.getByRole('button', { name: 'Delete', exact: true }).click();
  return page.getByRole('dialog').locator('.command code');
}

test('a copied command reaches the store that the console shows', { skip: noBrowser }, async () => {
  await using server = await TestCluster.start({
    secure: false,
    members: 1,
    flags: ['--quota-backend-bytes=1MiB', '--quota-compaction=false'],
  });
  const { endpoint } = server.member(0);
  await using processes = await SharingProcesses.create();
  const dataDir = join(processes.directory, `it's  "$&" $HOME, <b>grün%20 日本`, 'long'.repeat(40));
  const shared = await processes.open({ dataDir });
  await shared.call('put', 'orders/1', 'shared');
  await server.client.put('orders/1', 'served');
  const args = [...quorateArguments, 'console', '--data-dir', dataDir, '--json', '--timeout', '4m'];
  await using proxy = new RunningCommand(process.execPath, args);
  await proxy.prints(/\}\n/);
  const proxied = JSON.parse(proxy.output).url.replace(/^http:\/\/(.*)\/console\/$/, '$1');
  await using browser = await ConsoleBrowser.open();

  await paste(await deletionOn(await browser.visit(proxied, '#/data?prefix=orders/')), endpoint);
  assert.equal(await shared.call('get', 'orders/1'), undefined);
  assert.equal(await server.client.count({ prefix: 'orders/' }), 1);

  const nowhere = `unix://${processes.directory}/none.sock`;
  await paste(await deletionOn(await browser.visit(endpoint, '#/data?prefix=orders/')), nowhere);
  assert.equal(await server.client.count({ prefix: 'orders/' }), 0);

  await server.client.put('--prefix', 'seen');
  const ofKey = await browser.visit(endpoint, '#/data?key=--prefix');
  const stale = await deletionOn(ofKey);
  await server.client.put('--prefix', 'unseen');
  assert.match(await paste(stale, nowhere), /a condition is false/);
  await ofKey.reload();
  await paste(await deletionOn(ofKey), nowhere);
  assert.equal(await server.client.get('--prefix'), null);

  await assert.rejects(
    async () => {
      for (let count = 0; ; count += 1) await server.client.put(`files/${count}`, 'x'.repeat(100_000));
    },
    { code: 'database-full' },
  );
  const alarm = (await browser.visit(endpoint)).getByRole('region', { name: 'Alarm NOSPACE' });
  await alarm.getByText(`("quorate del --endpoints http://${endpoint}")`).waitFor();
});
