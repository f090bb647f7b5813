import type { QuorateClient } from 'quorate';
import { Check } from '../shared/check.ts';
import { readJournals } from '../shared/journal.ts';
import type { CommitAudit } from './commit-audit.ts';
import type { Setup } from './deployment.ts';
import { jobName, type Run, titleOf } from './workload.ts';

const lostJob = /^(?:Missing lock|Missing key|Lock mismatch|could not renew lock) for job ([\w:-]+)/;
/** The keys that a queue keeps without jobs and schedulers. A killed worker's entry lasts until its lease ends. */
const lastingKey = /^bullmq\/bull:\w+\/(?:meta$|counters$|limiter$|events\/|clients\/)/;

/** Compares what the programs were told with what was committed. The queues must be empty, and the audit up to date. */
export async function checkOutcomes(directory: string, audit: CommitAudit): Promise<readonly Check[]> {
  const stored = new Check('every acknowledged job is stored, and none with the outcome none', 'calls');
  for (const { unit, outcome } of await readJournals(directory, 'add')) {
    if (outcome === 'unknown') continue;
    const isRight = audit.units.has(unit) === (outcome === 'acknowledged');
    stored.observe(isRight ? null : `${unit} has the outcome ${outcome}, but the store disagrees`);
  }
  const finished = new Check('every stored job finishes', 'jobs');
  for (const { name, finish } of audit.jobs.values())
    finished.observe(finish === null ? `${name} has not finished` : null);
  const reported = new Check('workers report only stored finishes, each at most once', 'finishes');
  const unreported = new Map(Array.from(audit.jobs.values(), ({ name, finish }) => [name, finish]));
  for (const report of await readJournals(directory, 'end')) {
    const finish = unreported.get(report.job);
    unreported.delete(report.job);
    const isRight = finish?.state === report.state && finish.start === report.start;
    reported.observe(isRight ? null : `${JSON.stringify(report)} is reported, for ${JSON.stringify(finish)}`);
  }
  const errors = new Check("a worker's only error is the loss of a job that has stalled", 'errors');
  for (const { queue, message } of await readJournals(directory, 'worker-error')) {
    const stalls = audit.jobs.get(jobName(queue, lostJob.exec(message)?.[1]))?.stalls ?? 0;
    errors.observe(stalls > 0 ? null : `${queue}: ${message}`);
  }
  return [stored, finished, reported, errors];
}

/** Checks what `waitUntilFinished` and the lists of the backlog have returned. */
export async function checkResults(directory: string, audit: CommitAudit): Promise<readonly Check[]> {
  const waits = new Check('waitUntilFinished gives the stored finish of its job', 'waits');
  for (const { job, state, text } of await readJournals(directory, 'wait')) {
    const finish = audit.jobs.get(job)?.finish;
    const isRight =
      finish?.state === state && text === JSON.stringify({ start: finish.start, children: 0 } satisfies Run);
    waits.observe(
      isRight ? null : `the wait for ${job} has ${state} with ${text}, for ${JSON.stringify(finish)}`,
    );
  }
  const lists = {
    whole: new Check('a list of the backlog has all its jobs, in order', 'lists'),
    pages: new Check('consecutive pages of the backlog have the right jobs', 'series of pages'),
  };
  for (const { kind, problem } of await readJournals(directory, 'list')) lists[kind].observe(problem);
  return [waits, lists.whole, lists.pages];
}

/** The audit has checked each finish. These checks fail if such a worker had none. */
export function checkSpecialWorkers(setup: Setup, audit: CommitAudit): readonly Check[] {
  const checkEnds = (title: string, worker: string): Check => {
    const check = new Check(`${worker} finishes jobs beside the other workers`, 'jobs');
    for (const [process, count] of audit.finishesOf)
      if (titleOf(process) === title) check.observe(null, count);
    return check;
  };
  const computing = checkEnds('computing', 'the computing worker');
  return setup === 'shared' ? [computing, checkEnds('old', 'the worker of release 2.0.0')] : [computing];
}

/** All jobs and schedulers must have been removed. */
export async function checkLeftovers(client: QuorateClient): Promise<Check> {
  const check = new Check('removed jobs and schedulers leave no key', 'keys');
  for await (const entry of client.range({ prefix: '' }, { keysOnly: true }))
    check.observe(lastingKey.test(entry.keyText()) ? null : `${entry.keyText()} is left`);
  return check;
}
