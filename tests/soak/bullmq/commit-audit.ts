import type { QuorateClient } from 'quorate';
import { Check } from '../shared/check.ts';
import {
  jobName,
  largeFlowChildren,
  logLine,
  type Plan,
  rateLimit,
  type Run,
  schedulerIntervalMs,
} from './workload.ts';

/** A key that a commit has written. docs/internals/bullmq-layout.md describes the keys and their values. */
type Put = { readonly queue: string; readonly folder: string; readonly id: string; readonly value: string };
type JobRecord = {
  readonly data: Plan;
  readonly opts: { readonly attempts: number; readonly delay?: number };
  readonly timestamp: number;
  readonly initial: { readonly schedulerId?: string; readonly parent?: { id: string; queueKey: string } };
};
type QueueEvent = { event: string; jobId?: string; returnvalue?: [Run]; failedReason?: string };
type Status = {
  readonly claim?: { readonly deadline: number };
  readonly processedBy: string;
  readonly processedOn: number;
};

/** A lock as the commit at `revision` has last written it. `holder` is the name of a process. */
export type Lock = {
  readonly holder: string;
  readonly sinceMs: number;
  readonly deadlineMs: number;
  readonly revision: number;
};

/** `seenMs` is when the audit saw the commit, by `Date.now()`. */
export type Stall = {
  readonly job: AuditedJob;
  readonly start: number;
  readonly lock: Lock | null;
  readonly revision: number;
  readonly seenMs: number;
};

export type AuditedJob = {
  readonly name: string;
  readonly record: JobRecord;
  starts: number;
  stalls: number;
  /** The starts before an upsert replaced this job of a scheduler with a new one of the same id. */
  replacedStarts: number;
  /** The starts that were counted for the rate limit. */
  limitedStarts: number;
  finishedChildren: number;
  lock: Lock | null;
  finish: { readonly state: string; readonly start: number } | null;
};

/** Follows every commit to the queues. Workers remove finished jobs, so only the history shows what became of each. */
export class CommitAudit {
  readonly jobs: Map<string, AuditedJob> = new Map();
  /** The units that were stored. */
  readonly units: Set<string> = new Set();
  /** For each scheduler, its latest job, and the number of its jobs that have finished. */
  readonly schedulers: Map<string, { latest: AuditedJob; finishes: number }> = new Map();
  readonly stalls: Stall[] = [];
  /** How many jobs each process has finished. */
  readonly finishesOf: Map<string, number> = new Map();
  /** The last revision that was checked. The history must not be compacted beyond it. */
  revision = 0;
  /** The first problem that was found. */
  problem: string | null = null;
  /** Set this before the schedulers are removed. */
  maySchedulersStop = false;
  readonly checks = {
    added: new Check('no call adds its jobs twice', 'calls'),
    finished: new Check('no job starts or finishes after it has finished', 'starts and finishes'),
    holder: new Check('only the latest lock holder finishes a job', 'finishes'),
    attempts: new Check('a job gets exactly its attempts, and one more for each stall', 'jobs'),
    delays: new Check('no delayed job starts early', 'jobs'),
    whole: new Check('a flow or a bulk is stored whole, in one commit', 'flows and bulks'),
    parents: new Check(
      'a parent runs after its children, and reads all their results',
      'starts and finishes',
    ),
    stops: new Check('no scheduler stops', 'jobs with a successor'),
    doubles: new Check('no scheduler doubles', 'jobs'),
    rate: new Check('the rate limit holds', 'full windows'),
    largeFlows: new Check('a large flow across queues completes', 'flows'),
    logs: new Check('a long log is whole when its job completes', 'logs'),
  } as const;
  /** The lines of the jobs that have not finished. */
  readonly #logs = new Map<string, Set<string>>();
  #window = { count: 0, until: 0 };

  /** Runs until the signal is aborted. */
  async follow(client: QuorateClient, signal: AbortSignal): Promise<void> {
    try {
      for await (const { events } of client.watch({ prefix: '' }, { startRevision: 1, signal }).batches()) {
        for (const [revision, changes] of Map.groupBy(events, ({ entry }) => entry.modRevision)) {
          this.revision = revision;
          const puts = changes.filter(({ type }) => type === 'put');
          this.#checkCommit(puts.flatMap(({ entry }) => parsePut(entry.keyText(), entry.text())));
        }
      }
    } catch (error) {
      if (!signal.aborted) this.#observe(this.checks.finished, `the audit has failed with ${String(error)}`);
    }
  }

