import type { Api } from '../../../api/api.ts';
import { ApiError } from '../../../api/api-error.ts';
import { method } from '../../../api/method.ts';
import { passed } from '../../../api/use-polled.ts';
import { latestRuns, readFirsts } from './job-api.ts';

const transaction = method<
  { readonly compare: readonly object[]; readonly success: readonly object[] },
  { readonly header: { readonly revision: string }; readonly succeeded?: boolean }
>('kv/txn');

const pollMs = 250;
const pollsMax = 20;

/** Does what `client.jobs.trigger` does. Rejects if no process takes the request. */
export async function triggerJob(api: Api, path: string): Promise<'started' | 'queued' | 'unknown'> {
  const [job, requested] = [keyOf(path, 'job'), keyOf(path, 'requested')];
  const asked = await api.call(transaction, {
    compare: [{ ...job, target: 'VERSION', result: 'GREATER', version: '0' }],
    success: [{ request_put: { ...requested, value: btoa('{}') } }],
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
      throw new Error('No process took the job, so it was not run. Start a process that schedules it.');
    }
    if (running !== undefined) return 'queued';
    if (polls >= pollsMax) {
      await api.call(transaction, {
        compare: [{ ...requested, target: 'MOD', result: 'EQUAL', mod_revision: request.mod_revision }],
        // The put fails the claim of a process that has read the request.
        success: [{ request_delete_range: requested }, { request_put: { ...job, ignore_value: true } }],
      });
    }
    await passed(pollMs, new AbortController().signal);
  }
}
