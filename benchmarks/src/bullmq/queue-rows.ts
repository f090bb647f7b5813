import assert from 'node:assert/strict';
import { median } from '../comparison/figures.ts';
import type { Values } from '../peers/peer-rows.ts';
import type { MeasuredQueue, Work } from './measured-queue.ts';

export type QueueRow = {
  readonly name: string;
  readonly title: string;
  /** The columns: Quorate and its peers, Quorate alone, or Quorate with and without a backlog. */
  readonly table: 'peers' | 'alone' | 'backlog';
  readonly workers: number;
  /** The jobs of a turn, without `--jobs`. */
  readonly jobs: number;
  /** Default: jobs do nothing, and are removed. */
  readonly work?: Work;
  measure(queue: MeasuredQueue, jobs: number): Promise<Values>;
};

const loneJobs = 41;
const lockTtlSeconds = 2;

const rate = (jobs: number, beganMs: number, endedMs: number): number => (jobs * 1000) / (endedMs - beganMs);

/** Fills the queue, and starts workers. Resolves when `jobs` have started, and leaves the workers running. */
async function runJobs(queue: MeasuredQueue, jobs: number, count: number, concurrency: number) {
  const workers = queue.workers.slice(0, count);
  await queue.topUp(jobs);
  const beganMs = await queue.start(workers, concurrency);
  const { atMs, shares } = await queue.awaitStarts(workers, jobs);
  return { workers, shares, perSecond: rate(jobs, beganMs, atMs) };
}

function workersRow(count: number, concurrency: number, jobs: number): QueueRow {
  return {
    name: `${count}x${concurrency}`,
    title: `workers x concurrency: ${count} x ${concurrency}`,
    table: 'peers',
    workers: count,
    jobs,
    measure: async (queue, jobs) => {
      const { workers, perSecond } = await runJobs(queue, jobs, count, concurrency);
      const delaysMs: number[] = [];
      while (delaysMs.length < loneJobs) {
        const { beganMs } = await queue.add(1);
        delaysMs.push((await queue.awaitStarts(workers, 1)).atMs - beganMs);
      }
      await queue.stop(workers);
      return { 'jobs/s': perSecond, 'median ms from add to start': median(delaysMs) ?? Number.NaN };
    },
  };
}

/** Jobs that wait for another service, in a queue that keeps a history. */
function slowJobsRow(count: number, concurrency: number, jobs: number): QueueRow {
  const work = { jobMs: 20, kept: 1000 };
  return {
    name: `${count}x${concurrency}-20ms`,
    title: `${count} x ${concurrency}, jobs of ${work.jobMs} ms, ${work.kept} kept`,
    table: 'peers',
    workers: count,
    jobs,
    work,
    measure: async (queue, jobs) => {
      const { workers, perSecond } = await runJobs(queue, jobs, count, concurrency);
      await queue.stop(workers);
      return { 'jobs/s': perSecond };
    },
  };
}

export const queueRows: readonly QueueRow[] = [
  workersRow(1, 1, 2000),
  workersRow(4, 1, 2000),
  workersRow(2, 25, 10_000),
  workersRow(4, 10, 10_000),
  slowJobsRow(2, 25, 4000),
  slowJobsRow(4, 10, 4000),
  {
    name: 'adds',
    title: 'adds, 100 in flight',
    table: 'peers',
    workers: 2,
    jobs: 10_000,
    measure: async (queue, jobs) => {
      const { beganMs, endedMs } = await queue.add(jobs);
      await queue.stop((await runJobs(queue, jobs, 2, 25)).workers);
      return { 'jobs/s': rate(jobs, beganMs, endedMs) };
    },
  },
  {
    name: 'fairness',
    title: 'the shares of 16 x 1',
    table: 'alone',
    workers: 16,
    jobs: 2000,
    measure: async (queue, jobs) => {
      const { workers, shares, perSecond } = await runJobs(queue, jobs, 16, 1);
      await queue.stop(workers);
      return {
        'jobs/s': perSecond,
        'least jobs of a worker': Math.min(...shares),
        'most jobs of a worker': Math.max(...shares),
      };
    },
  },
  {
    name: 'lock',
    title: `4 x 10, of which one holds a lock with a lease of ${lockTtlSeconds} s`,
    table: 'alone',
    workers: 4,
    jobs: 10_000,
    measure: async (queue, jobs) => {
      const [holder] = queue.workers;
      assert(holder !== undefined);
      await holder.call('lock', lockTtlSeconds);
      let [ran, busySeconds] = [0, 0];
      // A shorter load could end before the lease needs a renewal.
      while (busySeconds < 3 * lockTtlSeconds) {
        const { workers, perSecond } = await runJobs(queue, jobs, 4, 10);
        await queue.stop(workers);
        ran += jobs;
        busySeconds += jobs / perSecond;
      }
      await holder.call('unlock');
      return { 'jobs/s': ran / busySeconds, 'seconds under load': busySeconds };
    },
  },
  {
    name: 'backlog',
    title: '1 x 25 with and without waiting, delayed or completed jobs',
    table: 'backlog',
    workers: 1,
    jobs: 10_000,
    measure: async (queue, jobs) => {
      const { workers, perSecond } = await runJobs(queue, jobs, 1, 25);
      const [heapBytes = Number.NaN] = await Promise.all(workers.map((each) => each.call('heapBytes')));
      await queue.stop(workers);
      return { 'jobs/s': perSecond, "worker's heap, MiB": heapBytes / 2 ** 20 };
    },
  },
];