  #checkCommit(puts: readonly Put[]): void {
    const { job = [], status = [], events = [], log = [] } = Object.groupBy(puts, ({ folder }) => folder);
    // The lists check the backlog. If one of its jobs starts, it is an unknown job here.
    const added = job
      .filter(({ queue }) => queue !== 'backlog')
      .map((put) => newJob(jobName(put.queue, put.id), JSON.parse(put.value) as JobRecord));
    for (const [unit, jobs] of Map.groupBy(added, ({ record }) => record.data.unit)) {
      if (jobs[0]?.record.initial.schedulerId === undefined) this.#checkUnit(unit, jobs);
      else for (const scheduled of jobs) this.#checkScheduled(unit, scheduled);
    }
    for (const put of status) if (put.queue === 'limited') this.#checkRate(put);
    for (const put of log) this.#noteLine(put);
    for (const { queue, value } of events)
      for (const event of parseEvents(value)) this.#checkEvent(jobName(queue, event.jobId), event);
    // This comes last, because one commit can take a job from its holder and fetch it again.
    for (const put of status) this.#noteLock(put);
  }

  #noteLine({ queue, id, value }: Put): void {
    const name = jobName(queue, id);
    this.#logs.set(name, (this.#logs.get(name) ?? new Set<string>()).add(value));
  }

  #noteLock({ queue, id, value }: Put): void {
    const job = this.jobs.get(jobName(queue, id));
    if (job === undefined) return;
    const { claim, processedBy: holder, processedOn: sinceMs } = JSON.parse(value) as Status;
    job.lock = claim ? { holder, sinceMs, deadlineMs: claim.deadline, revision: this.revision } : null;
  }

  #checkUnit(unit: string, jobs: readonly AuditedJob[]): void {
    const size = jobs[0]?.record.data.size ?? 0;
    if (size > 1)
      this.#observe(this.checks.whole, jobs.length !== size && `${unit} has ${jobs.length} of ${size} jobs`);
    const isKnown =
      this.units.has(unit) || jobs.length > size || jobs.some(({ name }) => this.jobs.has(name));
    this.#observe(this.checks.added, isKnown && `${unit} or one of its ids is stored again`);
    this.units.add(unit);
    for (const job of jobs) this.jobs.set(job.name, job);
  }

  /** A scheduler's jobs form one chain: each is added after the one before has started, and is due at least an interval later. */
  #checkScheduled(scheduler: string, job: AuditedJob): void {
    const { latest, finishes = 0 } = this.schedulers.get(scheduler) ?? {};
    if (latest?.name === job.name && latest.finish === null) {
      latest.replacedStarts = latest.starts;
      return;
    }
    if (latest !== undefined) {
      // The distance need not be a multiple: as with Redis, an upsert after a missed time moves the phase.
      const isNext = latest.starts > 0 && slotOf(job) - slotOf(latest) >= schedulerIntervalMs;
      const problem = `${job.name} follows ${latest.name}, which has started ${latest.starts} times`;
      this.#observe(this.checks.doubles, !isNext && problem);
    }
    this.jobs.set(job.name, job);
    this.schedulers.set(scheduler, { latest: job, finishes });
  }

  /** As in Redis, a window of the rate limit opens with the first start after the last window. */
  #checkRate({ queue, id, value }: Put): void {
    const job = this.jobs.get(jobName(queue, id));
    const { attemptsStarted = 0, processedOn = 0 } = JSON.parse(value) as Record<string, number>;
    if (job === undefined || attemptsStarted === job.limitedStarts) return;
    job.limitedStarts = attemptsStarted;
    if (processedOn >= this.#window.until)
      this.#window = { count: 0, until: processedOn + rateLimit.duration };
    const count = (this.#window.count += 1);
    if (count >= rateLimit.max)
      this.#observe(this.checks.rate, count > rateLimit.max && `${job.name} is start ${count} of its window`);
  }

  #checkEvent(name: string, { event, returnvalue, failedReason = '' }: QueueEvent): void {
    if (event === 'removed' && this.maySchedulersStop) this.jobs.delete(name);
    if (!['active', 'stalled', 'completed', 'failed'].includes(event)) return;
    const job = this.jobs.get(name);
    if (job === undefined) return this.#observe(this.checks.finished, `the unknown job ${name} is ${event}`);
    this.#observe(
      this.checks.finished,
      job.finish !== null && `${name} is ${event} after it has ${job.finish.state}`,
    );
    if (event === 'stalled') this.#noteStall(job);
    else if (event === 'active') this.#checkStart(job);
    else this.#checkEnd(job, event, returnvalue?.[0] ?? parseFailure(failedReason));
  }

  #noteStall(job: AuditedJob): void {
    job.stalls += 1;
    this.stalls.push({
      job,
      start: job.starts,
      lock: job.lock,
      revision: this.revision,
      seenMs: Date.now(),
    });
  }

  #checkStart(job: AuditedJob): void {
    const { name, record, finishedChildren } = job;
    job.starts += 1;
    if (record.data.children > 0) {
      const problem = `${name} starts after ${finishedChildren} of ${record.data.children} children`;
      this.#observe(this.checks.parents, finishedChildren !== record.data.children && problem);
    }
    // The job has started before its commit is seen here, so a slow machine cannot fail this check.
    const earlyMs = record.timestamp + (record.opts.delay ?? 0) - Date.now();
    if (job.starts === 1 && record.opts.delay)
      this.#observe(this.checks.delays, earlyMs > 0 && `${name} starts ${earlyMs} ms early`);
  }

  #checkEnd(job: AuditedJob, state: string, run: Run | string): void {
    const { name, record, starts, stalls } = job;
    if (typeof run === 'string') return this.#observe(this.checks.attempts, `${name} has failed with ${run}`);
    const { data, opts, initial } = record;
    job.finish = { state, start: run.start };
    if (job.lock !== null)
      this.finishesOf.set(job.lock.holder, (this.finishesOf.get(job.lock.holder) ?? 0) + 1);
    this.#checkLargeEnd(job, state, run);
    const isHolder = run.start === starts - job.replacedStarts;
    this.#observe(this.checks.holder, !isHolder && `start ${run.start} of ${starts} has finished ${name}`);
    const expected =
      data.failures < opts.attempts ? `completed in ${data.failures + 1}` : `failed in ${opts.attempts}`;
    const actual = `${state} in ${starts - stalls}`;
    this.#observe(this.checks.attempts, actual !== expected && `${name} has ${actual}, not ${expected}`);
    if (data.children > 0) {
      const problem = `${name} has read ${run.children} of ${data.children} children`;
      this.#observe(this.checks.parents, run.children !== data.children && problem);
    }
    const parent =
      initial.parent && this.jobs.get(jobName(queueOf(initial.parent.queueKey), initial.parent.id));
    if (parent !== undefined) parent.finishedChildren += 1;
    const scheduler = this.schedulers.get(data.unit);
    if (scheduler === undefined || this.maySchedulersStop) return;
    scheduler.finishes += 1;
    this.#observe(this.checks.stops, scheduler.latest === job && `${name} has finished without a successor`);
  }

  #checkLargeEnd({ name, record: { data } }: AuditedJob, state: string, { start }: Run): void {
    if (data.children === largeFlowChildren)
      this.#observe(this.checks.largeFlows, state !== 'completed' && `${name} has ${state}`);
    if (data.logLines === undefined) return;
    const stored = this.#logs.get(name);
    this.#logs.delete(name);
    const lines = Array.from({ length: data.logLines }, (_, line) => logLine(start, line));
    const missing = lines.find((line) => !stored?.has(line));
    this.#observe(this.checks.logs, missing !== undefined && `the log of ${name} lacks "${missing}"`);
  }

  #observe(check: Check, problem: string | false): void {
    const located = problem === false ? null : `${problem}, at revision ${this.revision}`;
    check.observe(located);
    this.problem ??= located;
  }
}

function newJob(name: string, record: JobRecord): AuditedJob {
  return {
    name,
    record,
    starts: 0,
    stalls: 0,
    replacedStarts: 0,
    limitedStarts: 0,
    finishedChildren: 0,
    lock: null,
    finish: null,
  };
}

/** The id of a scheduler's job ends with its due time. */
function slotOf({ name }: AuditedJob): number {
  return Number(name.split(':').at(-1));
}

function queueOf(qualifiedName: string): string {
  return qualifiedName.replace('bull:', '');
}

function parsePut(key: string, value: string): Put[] {
  const [, queue, folder, id] = key.split('/');
  if (queue === undefined || folder === undefined || id === undefined) return [];
  return [{ queue: queueOf(queue), folder, id, value }];
}

/** The most frequent events are stored as lists of their values. */
function parseEvents(value: string): QueueEvent[] {
  return (JSON.parse(value || '[]') as (QueueEvent | [string, string, [Run]])[]).map((event) =>
    Array.isArray(event) ? { event: event[0], jobId: event[1], returnvalue: event[2] } : event,
  );
}

/** Returns the text itself if it is not from a planned failure. */
function parseFailure(reason: string): Run | string {
  return reason.startsWith('{') ? (JSON.parse(reason) as Run) : reason;
}
