// The backlog: jobs that wait through the whole run in a queue without workers, so that every list has one right answer.
import type { Job, Queue } from 'bullmq';

const backlogJobs = 5_000;
const bulkJobs = 250;
const pageJobs = 100;
const pagesPerList = 15;

/** The last position at which `listPages` can begin. */
export const pagesStartMax: number = backlogJobs - pagesPerList * pageJobs;

/** The jobs have ids, so a call that has failed can be repeated. */
export async function fillBacklog(queue: Queue): Promise<void> {
  for (let first = await queue.getWaitingCount(); first < backlogJobs; first += bulkJobs) {
    const positions = Array.from({ length: bulkJobs }, (_, index) => first + index);
    await queue.addBulk(
      positions.map((position) => ({ name: 'job', data: { position }, opts: { jobId: idAt(position) } })),
    );
  }
}

/** Resolves to what is wrong with the list, or to null. */
export async function listWhole(queue: Queue): Promise<string | null> {
  return problemOf(await queue.getWaiting(), backlogJobs, (index) => index);
}

/** Reads consecutive pages. Resolves to what is wrong with them, or to null. */
export async function listPages(queue: Queue, start: number, isOldestFirst: boolean): Promise<string | null> {
  const jobs: Job[] = [];
  for (let first = start; first < start + pagesPerList * pageJobs; first += pageJobs)
    jobs.push(...(await queue.getJobs(['waiting'], first, first + pageJobs - 1, isOldestFirst)));
  return problemOf(jobs, pagesPerList * pageJobs, (index) =>
    isOldestFirst ? start + index : backlogJobs - 1 - start - index,
  );
}

function problemOf(
  jobs: readonly (Job | undefined)[],
  count: number,
  positionAt: (index: number) => number,
): string | null {
  if (jobs.length !== count) return `a list has ${jobs.length} of ${count} jobs`;
  const wrong = jobs.findIndex(
    (job, index) => job?.id !== idAt(positionAt(index)) || job.data.position !== positionAt(index),
  );
  if (wrong < 0) return null;
  return `a list has ${jobs[wrong]?.id} with ${JSON.stringify(jobs[wrong]?.data)} for ${idAt(positionAt(wrong))}`;
}

function idAt(position: number): string {
  return `standing-${position}`;
}
