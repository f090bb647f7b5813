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
    pages: [
      'README.md',
      'docs/README.md',
      'docs/getting-started/install.md',
      'docs/getting-started/tour.md',
      'docs/getting-started/scenarios.md',
      'docs/getting-started/concepts.md',
      'docs/getting-started/from-etcd.md',
    ],
  },
  {
    text: 'Application guides',
    pages: [
      'docs/guides/any-language.md',
      'docs/guides/nodejs.md',
      'packages/client/README.md',
      'docs/guides/choosing-a-call.md',
      'docs/guides/watches.md',
      'docs/guides/transactions.md',
      'docs/guides/idempotent-requests.md',
      'docs/guides/feature-flags.md',
      'docs/guides/values.md',
      'docs/guides/pagination.md',
      'docs/guides/locks.md',
      'docs/guides/leader-election.md',
      'docs/guides/service-discovery.md',
      'docs/guides/jobs.md',
      'docs/guides/bullmq.md',
      'docs/guides/namespaces.md',
      'docs/guides/replace-redis.md',
      'docs/guides/move-from-redis.md',
      'packages/adapters/README.md',
      'docs/guides/recipes.md',
      'docs/guides/embedded-lifecycle.md',
      'docs/guides/embedded-deployment.md',
      'docs/guides/embedded-operations.md',
      'docs/guides/testing-your-code.md',
      'docs/guides/tracing.md',
      'docs/guides/one-round-trip-writes.md',
      'docs/guides/memcached.md',
      'examples/README.md',
    ],
  },
  {
    text: 'Operating',
    pages: [
      'docs/operating/running.md',
      'docs/operating/sizing.md',
      'docs/operating/containers.md',
      'deploy/kubernetes/README.md',
      'deploy/helm/README.md',
      'docs/operating/load-balancer.md',
      'docs/operating/two-sites.md',
      'docs/operating/cluster-secret.md',
      'docs/operating/security.md',
      'docs/operating/certificates.md',
      'docs/operating/authentication.md',
      'docs/operating/monitoring.md',
      'docs/operating/console.md',
      'docs/operating/troubleshooting.md',
      'docs/operating/stuck-jobs.md',
      'docs/operating/diverged-data.md',
      'docs/operating/members.md',
      'docs/operating/space.md',
      'docs/operating/backup.md',
      'docs/operating/buckets.md',
      'docs/operating/restore.md',
      'docs/operating/recover-in-pods.md',
      'docs/operating/practice.md',
      'docs/operating/undo.md',
      'docs/operating/upgrades.md',
      'docs/operating/kubernetes-datastore.md',
    ],
  },
  {
    text: 'Reference',
    pages: [
      'docs/reference/cli.md',
      'docs/reference/configuration.md',
      'docs/reference/open-member.md',
      'docs/reference/client-errors.md',
      'docs/reference/client-behaviour.md',
      'docs/reference/http.md',
      'docs/reference/metrics.md',
      'docs/reference/limits.md',
      'docs/reference/stability.md',
      'docs/reference/platforms.md',
      'docs/reference/backups.md',
      'docs/reference/repeated-restores.md',
      'docs/reference/times.md',
      'docs/reference/scripts.md',
      'docs/reference/reliability.md',
      'docs/reference/benchmarks.md',
      'docs/reference/comparison.md',
      'docs/reference/wire-api.md',
      'docs/reference/compatibility.md',
      'docs/reference/etcd-flags.md',
      'docs/reference/etcd-snapshots.md',
      'docs/reference/export-files.md',
      'docs/reference/glossary.md',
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
        'bullmq',
        'keyv',
        'unstorage',
        'express-session',
        'express-rate-limit',
        'nestjs-throttler',
        'node-cron',
        'pubsub',
        'socket.io',
      ].map((name) => `docs/api/quorate/${name}/README.md`),
    ],
  },
  {
    text: 'Internals',
    collapsed: true,
    pages: [
      'docs/internals/architecture.md',
      'docs/internals/testing.md',
      'docs/internals/soak.md',
      'docs/internals/power-loss.md',
      'docs/internals/learn-raft.md',
      'CONTRIBUTING.md',
      'tests/README.md',
      'docs/internals/cluster-versions.md',
      'docs/internals/outcomes.md',
      'docs/internals/nilext.md',
      'docs/internals/jobs.md',
      'docs/internals/bullmq-layout.md',
      'docs/internals/shared-directories.md',
      'docs/internals/backup-checks.md',
      'docs/internals/enforcing-limits.md',
      'packages/raft/DESIGN.md',
      'packages/replica/DESIGN.md',
      'packages/kv/DESIGN.md',
      'packages/storage/FORMAT.md',
      'packages/backup/README.md',
      'packages/backup/src/format/FORMAT.md',
      'packages/server/DESIGN.md',
      'packages/client/DESIGN.md',
      'packages/api/README.md',
      'packages/grpc/DESIGN.md',
      'packages/simulator/DESIGN.md',
      'packages/simulator/EXCUSES.md',
      'packages/cli/README.md',
      'packages/console/README.md',
      'packages/playground/README.md',
      'docs/decisions/README.md',
    ],
  },
  {
    text: 'Archive',
    collapsed: true,
    pages: ['docs/archive/older-releases.md', 'docs/archive/changelog.md'],
  },
];

const folders = [
  'docs',
  'docs/getting-started',
  'docs/guides',
  'docs/operating',
  'docs/reference',
  'docs/internals',
  'docs/archive',
];

export function sidebar(): DefaultTheme.SidebarItem[] {
  const listed = new Set(sections.flatMap(({ pages }) => pages));
  const others = folders
    .flatMap((folder) => readdirSync(join(root, folder)).map((name) => `${folder}/${name}`))
    .filter((path) => path.endsWith('.md') && !listed.has(path));
  return [...sections, { text: 'More', pages: others }]
    .map(({ text, pages, collapsed }) => ({
      text,
      ...(collapsed === undefined ? {} : { collapsed }),
      items: pages.map((path) => ({ text: titleOf(path), link: `/${pageOf(path)}` })),
    }))
    .filter(({ items }) => items.length > 0);
}
