import { useEffect, useMemo } from 'preact/hooks';
import type { Api } from '../../api/api.ts';
import { may, readableSpans } from '../../api/rights.ts';
import { allKeys } from '../data/store/key-range.ts';
import type { PageProps } from '../page.ts';
import { BullmqView } from './bullmq/bullmq-view.tsx';
import { useKnownQueues } from './bullmq/use-queues.ts';
import { ChangeFeed } from './changes/change-feed.ts';
import { ChangesView } from './changes/changes-view.tsx';
import { defaultPrefix } from './changes/default-prefix.ts';
import { JobsView } from './jobs/jobs-view.tsx';
import { LeasesView } from './leases/leases-view.tsx';
import { liveAddress } from './live-address.ts';
import { QueuesView } from './queues/queues-view.tsx';
import { SessionsView } from './sessions/sessions-view.tsx';

const views = [
  { name: 'changes', title: 'Changes' },
  { name: 'locks', title: 'Locks' },
  { name: 'leases', title: 'Leases' },
  { name: 'jobs', title: 'Jobs', isOffered: () => readableSpans().length > 0 },
  { name: 'queues', title: 'Queues' },
  { name: 'sessions', title: 'Sessions', isOffered: may.administer },
] as const;

/**
 * What happens in the cluster now, and what clients hold. Once somebody has looked at the changes, they are collected while
 * another view is shown.
 */
export function LivePage({ api, query }: PageProps) {
  const shown = views.find(({ name }) => name === query.get('view')) ?? views[0];
  const feed = useFeed(api, query);
  const hasQueues = useKnownQueues(api) !== null;
  return (
    <div class="live">
      <nav class="views" aria-label="Views">
        {views
          .filter((view) => !('isOffered' in view) || view.isOffered())
          .filter((view) => view.name !== 'queues' || hasQueues || view === shown)
          .map(({ name, title }) => (
            <a
              key={name}
              href={liveAddress({ view: name })}
              aria-current={name === shown.name ? 'page' : undefined}
            >
              {title}
            </a>
          ))}
      </nav>
      {['locks', 'leases', 'jobs'].includes(shown.name) && !may.read(allKeys) && (
        <p class="muted">You may not read all keys, so there may be more than this view shows.</p>
      )}
      {shown.name === 'changes' && <ChangesView api={api} feed={feed} />}
      {shown.name === 'locks' && <QueuesView api={api} />}
      {shown.name === 'leases' && <LeasesView api={api} />}
      {shown.name === 'jobs' && <JobsView api={api} />}
      {shown.name === 'queues' && <BullmqView api={api} query={query} />}
      {shown.name === 'sessions' && <SessionsView api={api} />}
    </div>
  );
}

/** The feed for what the address says: `prefix`, and `from`, which is a revision. */
function useFeed(api: Api, query: URLSearchParams): ChangeFeed {
  const prefix = query.get('prefix') ?? defaultPrefix(readableSpans());
  const from = Number(query.get('from'));
  const fromRevision = Number.isSafeInteger(from) && from > 0 ? from : null;
  const feed = useMemo(() => new ChangeFeed(api, { prefix, fromRevision }), [api, prefix, fromRevision]);
  useEffect(() => () => feed.close(), [feed]);
  return feed;
}
