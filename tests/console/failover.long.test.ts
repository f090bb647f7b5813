import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noBrowser } from '../system/harness/chromium.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { ConsoleBrowser, healthyCluster } from './harness/console-browser.ts';

test('the console outlives the leader that has served it', { skip: noBrowser }, async () => {
  await using cluster = await TestCluster.start(healthyCluster);
  await using browser = await ConsoleBrowser.open();
  const { client } = cluster;
  await client.users.add('root', { password: 'secret' });
  await client.users.grantRole('root', 'root');
  const leader = await cluster.leader();
  await client.authentication.enable();
  const page = await browser.visit(leader.endpoint);
  const forwarded = await browser.visit(leader.endpoint.replace('127.0.0.1', 'localhost'));
  for (const tab of [page, forwarded]) {
    await tab.getByLabel('User').fill('root');
    await tab.getByLabel('Password').fill('secret');
    await tab.getByRole('button', { name: 'Log in' }).click();
    await tab.getByText(`${leader.name} leads.`).waitFor();
  }

  await leader.kill();
  await page.getByText(`This page lost ${leader.name}, and goes on through`).waitFor();
  const steps = page.getByRole('list', { name: 'Failover' });
  await steps.getByText(`${leader.name} stopped answering`).waitFor();
  await steps.getByText(/m\d took over within \d/).waitFor();
  await page.getByRole('row', { name: `${leader.name} no answer` }).waitFor();
  await browser.capture(page, 'failover');

  // Under a name that the member does not advertise, as with a port forward, the page waits for it.
  await forwarded.getByText(/Out of touch since \d\d:\d\d:\d\d/).waitFor();
  const filter = `getComputedStyle(document.querySelector('.table')).filter`;
  assert.equal(await forwarded.evaluate(filter), 'grayscale(1)');
  assert.equal(await forwarded.getByText('TypeError').count(), 0);
  await browser.capture(forwarded, 'out-of-touch');

  leader.start();
  await steps.getByText(`${leader.name} is back`).waitFor();
  await forwarded.getByText('The cluster is healthy.').waitFor();
  await forwarded.getByText('Out of touch').waitFor({ state: 'detached' });
  assert.equal(await forwarded.evaluate(filter), 'none');
});
