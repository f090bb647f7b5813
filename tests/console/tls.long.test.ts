import assert from 'node:assert/strict';
import { test } from 'node:test';
import { launchChromiumAt, noBrowser } from '../system/harness/chromium.ts';
import { MutualTls } from '../system/harness/cluster-security.ts';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { importCertificates, noCertutil } from './harness/browser-certificates.ts';

const skip = noBrowser || noCertutil;

test('with a client certificate, the console outlives the member that has served it', { skip }, async () => {
  await using cluster = await TestCluster.start({ secure: true });
  await using home = await TemporaryDirectory.create();
  assert(cluster.security instanceof MutualTls);
  await importCertificates(home.path, cluster.security.filesOf('root'));
  await using browser = await launchChromiumAt(home.path);
  const leader = await cluster.leader();
  const page = await browser.newPage();
  await page.goto(`${leader.clientUrl}/console/`);
  await page.getByLabel('User').fill('root');
  await page.getByLabel('Password').fill('secret');
  await page.getByRole('button', { name: 'Log in' }).click();
  await page.getByText(`${leader.name} leads.`).waitFor();
  const command = `quorate status --endpoints ${leader.clientUrl}`;
  await page.getByText(command, { exact: true }).waitFor();

  await leader.kill();
  await page.getByText(`This page lost ${leader.name}, and goes on through`).waitFor();
  await page.getByText(`The cluster works, but ${leader.name} does not answer.`).waitFor();
  assert.notEqual(await page.getByText('quorate status --endpoints https://').textContent(), command);
});
