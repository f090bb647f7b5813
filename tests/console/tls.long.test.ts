import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { launchChromiumAt, noBrowser } from '../system/harness/chromium.ts';
import { MutualTls } from '../system/harness/cluster-security.ts';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';

const skip = noBrowser || (spawnSync('certutil').error !== undefined && 'there is no certutil on PATH');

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

type Files = ReturnType<MutualTls['filesOf']>;

/** Playwright's own option for client certificates uses a proxy, which sends one even where the browser would not. */
async function importCertificates(home: string, { ca, cert, key }: Files): Promise<void> {
  const [store, profile, bundle] = [
    join(home, '.pki/nssdb'),
    join(home, 'profile/Default'),
    join(home, 'root.p12'),
  ];
  for (const directory of [store, profile]) await mkdir(directory, { recursive: true });
  execFileSync('openssl', [
    'pkcs12',
    '-export',
    '-in',
    cert,
    '-inkey',
    key,
    '-out',
    bundle,
    '-passout',
    'pass:',
  ]);
  execFileSync('certutil', ['-d', store, '-N', '--empty-password']);
  execFileSync('certutil', ['-d', store, '-A', '-n', 'ca', '-t', 'C,,', '-i', ca]);
  execFileSync('pk12util', ['-d', store, '-i', bundle, '-W', '']);
  const exceptions = { auto_select_certificate: { 'https://127.0.0.1:*,*': { setting: { filters: [{}] } } } };
  await writeFile(
    join(profile, 'Preferences'),
    JSON.stringify({ profile: { content_settings: { exceptions } } }),
  );
}
