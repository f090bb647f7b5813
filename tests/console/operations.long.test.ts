import assert from 'node:assert/strict';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { noBrowser } from '../system/harness/chromium.ts';
import { eventually } from '../system/harness/eventually.ts';
import { freePorts } from '../system/harness/free-ports.ts';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { ConsoleBrowser } from './harness/console-browser.ts';

const narrow = { width: 390, height: 800 };

/** Checks that neither the page nor its dialog scrolls sideways. */
async function assertFits(browser: ConsoleBrowser, page: Page, name: string): Promise<void> {
  const wide = await page.evaluate(`[document.documentElement, ...document.querySelectorAll('dialog')]
    .filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.tagName)`);
  assert.deepEqual(wide, [], name);
  await browser.capture(page, name);
}

/** Begins in the dialog that says how to start the added member m4. `takenName` is that of another member. */
async function assertStartCommandStays(
  browser: ConsoleBrowser,
  page: Page,
  takenName: string,
): Promise<void> {
  const dialog = page.getByRole('dialog');
  const command = await dialog.getByText('quorate serve').textContent();
  await dialog.getByRole('button', { name: 'Done' }).click();
  await page.getByRole('button', { name: 'Start command' }).click();
  assert.equal(await dialog.getByText('quorate serve').textContent(), command);
  await page.reload();
  await page.getByRole('button', { name: 'Start command' }).click();
  assert.equal(await dialog.getByText('quorate serve').textContent(), command);
  for (const [name, fault] of [
    [takenName, `There already is a member ${takenName}.`],
    ['m/4', 'Give a name of up to 220 letters'],
  ] as const) {
    await dialog.getByLabel('Name').fill(name);
    await dialog.getByText(fault).waitFor();
    assert.equal(await dialog.getByText('quorate serve').count(), 0);
  }
  // Another tab does not know the name, and makes none up.
  await page.evaluate('sessionStorage.clear()');
  await page.reload();
  await page.getByRole('button', { name: 'Start command' }).click();
  await dialog.getByText('The command needs a name').waitFor();
  await dialog.getByLabel('Name').fill('m4');
  await dialog.getByText('--name=m4').waitFor();
  assert.equal(await dialog.getByText('quorate serve').textContent(), command);
  await assertFits(browser, page, 'start-again');
  await dialog.getByRole('button', { name: 'Done' }).click();
}

