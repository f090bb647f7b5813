import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Page } from 'playwright-core';
import { pageOf } from '../../docs/.vitepress/pages.ts';
import { noBrowser } from '../system/harness/chromium.ts';
import { OpenedPage } from './opened-page.ts';

/** Lets time run until a member leads, and returns its name. */
async function waitForLeader(page: Page): Promise<string> {
  const leader = page.locator('.member.leader .name');
  await leader.waitFor();
  return (await leader.textContent()) ?? '';
}

describe('the playground in a browser', { skip: noBrowser }, () => {
  let playground: OpenedPage;
  before(async () => {
    playground = await OpenedPage.open();
  });
  after(async () => {
    await playground[Symbol.asyncDispose]();
  });

  test('leads through every lesson', async () => {
    const page = await playground.visit('');
    const lessons = page.getByLabel('Show').locator('optgroup[label="Lessons"] option');
    const titles = (await lessons.allTextContents()).map((title) => title.replace(/^\d+\. /, ''));
    assert(titles.length >= 5);
    const guide = page.getByRole('region', { name: 'Lesson' });
    for (const [position, title] of titles.entries()) {
      await guide.getByRole('heading', { name: title, exact: true }).waitFor();
      const steps = Number(/of (\d+)/.exec((await guide.textContent()) ?? '')?.[1]);
      assert(steps > 0);
      for (let step = 1; step <= steps; step += 1) {
        await guide.getByText(`step ${step} of ${steps}`).waitFor();
        await guide.locator('.next').click();
      }
      await guide.getByText('Lesson, the end').waitFor();
      if (position < titles.length - 1) {
        await guide.getByRole('button', { name: 'Next lesson' }).click();
      }
    }
    await page.close();
  });

  test('replaces a leader that was killed, and goes back to the moment before', async () => {
    const page = await playground.visit('?members=3&seed=5');
    await page.getByRole('button', { name: 'Play' }).click();
    const first = await waitForLeader(page);
    await page.getByRole('button', { name: 'Write', exact: true }).click();
    await page.getByText(`${first} tells its client that "x=1" is written`).waitFor();
    await page.getByRole('button', { name: 'Kill' }).click();
    await page.locator(`.member.leader .name:text-is("${first}")`).waitFor({ state: 'detached' });
    assert.notEqual(await waitForLeader(page), first);
    await page.getByRole('button', { name: `You kill the process ${first}` }).click();
    await page.getByRole('button', { name: 'Step back' }).click();
    assert.equal(await waitForLeader(page), first);
    await page.close();
  });

  test('tells a story of the core to its end', async () => {
    const page = await playground.visit('?story=first-election');
    const story = page.getByRole('region', { name: 'Story' });
    const last = story.getByRole('button').last();
    while ((await last.getAttribute('aria-current')) !== 'true') {
      await page.getByRole('button', { name: 'Play' }).click();
      await page.getByRole('button', { name: 'Play' }).waitFor();
    }
    assert.equal(await waitForLeader(page), 'n1');
    await page.close();
  });

  test('works by keyboard, on a narrow screen and without motion', async () => {
    const page = await playground.visit('?members=3&seed=5', {
      viewport: { width: 390, height: 844 },
      reducedMotion: 'reduce',
    });
    await page.locator('body').press('Space');
    const leader = await waitForLeader(page);
    await page.locator('body').press('Space');
    await page.getByRole('button', { name: `${leader}, leader` }).press('Enter');
    await page.getByRole('region', { name: `Member ${leader}` }).waitFor();
    const overflow = await page.evaluate('document.documentElement.scrollWidth - innerWidth');
    assert.equal(overflow, 0, 'nothing is wider than the screen');
    await page.close();
  });

  test('reaches each member by Tab, and selects it by Enter or Space', async () => {
    const page = await playground.visit('?lesson=election');
    await page.getByText('Change the members').focus();
    for (const [name, key] of [
      ['n1', 'Enter'],
      ['n2', 'Space'],
      ['n3', 'Enter'],
    ]) {
      await page.keyboard.press('Tab');
      assert.equal(await page.locator('.member:focus .name').textContent(), name);
      await page.keyboard.press(key);
      await page.getByRole('region', { name: `Member ${name}` }).waitFor();
    }
    await page.close();
  });

  test('says that a run has ended, and plays it again', async () => {
    const page = await playground.visit('?members=3&seed=5');
    // Without members that run, nothing happens any more, so one step leads to the end.
    for (const name of ['n1', 'n2', 'n3']) {
      await page.getByRole('button', { name: `${name}, follower` }).click();
      await page.getByRole('button', { name: 'Cut power', exact: true }).click();
    }
    await page.getByRole('button', { name: 'Step', exact: true }).click();
    const message = page.getByText('A run ends after 180 simulated seconds');
    await message.waitFor();
    await page.getByRole('button', { name: 'Play again' }).click();
    await message.waitFor({ state: 'detached' });
    await waitForLeader(page);
    await page.close();
  });

  test('says that it has no nilext, and links to the guide, here and on the site', async () => {
    const page = await playground.visit('');
    const link = page.getByRole('link', { name: 'nilext mode' });
    const onSite = new URL(await link.getAttribute('href'), 'http://localhost/below/playground/index.html');
    assert.equal(
      onSite.pathname,
      `/below/${pageOf('docs/guides/one-round-trip-writes.md').replace(/md$/, 'html')}`,
    );
    const [guide] = await Promise.all([page.waitForEvent('popup'), link.click()]);
    await guide.getByText('One-round-trip writes (nilext)').waitFor();
    await guide.close();
    await page.close();
  });

  test('says what is wrong with its address', async () => {
    const page = await playground.visit('?members=50');
    await page.getByRole('alert').getByText('members is a number from 3 to 7, not "50"').waitFor();
    await page.close();
  });

  test('has complained about nothing, and asked nobody else for anything', () => {
    assert.deepEqual(playground.complaints, []);
  });
});
