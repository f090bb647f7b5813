// Takes the pictures of the console for the documentation: starts a cluster, lets it work through a failover, and saves each page.
// Run it with `npm run docs:screenshots`, or with another number of seconds and another directory:
// `npm run docs:screenshots -- 600 /tmp/pictures`.
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { noBrowser } from '../system/harness/chromium.ts';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { ConsoleBrowser } from './harness/console-browser.ts';
import { DailyLife } from './harness/daily-life.ts';

/** The greatest height of a picture, in pixels. The page Cluster then ends below its first row of plots. */
const heightMax = 841;

const [seconds = '150', directory = join(import.meta.dirname, '../../docs/images')] = process.argv.slice(2);
if (noBrowser !== false) throw new Error(noBrowser);
// Turn the signal into a normal exit, because only that ends the members, too.
process.once('SIGINT', () => process.exit(130));

await using backups = await TemporaryDirectory.create();
const [folder, keyFile] = [join(backups.path, 'backups'), join(backups.path, 'backup.key')];
mkdirSync(folder);
writeFileSync(keyFile, randomBytes(32).toString('hex'), { mode: 0o600 });
const flags = [`--backup-url=${pathToFileURL(folder).href}`, `--backup-key-file=${keyFile}`];
await using cluster = await TestCluster.start({ secure: false, electionTimeoutMs: 2_000, flags });
const clients = cluster.members.map(({ endpoint }) =>
  cluster.connect({ endpoints: endpoint, timeoutMs: 2_000 }),
);
const { roles, users } = cluster.client;
for (const service of ['billing', 'checkout']) {
  await roles.add(service);
  await roles.grantPermission(service, 'read', { prefix: 'config/' });
  await roles.grantPermission(service, 'readwrite', { prefix: `jobs/${service}/` });
  await users.add(`${service}-service`, { password: service });
  await users.grantRole(`${service}-service`, service);
}
await using life = await DailyLife.begin(clients);
await using browser = await ConsoleBrowser.open();
const leader = await cluster.leader();
const [follower = leader] = await cluster.followers();
const page = await browser.visit(follower.endpoint);
console.log(`The cluster works for ${seconds} seconds.`);
const partMs = (Number(seconds) * 1_000) / 3;
await sleep(2 * partMs);
// The plots of the page Cluster show a failover.
const failover = page.getByRole('list', { name: 'Failover' });
await leader.kill();
await failover.getByText('took over within').waitFor();
await cluster.startAll();
await failover.getByText(`${leader.name} is back`).waitFor();
await sleep(partMs);
console.log(`It has had ${life.requests} requests.`);
// A reload removes the failover's steps. Their time is an upper bound from one report a second, which readers would take for a measurement.
await page.reload();
await page.getByRole('row').nth(1).waitFor();
// The pictures show an example path in place of the temporary folder.
await page.evaluate(`new MutationObserver(() => {
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  for (let text; (text = texts.nextNode()); ) {
    const shown = text.data.replaceAll(${JSON.stringify(folder)}, '/var/backups/quorate');
    if (shown !== text.data) text.data = shown;
  }
}).observe(document.body, { subtree: true, childList: true, characterData: true })`);

const links = await page.getByRole('navigation', { name: 'Pages' }).getByRole('link').all();
mkdirSync(directory, { recursive: true });
for (const link of links) {
  const name = (await link.getAttribute('href'))?.replace('#/', '') ?? '';
  await link.click();
  await page.getByRole('row').nth(1).waitFor();
  // A value says more than a list of keys.
  const key = page.getByRole('row').getByRole('link', { name: 'config/checkout' });
  if ((await key.count()) > 0) await key.click();
  await page.getByText('measuring…').waitFor({ state: 'detached' });
  await sleep(1_000);
  const path = join(directory, `console-${name}.png`);
  const { width = 0 } = page.viewportSize() ?? {};
  const height = Math.min(heightMax, await page.evaluate<number>('document.documentElement.scrollHeight'));
  await page.screenshot({ path, fullPage: true, clip: { x: 0, y: 0, width, height } });
  console.log(path);
}
