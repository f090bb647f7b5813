import { proveWritable, type Suspect, takeStalled } from '../operations/stalled.ts';
import { isTransient, pause, pauseAfter } from '../runner/outages.ts';
import { nameIn, type Status } from '../store/layout.ts';
import type { QueueReader } from '../store/queue-reader.ts';
import type { QueueOperation } from '../store/queue-transaction.ts';
import type { FetchPause } from './fetch-pause.ts';

/**
 * The grace period is the time that living workers get to reconnect and renew their expired locks. After an outage, it
 * is this long.
 */
const graceMaxMs = 5_000;
const graceMinMs = 1_000;
const probeIntervalMs = 100;
/**
 * A request that takes longer than this counts as an outage, because other workers' renewals may have been delayed as
 * long.
 */
const answerMaxMs = 1_000;
/**
 * During the grace period, the check reads from the store repeatedly. One such *probe* counts for at most this much of
 * the period, because the store may have been unavailable until just before it answered.
 */
const probeCreditMaxMs = 250;

/**
 * `read` and `submit` must time out in an outage. Otherwise the check could act on locks that it has read before the
 * outage.
 */
export type StalledCheckAccess = {
  read<Result>(query: (reader: QueueReader) => Promise<Result>): Promise<Result>;
  submit<Result>(operation: QueueOperation<Result>): Promise<Result>;
  /** Whether this worker is just committing that job's completion, failure or retry. */
  isFinishing(id: string): boolean;
  readonly fetchPause: FetchPause;
};

export type StalledCheckOptions = {
  readonly stalledInterval: number;
  readonly maxStalledCount: number;
};

/**
 * BullMQ's check for stalled jobs, which takes jobs away from workers that have stopped renewing their locks.
 *
 * The check first scans the active jobs for expired locks. It then waits for a grace period, and takes only the jobs
 * that are still unchanged. Only time in which the store answers quickly counts for that period: after a slow answer,
 * the check cannot know whether other workers could reach the store. After a failed request, the check starts again.
 */
export class StalledCheck {
  readonly #access: StalledCheckAccess;
  readonly #options: StalledCheckOptions;
  /** The last time at which a request was slow or has failed, by `performance.now()`. */
  #outageMs = -Infinity;
  /** False before the first scan of the active jobs. The check must then assume that an outage has just ended. */
  #hasScanned = false;
  /**
   * Whether this check may pause the workers' fetches. It may once a request has failed, or two reads have found the
   * same expired lock.
   */
  #mayPauseFetching = false;

  constructor(access: StalledCheckAccess, options: StalledCheckOptions) {
    this.#access = access;
    this.#options = options;
  }

  /**
   * Resolves to the ids of the stalled jobs that were moved back to `waiting`. Retries through outages until the signal
   * is aborted.
   */
  async run(signal: AbortSignal): Promise<string[]> {
    this.#mayPauseFetching = false;
    const ending = new AbortController();
    const watching = this.#watchEventLoop(ending.signal);
    try {
      return await this.#checkThroughOutages(signal);
    } finally {
      ending.abort();
      await watching;
    }
  }

  /**
   * Pauses the fetching of jobs if this process's blocked event loop makes the store's answers slow, because the check
   * for stalled jobs needs quick answers. If the store itself is slow, a pause would not help.
   */
  async #watchEventLoop(signal: AbortSignal): Promise<void> {
    const startMs = performance.now();
    while (!signal.aborted) {
      const pauseMs = performance.now();
      await pause(probeIntervalMs, signal);
      const wasBlocked = performance.now() - pauseMs > probeIntervalMs + probeCreditMaxMs;
      if (wasBlocked && this.#mayPauseFetching && this.#outageMs > startMs)
        this.#access.fetchPause.request(this);
    }
    this.#access.fetchPause.withdraw(this);
  }

