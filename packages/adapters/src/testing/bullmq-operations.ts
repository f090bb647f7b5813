// One use of each public call of BullMQ, in a simulated process.
import type { FlowJob, JobsOptions } from 'bullmq';
import type { SimulatedJob, SimulatedProgram } from './simulated-program.ts';

/** Prepares a call, and returns the function that makes it. */
export type Use = () => Promise<() => Promise<unknown>>;

const hourMs = 3_600_000;

export function jobsOf(
  count: number,
  opts: JobsOptions = {},
  name = 'job',
): { name: string; data: object; opts: JobsOptions }[] {
  return Array.from({ length: count }, () => ({ name, data: {}, opts }));
}

/** A parent with children, which take turns at the queues. */
export function flowOf(queueName: string, childQueues: readonly string[], count: number): FlowJob {
  const children = jobsOf(count, { delay: hourMs }).map((job, index) => ({
    ...job,
    queueName: childQueues[index % childQueues.length] ?? '',
  }));
  return { name: 'parent', queueName, children };
}

const direct =
  (call: () => Promise<unknown>): Use =>
  async () =>
    call;
const on =
  (prepare: () => Promise<SimulatedJob>, call: (job: SimulatedJob) => Promise<unknown>): Use =>
  async () => {
    const job = await prepare();
    return async () => call(job);
  };
const withOptions = (job: SimulatedJob, opts: JobsOptions): SimulatedJob => Object.assign(job, { opts });

/** BullMQ's objects for the queue `q`, and functions that prepare jobs in it. */
function objectsOf(program: SimulatedProgram) {
  const [queue, flows] = [program.queue('q'), program.flows()];
  const worker = program.worker('q', null, { lockDuration: hourMs });
  const delayed = async (): Promise<SimulatedJob> => queue.add('job', {}, { delay: hourMs });
  const held = async (): Promise<SimulatedJob> => {
    for (;;) {
      await queue.add('job', {});
      const job = await worker.getNextJob('token', { block: false });
      if (job !== undefined) return Object.assign(job, { opts: {} });
    }
  };
  const withLog = (prepare: () => Promise<SimulatedJob>) => async (): Promise<SimulatedJob> => {
    const job = await prepare();
    await Promise.all(Array.from({ length: 20 }, async () => job.log('line')));
    return job;
  };
  const failed = async (): Promise<SimulatedJob> => {
    const job = await held();
    await job.moveToFailed(new Error('failed'), 'token');
    return job;
  };
  const parent = async (): Promise<SimulatedJob> => (await flows.add(flowOf('q', ['q'], 20))).job;
  const child = async (): Promise<SimulatedJob> =>
    (await flows.add(flowOf('q', ['q'], 1))).children?.[0]?.job as SimulatedJob;
  return { queue, flows, worker, delayed, held, withLog, failed, parent, child };
}

/** The calls of a worker that write. */
function workOf({ worker, held, withLog }: ReturnType<typeof objectsOf>): Record<string, Use> {
  return {
    getNextJob: direct(async () => worker.getNextJob('other', { block: false })),
    moveToCompleted: on(held, async (job) => job.moveToCompleted('done', 'token', true)),
    'moveToCompleted with a retention': on(held, async (job) =>
      withOptions(job, { removeOnComplete: 1 }).moveToCompleted('done', 'token', true),
    ),
    'moveToCompleted that removes a long log': on(withLog(held), async (job) =>
      withOptions(job, { removeOnComplete: true }).moveToCompleted('done', 'token', true),
    ),
    moveToFailed: on(held, async (job) => job.moveToFailed(new Error('failed'), 'token', true)),
    'moveToFailed with a retry': on(held, async (job) =>
      withOptions(job, { attempts: 9 }).moveToFailed(new Error('failed'), 'token'),
    ),
    moveToDelayed: on(held, async (job) => job.moveToDelayed(Date.now() + hourMs, 'token')),
    moveToWait: on(held, async (job) => job.moveToWait('token')),
    moveToWaitingChildren: on(held, async (job) => job.moveToWaitingChildren('token')),
    extendLock: on(held, async (job) => job.extendLock('token', hourMs)),
    updateProgress: on(held, async (job) => job.updateProgress(1)),
  };
}

/** The calls that write to the queue `q`, small and large. Call them inside `program.run`. */
export function writesOf(program: SimulatedProgram): Record<string, Use> {
  const objects = objectsOf(program);
  const { queue, flows, delayed, withLog, failed, parent, child } = objects;
  return {
    add: direct(async () => queue.add('job', {}, { deduplication: { id: 'once' } })),
    addBulk: direct(async () => queue.addBulk(jobsOf(5))),
    'a large addBulk': direct(async () => queue.addBulk(jobsOf(200, { delay: hourMs }))),
    'a flow': direct(async () => flows.add(flowOf('parents', ['q'], 3))),
    'a large flow from another queue': direct(async () => flows.add(flowOf('parents', ['q'], 200))),
    'a large flow over many queues': direct(async () =>
      flows.addBulk([
        flowOf('parents', [...Array.from({ length: 150 }, (_, index) => `q${index}`), 'q'], 151),
      ]),
    ),
    upsertJobScheduler: direct(async () => queue.upsertJobScheduler('yearly', { pattern: '0 0 1 6 *' })),
    removeJobScheduler: direct(async () => queue.removeJobScheduler('yearly')),
    ...workOf(objects),
    updateData: on(delayed, async (job) => job.updateData({ changed: true })),
    log: on(delayed, async (job) => job.log('line')),
    clearLogs: on(withLog(delayed), async (job) => job.clearLogs()),
    changeDelay: on(delayed, async (job) => job.changeDelay(2 * hourMs)),
    changePriority: on(delayed, async (job) => job.changePriority({ priority: 3 })),
    promote: on(delayed, async (job) => job.promote()),
    retry: on(failed, async (job) => job.retry()),
    retryJobs: on(failed, async () => queue.retryJobs()),
    remove: on(delayed, async (job) => job.remove()),
    'remove with a long log': on(withLog(delayed), async (job) => job.remove()),
    'remove with children': on(parent, async (job) => job.remove()),
    removeUnprocessedChildren: on(parent, async (job) => job.removeUnprocessedChildren()),
    removeChildDependency: on(child, async (job) => job.removeChildDependency()),
    removeDeduplicationKey: direct(async () => queue.removeDeduplicationKey('once')),
    clean: on(withLog(delayed), async () => queue.clean(0, 0, 'delayed')),
    promoteJobs: on(delayed, async () => queue.promoteJobs()),
    drain: direct(async () => queue.drain(true)),
    trimEvents: direct(async () => queue.trimEvents(10)),
    setGlobalConcurrency: direct(async () =>
      queue.setGlobalConcurrency(1_000).then(async () => queue.removeGlobalConcurrency()),
    ),
    setGlobalRateLimit: direct(async () =>
      queue.setGlobalRateLimit(1_000, 1).then(async () => queue.removeGlobalRateLimit()),
    ),
    rateLimit: direct(async () => queue.rateLimit(1).then(async () => queue.removeRateLimitKey())),
    pause: direct(async () => queue.pause().then(async () => queue.resume())),
  };
}
