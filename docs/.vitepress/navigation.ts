import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { DefaultTheme } from 'vitepress';
import { pageOf, root, titleOf } from './pages.ts';

/** A part of the sidebar. Its own `pages` come first, and then a folded group for each of its `topics`. */
type Section = {
  readonly text: string;
  readonly pages?: readonly string[];
  readonly topics?: Readonly<Record<string, readonly string[]>>;
  readonly collapsed?: boolean;
};

/**
 * The order of the pages, grouped like the index in `docs/README.md`. A page of `docs/` that is not listed comes under
 * "More", so that nobody must edit this list to publish a page.
 */
const sections: readonly Section[] = [
  {
    text: 'Get started',
    pages: ['README.md', 'docs/README.md'],
    topics: {
      'First steps': [
        'docs/getting-started/install.md',
        'docs/getting-started/tour.md',
        'docs/getting-started/scenarios.md',
        'docs/getting-started/concepts.md',
      ],
      Migration: [
        'docs/getting-started/from-etcd.md',
        'docs/reference/etcd-snapshots.md',
        'docs/reference/export-files.md',
      ],
    },
  },
  {
    text: 'Write an application',
    topics: {
      'The client': ['packages/client/README.md', 'docs/guides/choosing-a-call.md', 'examples/README.md'],
      Data: [
        'docs/guides/values.md',
        'docs/guides/transactions.md',
        'docs/guides/idempotent-requests.md',
        'docs/guides/watches.md',
        'docs/guides/pagination.md',
        'docs/guides/feature-flags.md',
        'docs/guides/namespaces.md',
      ],
      Coordination: [
        'docs/guides/locks.md',
        'docs/guides/leader-election.md',
        'docs/guides/service-discovery.md',
        'docs/guides/jobs.md',
        'docs/guides/bullmq.md',
      ],
      'Embedded members': [
        'docs/guides/nodejs.md',
        'docs/guides/embedded-lifecycle.md',
        'docs/guides/embedded-deployment.md',
        'docs/guides/embedded-operations.md',
      ],
      Frameworks: [
        'docs/guides/replace-redis.md',
        'docs/guides/move-from-redis.md',
        'packages/adapters/README.md',
        'docs/guides/recipes.md',
      ],
      'Tests and speed': [
        'docs/guides/testing-your-code.md',
        'docs/guides/tracing.md',
        'docs/guides/one-round-trip-writes.md',
      ],
      'Other clients': [
        'docs/guides/any-language.md',
        'docs/guides/etcd-programs.md',
        'docs/guides/memcached.md',
      ],
    },
  },
  {
    text: 'Operate a cluster',
    topics: {
      Deployment: [
        'docs/operating/running.md',
        'docs/operating/sizing.md',
        'docs/operating/containers.md',
        'docs/operating/load-balancer.md',
        'docs/operating/two-sites.md',
      ],
      Kubernetes: [
        'deploy/kubernetes/README.md',
        'deploy/helm/README.md',
        'docs/operating/recover-in-pods.md',
        'docs/operating/kubernetes-datastore.md',
      ],
      Security: [
        'docs/operating/security.md',
        'docs/operating/cluster-secret.md',
        'docs/operating/certificates.md',
        'docs/operating/authentication.md',
      ],
      Backup: [
        'docs/operating/backup.md',
        'docs/operating/buckets.md',
        'docs/operating/restore.md',
        'docs/operating/practice.md',
        'docs/operating/undo.md',
      ],
      'Daily work': [
        'docs/operating/monitoring.md',
        'docs/operating/clients.md',
        'docs/operating/console.md',
        'docs/operating/troubleshooting.md',
        'docs/operating/stuck-jobs.md',
        'docs/operating/diverged-data.md',
        'docs/operating/members.md',
        'docs/operating/space.md',
      ],
      Upgrades: ['docs/operating/upgrades.md', 'CHANGELOG.md'],
    },
  },
  {
    text: 'Look something up',
    topics: {
      'The command': ['docs/reference/cli.md', 'docs/reference/scripts.md', 'docs/reference/times.md'],
      Members: [
        'docs/reference/configuration.md',
        'docs/reference/open-member.md',
        'docs/reference/etcd-flags.md',
        'docs/reference/metrics.md',
      ],
      'The client': ['docs/reference/client-errors.md', 'docs/reference/client-behaviour.md'],
      Protocols: ['docs/reference/http.md', 'docs/reference/wire-api.md', 'docs/reference/compatibility.md'],
      'Guarantees and limits': [
        'docs/reference/reliability.md',
        'docs/reference/stability.md',
        'docs/reference/limits.md',
        'docs/reference/backups.md',
        'docs/reference/repeated-restores.md',
        'docs/reference/platforms.md',
        'docs/reference/benchmarks.md',
        'docs/reference/comparison.md',
      ],
      Terms: ['docs/reference/glossary.md'],
    },
  },
  {
    // TypeDoc writes these pages before the site is built.
    text: 'API reference',
    collapsed: true,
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
    text: 'See how it works',
    topics: {
      Design: [
        'docs/internals/architecture.md',
        'docs/internals/learn-raft.md',
        'docs/decisions/README.md',
        'docs/internals/nilext.md',
        'docs/internals/outcomes.md',
        'docs/internals/jobs.md',
        'docs/internals/bullmq-layout.md',
        'docs/internals/shared-directories.md',
        'docs/internals/backup-checks.md',
        'docs/internals/enforcing-limits.md',
        'docs/internals/client.md',
        'docs/internals/command.md',
        'docs/internals/serving.md',
      ],
      Tests: ['docs/internals/testing.md', 'docs/internals/soak.md', 'docs/internals/power-loss.md'],
      Development: [
        'CONTRIBUTING.md',
        'docs/internals/life-of-a-put.md',
        'docs/internals/extending.md',
        'tests/README.md',
        'docs/internals/ci.md',
        'docs/internals/cluster-versions.md',
      ],
      Packages: [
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
      ],
    },
  },
];

const folders = [
  'docs',
  'docs/getting-started',
  'docs/guides',
  'docs/operating',
  'docs/reference',
  'docs/internals',
];

export function sidebar(): DefaultTheme.SidebarItem[] {
  const listed = new Set(
    sections.flatMap(({ pages = [], topics = {} }) => pages.concat(...Object.values(topics))),
  );
  const others = folders
    .flatMap((folder) => readdirSync(join(root, folder)).map((name) => `${folder}/${name}`))
    .filter((path) => path.endsWith('.md') && !listed.has(path));
  return [...sections, ...(others.length === 0 ? [] : [{ text: 'More', pages: others }])].map(groupOf);
}

function groupOf({ text, pages = [], topics = {}, collapsed }: Section): DefaultTheme.SidebarItem {
  return {
    text,
    ...(collapsed === undefined ? {} : { collapsed }),
    items: [
      ...pages.map((path) => ({ text: titleOf(path), link: `/${pageOf(path)}` })),
      // VitePress unfolds the group of the page that is open.
      ...Object.entries(topics).map(([topic, paths]) =>
        groupOf({ text: topic, pages: paths, collapsed: true }),
      ),
    ],
  };
}