  async #checkThroughOutages(signal: AbortSignal): Promise<string[]> {
    while (!signal.aborted) {
      try {
        return await this.#check(signal);
      } catch (error) {
        this.#outageMs = performance.now();
        this.#mayPauseFetching = true;
        await pauseAfter(error, signal);
        if (!isTransient(error) && !signal.aborted) throw error;
      }
    }
    return [];
  }

  async #check(signal: AbortSignal): Promise<string[]> {
    const { stalledInterval, maxStalledCount } = this.#options;
    const { keys, active } = await this.#timed(
      this.#access.read(async (reader) => ({ keys: reader.keys, active: await activeJobs(reader) })),
    );
    const mayFollowOutage = !this.#hasScanned;
    this.#hasScanned = true;
    // Ignore locks that expire after the planned end of the grace period. They may expire only because the store is
    // blocked.
    const latest = Date.now() + graceMaxMs;
    const isOverdue = ({ deadline }: Suspect): boolean => deadline < Math.min(Date.now(), latest);
    // Skip the jobs whose completion or failure this worker is just committing. Their locks can expire if the event
    // loop is blocked, but that is no reason to pause fetching.
    const others = active.filter(({ id }) => !this.#access.isFinishing(id));
    if (!others.some(isOverdue)) return [];
    // If the scan was slow, some of its jobs may have finished since, so read them again.
    const suspects = await this.#timed(this.#access.read(async (reader) => stillUnchanged(reader, others)));
    if (!suspects.some(isOverdue)) return [];
    this.#mayPauseFetching = true;
    await this.#timed(this.#access.submit(proveWritable(keys)));
    // With a short `stalledInterval`, this worker would have noticed any outage. So if it has seen none, a shorter
    // grace period is enough.
    const usualMs = Math.min(Math.max(stalledInterval, graceMinMs), graceMaxMs);
    const isAfterOutage = mayFollowOutage || performance.now() - this.#outageMs < graceMaxMs;
    for (let seenMs = 0, graceMs = isAfterOutage ? graceMaxMs : usualMs; seenMs < graceMs; ) {
      // Each probe reads one job with an expired lock. So even if no answer is quick, the loop ends once other workers
      // have recovered the jobs.
      const probed = suspects.find(isOverdue);
      if (probed === undefined) return [];
      const probeMs = performance.now();
      const version = await this.#timed(
        pause(probeIntervalMs, signal).then(async () =>
          this.#access.read(async (reader) => reader.text(keys.status(probed.id))),
        ),
      );
      if (signal.aborted) return [];
      if (version !== probed.version) suspects.splice(suspects.indexOf(probed), 1);
      if (this.#outageMs > probeMs) graceMs = graceMaxMs;
      else seenMs += Math.min(performance.now() - probeMs, probeCreditMaxMs);
    }
    // A dead worker's other locks have usually expired during the grace period. Take those jobs too, if they are
    // unchanged.
    const overdue = suspects.filter(isOverdue);
    const outcomes = await Promise.allSettled(
      overdue.map(async (suspect) => this.#access.submit(takeStalled(keys, suspect, maxStalledCount))),
    );
    const taken = overdue.filter(
      (_, index) => outcomes[index]?.status === 'fulfilled' && outcomes[index].value,
    );
    const failed = outcomes.find((outcome) => outcome.status === 'rejected');
    // If some jobs were taken, return their ids despite a failure. If the error lasts, the next check reports it.
    if (failed !== undefined && taken.length === 0) throw failed.reason;
    return taken.map(({ id }) => id);
  }

  async #timed<Result>(request: Promise<Result>): Promise<Result> {
    const startMs = performance.now();
    const result = await request;
    if (performance.now() - startMs > answerMaxMs) this.#outageMs = performance.now();
    return result;
  }
}

/**
 * Reads the active jobs, newest first. Each stalled job moves to the front of the queue, so the oldest one then runs
 * first.
 */
async function activeJobs(reader: QueueReader): Promise<Suspect[]> {
  const entries = await reader.list({ prefix: reader.keys.index('active') }, { keysOnly: true });
  return readSuspects(reader, entries.map((entry) => nameIn(entry.keyText())).reverse());
}

async function stillUnchanged(reader: QueueReader, suspects: readonly Suspect[]): Promise<Suspect[]> {
  const versions = new Map(suspects.map(({ id, version }) => [id, version]));
  const current = await readSuspects(reader, [...versions.keys()]);
  return current.filter(({ id, version }) => version === versions.get(id));
}

/** Reads the statuses of jobs, and returns only those that are still active. */
async function readSuspects(reader: QueueReader, ids: readonly string[]): Promise<Suspect[]> {
  const { client, keys, callOptions } = reader;
  const stored =
    ids.length === 0
      ? []
      : await client.getMany(
          ids.map((id) => keys.status(id)),
          { chunked: true, ...callOptions },
        );
  return ids.flatMap((id, index) => {
    const version = stored[index]?.text() ?? 'null';
    const status = JSON.parse(version) as Status | null;
    return status?.state === 'active' ? [{ id, version, deadline: status.claim?.deadline ?? 0 }] : [];
  });
}
