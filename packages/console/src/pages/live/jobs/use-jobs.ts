import type { Api } from '../../../api/api.ts';
import { may } from '../../../api/rights.ts';
import { type Polled, usePolled } from '../../../api/use-polled.ts';
import { type Job, jobKeys, readFoundJobs, readJobs } from './job-api.ts';
import { searchJobs } from './job-search.ts';

/** A search looks at every key, so it is made less often than the jobs are read. */
type Intervals = { readonly readMs: number; readonly searchMs: number };

type Jobs = Polled<readonly Job[]> & { readonly search: Polled<Awaited<ReturnType<typeof searchJobs>>> };

/** The jobs that the user may read, inside and outside namespaces. They are read at once when `news` changes. */
export function useJobs(api: Api, { readMs, searchMs }: Intervals, news?: unknown): Jobs {
  const search = usePolled(async (signal) => searchJobs(api, signal), searchMs);
  const paths = search.value?.paths ?? [];
  const mayReadOutside = may.read(jobKeys);
  const read = async (signal: AbortSignal): Promise<readonly Job[]> => [
    ...(mayReadOutside ? await readJobs(api, signal) : []),
    ...(await readFoundJobs(api, paths, signal)),
  ];
  return { ...usePolled(read, readMs, [news, mayReadOutside, JSON.stringify(paths)]), search };
}
