import { Buffer } from 'node:buffer';
import { browseService, type ListEntry, ListRequest } from '@quorate/protocol';
import { readFittingPage } from '@quorate/protocol/pages';
import { type CallerOwner, getCaller } from '../administration/cluster-report.ts';
import { QuorateError } from '../quorate-error.ts';
import { jobsPrefix } from './job-records.ts';

export type FoundJob = { readonly namespace: Uint8Array; readonly name: string };

export type JobSearch = {
  readonly jobs: readonly FoundJob[];
  /** False if the search stopped early, at `requestsMax` or `jobsMax`, or was refused after it had found jobs. */
  readonly isComplete: boolean;
};

/** Limits the search. A member scans up to 100,000 keys per request. */
const requestsMax = 200;
const jobsMax = 10_000;
const pageKeys = 1_000;
const definitionKey = new RegExp(`^(.+)${jobsPrefix}([^/]+)/job$`, 's');
const definitionStart = '{"expression":';

/**
 * Finds the jobs in all namespaces that the user may read. There is no central list of jobs, because the user of a
 * namespace may have no write permission outside it. So a member scans its keys, and returns only those that end in
 * `/job`, like a job's definition.
 */
export async function searchJobs(client: CallerOwner): Promise<JobSearch> {
  const caller = client[getCaller]();
  const all = Uint8Array.of(0);
  const search = { rangeEnd: all, suffix: Buffer.from('/job'), previewBytes: definitionStart.length };
  const jobs: FoundJob[] = [];
  let key: Uint8Array = all;
  let pageSize = pageKeys;
  try {
    for (let requests = 0; key.length > 0 && requests < requestsMax && jobs.length < jobsMax; requests += 1) {
      const { page, limit } = await readFittingPage(pageSize, (limit) =>
        caller.read(browseService.methods.list, ListRequest.create({ ...search, key, limit }), {}),
      );
      pageSize = limit;
      jobs.push(...page.entries.flatMap(jobOf));
      key = page.next;
    }
  } catch (error) {
    // etcd does not implement the search. Earlier Quorate releases allow it only for a user who may read all keys.
    if (!(error instanceof QuorateError && ['unimplemented', 'permission-denied'].includes(error.code)))
      throw error;
    return { jobs, isComplete: jobs.length === 0 };
  }
  return { jobs, isComplete: key.length === 0 };
}

function jobOf({ key, preview }: ListEntry): FoundJob[] {
  const [, namespace, name] = definitionKey.exec(Buffer.from(key).toString('latin1')) ?? [];
  if (namespace === undefined || name === undefined) return [];
  if (Buffer.from(preview?.beginning ?? []).toString() !== definitionStart) return [];
  return [{ namespace: Buffer.from(namespace, 'latin1'), name: Buffer.from(name, 'latin1').toString() }];
}
