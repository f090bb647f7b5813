import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { DefaultTheme } from 'vitepress';
import { pageOf, root, titleOf } from './pages.ts';

type Section = { readonly text: string; readonly pages: readonly string[]; readonly collapsed?: boolean };

/**
 * The order of the pages. One of `docs/` that is not listed comes under "More", so that nobody must edit this list to
 * publish a page.
 */
const sections: readonly Section[] = [
  {
    text: 'Getting started',
    pages: ['README.md', 'docs/install.md', 'docs/tour.md', 'docs/concepts.md', 'docs/from-etcd.md'],
  },
  {
    text: 'Application guides',
    pages: [
      'docs/nodejs.md',
      'packages/client/README.md',
      'docs/locks.md',
      'docs/jobs.md',
      'packages/adapters/README.md',
      'docs/testing-your-code.md',
      'docs/one-round-trip-writes.md',
      'docs/memcached.md',
      'examples/README.md',
    ],
  },
  {
    text: 'Operating',
    pages: [
      'docs/running.md',
      'docs/containers.md',
      'deploy/kubernetes/README.md',
      'docs/two-sites.md',
      'docs/security.md',
      'docs/certificates.md',
      'docs/authentication.md',
      'docs/monitoring.md',
      'docs/operations.md',
      'docs/backup.md',
      'docs/restore.md',
      'docs/undo.md',
      'docs/upgrades.md',
      'docs/kubernetes.md',
    ],
  },
  {
    text: 'Reference',
    pages: [
      'docs/cli.md',
      'docs/configuration.md',
      'docs/metrics.md',
      'docs/scaling.md',
      'docs/benchmarks.md',
      'docs/wire-api.md',
      'docs/compatibility.md',
      'docs/etcd-flags.md',
      'docs/etcd-snapshots.md',
      'CHANGELOG.md',
    ],
  },
  {
    // TypeDoc writes these pages before the site is built.
    text: 'API reference',
    pages: [
      'docs/api/quorate/README.md',
      'docs/api/quorate/classes/QuorateClient.md',
      ...[
        'testing',
        'keyv',
        'unstorage',
        'express-session',
        'express-rate-limit',
        'node-cron',
        'socket.io',
      ].map((name) => `docs/api/quorate/${name}/README.md`),
    ],
  },
  {
    text: 'Internals',
    collapsed: true,
    pages: [
      'docs/architecture.md',
      'docs/reliability.md',
      'docs/learn-raft.md',
      'CONTRIBUTING.md',
      'docs/internals/nilext.md',
      'docs/internals/jobs.md',
      'packages/raft/DESIGN.md',
      'packages/replica/DESIGN.md',
      'packages/kv/DESIGN.md',
      'packages/storage/FORMAT.md',
      'packages/replica/src/backup/FORMAT.md',
      'packages/server/DESIGN.md',
      'packages/api/README.md',
      'packages/grpc/DESIGN.md',
      'packages/simulator/DESIGN.md',
      'packages/cli/README.md',
      'packages/console/README.md',
      'packages/playground/README.md',
      'docs/decisions/README.md',
    ],
  },
];

export function sidebar(): DefaultTheme.SidebarItem[] {
  const listed = new Set(sections.flatMap(({ pages }) => pages));
  const others = readdirSync(join(root, 'docs'))
    .map((name) => `docs/${name}`)
    .filter((path) => path.endsWith('.md') && !listed.has(path));
  return [...sections, { text: 'More', pages: others }]
    .map(({ text, pages, collapsed }) => ({
      text,
      ...(collapsed === undefined ? {} : { collapsed }),
      items: pages.map((path) => ({ text: titleOf(path), link: `/${pageOf(path)}` })),
    }))
    .filter(({ items }) => items.length > 0);
}