test('Backups notices a folder that is gone, and Usage leads from a deletion to free space', {
  skip: noBrowser,
}, async () => {
  await using directory = await TemporaryDirectory.create();
  const folder = join(directory.path, 'backup');
  const flags = [`--backup-url=${pathToFileURL(folder).href}`, '--backup-upload-interval=1s'];
  await using cluster = await TestCluster.start({ secure: false, members: 1, flags });
  await using browser = await ConsoleBrowser.open();
  const { client } = cluster;
  const page = await browser.visit(cluster.member(0).endpoint, '#/backups');
  await page.setViewportSize(narrow);
  await page.getByText('It has all changes.').waitFor();
  for (let count = 0; count < 5; count += 1) await client.put(`files/${count}`, 'x'.repeat(100_000));
  await page.getByRole('row', { name: /restored up to.*revision 6$/ }).waitFor();
  await rename(folder, `${folder}-gone`);
  await page.getByText(/some moments before revision 6 can no longer be restored/).waitFor();
  await page.getByText('It has all changes.').waitFor();
  assert.equal(await page.getByRole('alert').count(), 1);
  await assertFits(browser, page, 'backups-loss');

  for (let count = 0; count < 5; count += 1) await client.delete(`files/${count}`);
  await page.goto(page.url().replace(/#.*/, '#/usage?prefix=files/'));
  await page.getByText(/^0 keys:.* \d+ KiB of history/).waitFor();
  assert.match(
    (await page.getByRole('link', { name: 'Show the keys' }).getAttribute('href')) ?? '',
    /^#\/data\?prefix=files/,
  );
  await assertFits(browser, page, 'usage-history');
  await page.getByRole('button', { name: 'Compact the history' }).click();
  await client.put('later', 'one');
  await page.getByRole('dialog').getByText('up to revision 11 are removed').waitFor();
  await assertFits(browser, page, 'usage-compact');
  await page.getByRole('dialog').getByRole('button', { name: 'Compact' }).click();
  await page.getByText(/^0 keys:.* \d+ B of history/).waitFor();
  await page.locator('nav[aria-label=Prefix]:focus').waitFor();
});

test('the dialogs of Cluster outlast their members, and a page leads on from its removed member', {
  skip: noBrowser,
}, async () => {
  await using cluster = await TestCluster.start({ secure: false });
  await using browser = await ConsoleBrowser.open();
  const leader = await cluster.leader();
  const [home, other] = await cluster.followers();
  assert(home !== undefined && other !== undefined);
  await eventually('the member knows the addresses of all members', async () => {
    const { origins } = await (await fetch(`http://${home.endpoint}/console/member.json`)).json();
    assert.equal(origins.length, 3);
  });
  const page = await browser.visit(home.endpoint);
  await page.setViewportSize(narrow);
  const dialog = page.getByRole('dialog');
  const rowOf = (name: string) => page.getByRole('row', { name: new RegExp(`^${name} `) });

  await page.getByRole('button', { name: 'Add a member' }).click();
  await dialog.getByLabel('Name').fill('m4');
  await dialog.getByLabel('URL at which').fill(`http://${leader.endpoint}`);
  await dialog.getByRole('button', { name: 'Add' }).click();
  await dialog.getByText(`The member ${leader.name} uses this port.`).waitFor();
  await assertFits(browser, page, 'add-refused');
  await dialog.getByRole('button', { name: 'Cancel' }).click();

  const [peerPort] = await freePorts(1);
  await page.getByRole('button', { name: 'Add a member' }).click();
  await dialog.getByLabel('Name').fill('m4');
  await dialog.getByLabel('URL at which').fill(`http://127.0.0.1:${peerPort}`);
  await dialog.getByRole('button', { name: 'Add' }).click();
  await assertStartCommandStays(browser, page, leader.name);

  await page.getByRole('row', { name: 'not started' }).getByRole('button', { name: 'Remove' }).click();
  const added = (await cluster.client.members()).find(({ name }) => name === '');
  await cluster.client.removeMember(added.id);
  await dialog.getByText('Since this dialog opened: It was removed').waitFor();
  assert(await dialog.getByRole('button', { name: /^Remove/ }).isDisabled());
  await dialog.getByRole('button', { name: 'Cancel' }).click();

  // The page goes on through another member, which refuses it once its own member is removed.
  browser.expectedFaults = /blocked by CORS policy/;
  await home.kill();
  await rowOf(home.name).getByText('no answer').waitFor();
  await page.getByRole('region', { name: 'Members' }).evaluate((table) => table.scrollTo(0, 0));
  const box = await rowOf(home.name).getByRole('button', { name: 'Remove' }).boundingBox();
  assert(box !== null && box.x + box.width <= narrow.width, 'the button is on the screen');
  await rowOf(home.name).getByRole('button', { name: 'Remove' }).click();
  await dialog.getByText('This page was opened at its address, and stops working.').waitFor();
  await assertFits(browser, page, 'remove-home');
  await dialog.getByRole('button', { name: `Remove ${home.name}` }).click();
  await page.getByRole('dialog', { name: `${home.name} is removed` }).waitFor();
  await page
    .getByText(/No member (answers this page, which was opened at|has the address of this page)/)
    .waitFor();
  await dialog.getByRole('link', { name: other.name }).click();
  await page.getByText('writes stop when 1 of these 2 voters is lost').waitFor();
});
