import type { Api } from '../../../api/api.ts';
import { ApiError } from '../../../api/api-error.ts';
import { method } from '../../../api/method.ts';
import { passed } from '../../../api/use-polled.ts';
import { readRanges } from '../read-ranges.ts';
import { type Job, latestRuns, readFirsts } from './job-api.ts';

const transaction = method<
  object,
  { readonly header: { readonly revision: string }; readonly succeeded?: boolean }
>('kv/txn');

const pollMs = 250;
const pollsMax = 20;

/**
 * Does what `client.jobs.trigger` does. Rejects if no process takes the request.
 * It may use the whole reserve (level 2) of a full store or prefix. If that is full too, it trims
 * the histories of the jobs in `trimmable`, and retries once.
 */
export async function triggerJob(api: Api, path: string, trimmable: readonly Job[]) {
  const [job, requested] = [keyOf(path, 'job'), keyOf(path, 'requested')];
  const request = {
    reserve_level: 2,
    compare: [{ ...job, target: 'VERSION', result: 'GREATER', version: '0' }],
    success: [{ request_put: { ...requested, value: btoa('{}') } }],
  };
  const asked = await api.call(transaction, request).catch(async (error: unknown) => {
    if (!(error instanceof ApiError && error.quotaPrefix !== null)) throw error;
    for (const each of trimmable) await trim(api, each.path);
    return api.call(transaction, request);
  });
  if (asked.succeeded !== true) throw new Error('The job was deleted.');
  try {
    return await awaitStart(api, path, Number(asked.header.revision));
  } catch (error) {
    // The request is stored, so the job may run although a later call has failed.
    if (error instanceof ApiError) return 'unknown';
    throw error;
  }
}

/** Deletes all but the latest two runs, which processes need to tell the due times that have run. */
async function trim(api: Api, path: string): Promise<void> {
  const oldestKept = (await readRanges(api, [latestRuns(path, 2)])).ranges[0]?.kvs?.[1];
  const old = { ...keyOf(path, 'runs/'), range_end: oldestKept?.key };
  if (oldestKept !== undefined) await api.call(transaction, { success: [{ request_delete_range: old }] });
}

function keyOf(path: string, part: string): { readonly key: string } {
  return { key: btoa(`${path}/${part}`) };
}

async function awaitStart(api: Api, path: string, revision: number): Promise<'started' | 'queued'> {
  const [job, requested] = [keyOf(path, 'job'), keyOf(path, 'requested')];
  for (let polls = 1; ; polls += 1) {
    const [request, running, latest] = await readFirsts(api, [
      requested,
      keyOf(path, 'running'),
      latestRuns(path, 1),
    ]);
    if (request === undefined) {
      if (Number(latest?.mod_revision ?? 0) > revision) return 'started';
      // This call or another one has withdrawn it.
      throw new Error(
        'No process took the job, so it was not run. Start a process that schedules it, or make room if a quota is full.',
      );
    }
    if (running !== undefined) return 'queued';
    if (polls >= pollsMax) {
      await api.call(transaction, {
        reserve_level: 2,
        compare: [{ ...requested, target: 'MOD', result: 'EQUAL', mod_revision: request.mod_revision }],
        // The put fails the claim of a process that has read the request.
        success: [{ request_delete_range: requested }, { request_put: { ...job, ignore_value: true } }],
      });
    }
    await passed(pollMs, new AbortController().signal);
  }
}
