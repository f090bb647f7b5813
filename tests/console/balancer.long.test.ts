import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noBrowser } from '../system/harness/chromium.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { ConsoleBrowser, healthyCluster } from './harness/console-browser.ts';
import { PathProxy } from './harness/path-proxy.ts';

test('behind a balancer, the console goes on and blames only the member that is lost', {
  skip: noBrowser,
}, async () => {
  await using cluster = await TestCluster.start(healthyCluster);
  await using proxy = await PathProxy.open('', ...cluster.members.map(({ endpoint }) => endpoint));
  await using browser = await ConsoleBrowser.open();
  const leader = await cluster.leader();
  const follower = cluster.members.find((member) => member !== leader);
  assert(follower !== undefined);
  const page = await browser.visit(proxy.endpoint);
  await page.getByText('The cluster is healthy.').waitFor();

  await follower.kill();
  await page.getByText(`The cluster works, but ${follower.name} does not answer.`).waitFor();
  await page.getByText(`${leader.name} leads.`).waitFor();

  await Promise.all(
    cluster.members.filter(({ isRunning }) => isRunning).map(async (member) => member.kill()),
  );
  await page.getByText('No report arrives through the address of this page.').waitFor();
  await page.getByText(`${proxy.endpoint} does not answer`).waitFor();
});
