import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { type TestContext, test } from 'node:test';
import { launchChromium, noBrowser, openTab } from './harness/chromium.ts';
import { runCommand } from './harness/command.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

/** A page that other files of the site can link to. */
type Page = { readonly html: string; readonly ids: ReadonlySet<string> };

/** Words that users bring from other systems or from a problem, and the section that each must find first. */
const firstHits = {
  mutex: 'guides/locks.html#locks-and-fencing-tokens',
  'disk full': 'operating/space.html#the-disk-is-full',
  'job ran twice': 'guides/bullmq.html#stalled-jobs',
  redlock: 'guides/replace-redis.html#redis-commands',
  hset: 'guides/replace-redis.html#sets-and-hashes',
  'session store': 'guides/recipes.html#fastify-sessions',
  'optimistic locking': 'guides/values.html#write-only-if-nothing-has-changed',
  'high availability': 'getting-started/concepts.html#members-and-majorities',
  'out of memory': 'operating/troubleshooting.html#out-of-memory',
  'encryption at rest': 'operating/security.html#encrypt-data-at-rest',
  'deleted by mistake': 'operating/undo.html#undo-a-mistake',
  sharding: 'operating/sizing.html#when-one-cluster-is-not-enough',
};

/** Other sections score almost as well for these words, so the right one need only be among the first three. */
const earlyHits = {
  'job stuck': 'operating/stuck-jobs.html#when-a-job-is-stuck',
  'rate limit': 'guides/recipes.html#fastify-rate-limit',
  'pub/sub': 'guides/recipes.html#publish-and-subscribe',
  cron: 'guides/jobs.html#jobs-that-run-once-in-a-cluster',
  'add node': 'operating/members.html#add-a-member',
  ssl: 'operating/security.html#secure-a-cluster',
  rbac: 'operating/authentication.html#permissions',
  downgrade: 'operating/upgrades.html#roll-back',
};

