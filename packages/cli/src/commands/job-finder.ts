import { type JobStatus, type QuorateClient, QuorateError } from '@quorate/client';
import { searchJobs } from '@quorate/client/reports';
import { printable } from '@quorate/text/printable';
import { usageError } from '../cli-error.ts';

/** A job outside all namespaces has no `namespace`. */
export type ListedJob = JobStatus & { readonly namespace?: string };

export type JobList = {
  readonly jobs: readonly ListedJob[];
  /** Why jobs may be missing. */
  readonly warnings: readonly string[];
};

const namespacesAtOnce = 32;
const incomplete = 'the search for jobs in namespaces has reached its limit: name one with --namespace';

/** The jobs of one namespace, or without one all jobs that the user may read. */
export async function listJobs(client: QuorateClient, namespace: string | undefined): Promise<JobList> {
  if (namespace !== undefined) return { jobs: await jobsIn(client, Buffer.from(namespace)), warnings: [] };
  const search = await searchJobs(client);
  const prefixes = [
    ...new Map(search.jobs.map(({ namespace }) => [printable(namespace), namespace])).values(),
  ];
  const warnings = search.isComplete ? [] : [incomplete];
  const jobs = await jobsIn(client, Buffer.alloc(0)).catch((error: unknown): ListedJob[] => {
    if (isDenied(error) && prefixes.length > 0) return [];
    throw error;
  });
  // What is wrong with one namespace must not hide the others.
  const tolerantly = (prefix: Uint8Array): Promise<ListedJob[]> =>
    jobsIn(client, prefix).catch((error: unknown) => {
      if (!(error instanceof QuorateError) || error.isOutage) throw error;
      warnings.push(`cannot list the jobs in ${printable(prefix)}: ${printable(Buffer.from(error.message))}`);
      return [];
    });
  for (let start = 0; start < prefixes.length; start += namespacesAtOnce)
    jobs.push(...(await Promise.all(prefixes.slice(start, start + namespacesAtOnce).map(tolerantly))).flat());
  return { jobs, warnings };
}

/**
 * The prefix of the job that a name means: the given one, else none if there is such a job outside all namespaces, else that of
 * the only namespace with such a job. Null if there is no such job.
 */
export async function findJob(
  client: QuorateClient,
  name: string,
  namespace: string | undefined,
): Promise<Uint8Array | null> {
  const given = Buffer.from(namespace ?? '');
  const [own] = await Promise.allSettled([client.namespace(given).get(`schedule/${name}/job`)]);
  if (own.status === 'fulfilled' && own.value !== null) return given;
  if (own.status === 'rejected' && !isDenied(own.reason)) throw own.reason;
  const search = namespace === undefined ? await searchJobs(client) : { jobs: [], isComplete: true };
  const found = search.jobs.filter((job) => job.name === name).map((job) => job.namespace);
  if (found.length > 1) {
    const some = found.slice(0, 10).map((prefix) => printable(prefix));
    const message = `${found.length} namespaces have a job ${printable(Buffer.from(name))}`;
    throw usageError(message, `Choose one with --namespace: ${some.join(', ')}`);
  }
  if (found.length === 1 && !search.isComplete) throw usageError(incomplete);
  if (found.length === 0 && own.status === 'rejected') throw own.reason;
  return found[0] ?? null;
}

async function jobsIn(client: QuorateClient, prefix: Uint8Array): Promise<ListedJob[]> {
  const jobs = await client.namespace(prefix).jobs.list();
  return jobs.map((job) =>
    prefix.length === 0 ? job : { namespace: Buffer.from(prefix).toString(), ...job },
  );
}

function isDenied(error: unknown): boolean {
  return error instanceof QuorateError && error.code === 'permission-denied';
}
