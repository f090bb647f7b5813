import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { launchChromium, openTab } from '../../system/harness/chromium.ts';

const widths = { wide: 1280, narrow: 390 };

/** The names of the tables that scroll sideways or reach beyond the window. In a narrow window they may. */
export async function cutOffTables(page: Page): Promise<readonly string[]> {
  return page.evaluate(`[...document.querySelectorAll('.table')]
    .filter((each) => each.scrollWidth > each.clientWidth || each.getBoundingClientRect().right > innerWidth)
    .filter(() => innerWidth >= ${widths.wide})
    .map((each) => each.ariaLabel)`);
}

/** A browser that looks at consoles. Disposal fails if a page had an error, or asked others than members for anything. */
export class ConsoleBrowser implements AsyncDisposable {
  readonly #browser: Browser;
  readonly #faults: string[] = [];
  /** The faults that the test causes on purpose. */
  expectedFaults: RegExp | null = null;

  private constructor(browser: Browser) {
    this.#browser = browser;
  }

  static async open(): Promise<ConsoleBrowser> {
    return new ConsoleBrowser(await launchChromium());
  }

  /**
   * Opens the console of a member in a tab without any login. `endpoint` is such as `127.0.0.1:2379`, or
   * `127.0.0.1:8080/quorate` for a proxy. `address` is what follows `/console/`, such as `#/cluster`.
   */
  async visit(endpoint: string, address = ''): Promise<Page> {
    const { origin, href } = new URL(`console/${address}`, `http://${endpoint}/`);
    const viewport = { width: widths.wide, height: 800 };
    const { origins } = await (await fetch(new URL('member.json', href))).json();
    const page = await openTab(this.#browser, [origin, ...origins], this.#faults, { viewport });
    await page.goto(href);
    return page;
  }

  /**
   * Checks that no column is cut off. With QUORATE_SCREENSHOTS=DIR, saves how the page looks there: wide and narrow, light and dark.
   */
  async capture(page: Page, name: string): Promise<void> {
    assert.deepEqual(await cutOffTables(page), [], `columns are cut off in ${name}`);
    const directory = process.env['QUORATE_SCREENSHOTS'];
    if (directory === undefined) return;
    const before = page.viewportSize();
    for (const [size, width] of Object.entries(widths)) {
      await page.setViewportSize({ width, height: 800 });
      for (const colorScheme of ['light', 'dark'] as const) {
        await page.emulateMedia({ colorScheme });
        await page.screenshot({
          path: join(directory, `${name}-${size}-${colorScheme}.png`),
          fullPage: true,
        });
      }
    }
    if (before !== null) await page.setViewportSize(before);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#browser.close();
    assert.deepEqual(
      this.#faults.filter((fault) => this.expectedFaults?.test(fault) !== true),
      [],
    );
  }
}

/** The options of a cluster that the console must call healthy. On a busy machine, slow requests would be a warning. */
export const healthyCluster = { secure: false, flags: ['--slow-request-threshold=0'] };