test('the documentation is a site whose links lead somewhere, and which needs no other host', async (context) => {
  await using directory = await TemporaryDirectory.create();
  const build = ['run', 'docs:build', '--', `--outDir=${directory.path}`, '--base=/below/'];
  const { code, stdout, stderr } = await runCommand('npm', build);
  assert.equal(code, 0, stdout + stderr);

  const entries = await readdir(directory.path, { recursive: true, withFileTypes: true });
  const files = entries
    .filter((entry) => entry.isFile())
    .map((entry) => posix.join(entry.parentPath, entry.name).slice(directory.path.length + 1));
  const pages = new Map<string, Page>();
  for (const file of files.filter((name) => name.endsWith('.html'))) {
    const html = await readFile(join(directory.path, file), 'utf8');
    pages.set(file, { html, ids: new Set(attributes(html, 'id')) });
  }
  assert.ok(pages.size > 40, `only ${pages.size} pages`);

  const broken: string[] = [];
  for (const [file, { html }] of pages) {
    for (const link of attributes(html, 'href')) {
      if (/^(https?|mailto|data):/.test(link)) continue;
      const url = new URL(link, `http://localhost/below/${file}`);
      const target = decodeURI(url.pathname)
        .slice('/below/'.length)
        .replace(/(^|\/)$/, '$1index.html');
      const anchor = decodeURIComponent(url.hash.slice(1));
      const isThere =
        files.includes(target) && (anchor === '' || pages.get(target)?.ids.has(anchor) !== false);
      if (!isThere) broken.push(`${file}: ${link}`);
    }
    const loaded = html.match(/<(?:script|img|link|iframe)[^>]+(?:src|href)="https?:[^>]+>/g) ?? [];
    broken.push(...loaded.map((tag) => `${file} asks another host: ${tag}`));
  }
  assert.deepEqual(broken, []);

  await context.test('the right page is among the top 3 hits', { skip: noBrowser }, async () => {
    const expected = {
      delete: '/below/api/quorate/classes/QuorateClient.html#delete',
      curl: '/below/guides/any-language.html#curl',
      retry: '/below/getting-started/concepts.html#retry',
      compaction: '/below/getting-started/concepts.html#history-and-compaction',
      TTL: '/below/getting-started/concepts.html#ttl-and-leases',
      'point-in-time': '/below/operating/restore.html#point-in-time-restore',
      'disaster recovery': '/below/operating/restore.html#restore-and-disaster-recovery',
      'load balancer': '/below/operating/load-balancer.html#behind-a-load-balancer',
      metrics: '/below/reference/metrics.html#metrics',
      pagination: '/below/guides/pagination.html#pagination-page-through-a-list',
      tenant: '/below/guides/namespaces.html#several-services-or-tenants-in-one-cluster',
      opentelemetry: '/below/guides/tracing.html#opentelemetry',
      'feature flag': '/below/guides/feature-flags.html#feature-flags-and-configuration',
      'service discovery': '/below/guides/service-discovery.html#service-discovery',
      'graceful shutdown':
        '/below/guides/embedded-lifecycle.html#embedded-lifecycle-from-readiness-to-graceful-shutdown',
      transaction: '/below/guides/transactions.html#transactions',
      'leader election': '/below/guides/leader-election.html#leader-election',
    };
    // Scores depend on the length of every page, so an unrelated edit can swap two hits that are almost tied.
    const hits = await firstThreeHits(directory.path, Object.keys(expected));
    for (const [word, link] of Object.entries(expected)) {
      assert(hits[word].includes(link), `"${word}" finds ${hits[word].join(', ')}, but not ${link}`);
    }
  });

  await context.test("a user's words find a user's page", { skip: noBrowser }, async (subtest) =>
    checkUsersWords(subtest, directory.path),
  );
  await context.test('the sidebar has the parts and topics of the index, in its order', () => {
    checkSidebar(pages.get('manual.html')?.html ?? '');
  });
});

async function checkUsersWords(context: TestContext, site: string): Promise<void> {
  const hits = await firstThreeHits(site, Object.keys({ ...firstHits, ...earlyHits }));
  for (const [words, [first]] of Object.entries(hits)) {
    context.diagnostic(`${words}: ${first}`);
    assert.match(first, /^\/below\/(getting-started|guides|operating|reference|api)\//, words);
  }
  for (const [words, link] of Object.entries(firstHits))
    assert.equal(hits[words][0], `/below/${link}`, words);
  for (const [words, link] of Object.entries(earlyHits)) {
    assert(
      hits[words].includes(`/below/${link}`),
      `"${words}" finds ${hits[words].join(', ')}, but not ${link}`,
    );
  }
}

/** `index` is the built page of the manual's index. Its parts are headings, and its topics begin the rows of tables. */
function checkSidebar(index: string): void {
  const texts = (pattern: RegExp): string[] =>
    [...index.matchAll(pattern)].map(([, text = '']) => text.trim());
  const topics = texts(/<(?:h2 id=[^>]+|tr><td)>([^<]+)/g);
  const groups = texts(/<h[23] class="text"[^>]*><bdi[^>]*>([^<]+)/g);
  assert.ok(topics.length > 20, `only ${topics.length} topics`);
  assert.deepEqual(
    groups.filter((group) => topics.includes(group)),
    topics,
  );
}

/** The first three links that the search of a built site shows, for each word. */
async function firstThreeHits(site: string, words: readonly string[]): Promise<Record<string, string[]>> {
  await using browser = await launchChromium();
  const faults: string[] = [];
  const page = await openTab(browser, 'http://localhost', faults);
  await page.route('**/*', (route) => {
    const path = new URL(route.request().url()).pathname.slice('/below/'.length);
    return route.fulfill({ path: join(site, path) });
  });
  await page.goto('http://localhost/below/getting-started/concepts.html');
  await page.locator('.VPSwitchAppearance[title*="theme"]').first().waitFor(); // The page's script runs.
  await page.getByRole('button', { name: 'Search' }).click();
  const [input, hits] = [page.locator('#localsearch-input'), page.locator('a.result')];
  const results: Record<string, string[]> = {};
  for (const word of words) {
    await input.fill('');
    await hits.first().waitFor({ state: 'detached' });
    await input.fill(word);
    await hits.first().waitFor();
    results[word] = await hits.evaluateAll((links) =>
      links.slice(0, 3).map((link) => link.getAttribute('href')),
    );
  }
  assert.deepEqual(faults, []);
  return results;
}

function attributes(html: string, name: string): string[] {
  return [...html.matchAll(new RegExp(` ${name}="([^"]*)"`, 'g'))].map(([, value = '']) =>
    value.replaceAll('&amp;', '&'),
  );
}
