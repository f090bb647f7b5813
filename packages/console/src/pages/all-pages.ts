import { may } from '../api/rights.ts';
import { BackupsPage } from './backups/backups-page.tsx';
import { ClusterPage } from './cluster/cluster-page.tsx';
import { DataPage } from './data/data-page.tsx';
import { LivePage } from './live/live-page.tsx';
import type { Page } from './page.ts';
import { withQuotaUsage } from './usage/quota-usage.tsx';
import { UsagePage } from './usage/usage-page.tsx';
import { UsersPage } from './users/users-page.tsx';

/** All pages, in the order of the navigation. The first one is shown if the address has none. */
export const pages: readonly [Page, ...Page[]] = [
  { name: 'cluster', title: 'Cluster', view: ClusterPage },
  { name: 'data', title: 'Data', view: withQuotaUsage(DataPage) },
  { name: 'usage', title: 'Usage', view: UsagePage },
  { name: 'live', title: 'Live', view: withQuotaUsage(LivePage) },
  { name: 'users', title: 'Users and roles', view: UsersPage, isOffered: may.administer },
  { name: 'backups', title: 'Backups', view: BackupsPage },
];
