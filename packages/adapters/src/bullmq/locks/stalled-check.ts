import { proveWritable, type Suspect, takeStalled } from '../operations/stalled.ts';
import { isTransient, pause, pauseAfter } from '../runner/outages.ts';
import { nameIn, type Status } from '../store/layout.ts';
import type { QueueReader } from '../store/queue-reader.ts';
import type { QueueOperation } from '../store/queue-transaction.ts';
import type { FetchPause } from './fetch-pause.ts';

/** After an outage, living workers get this long to reconnect and renew their claims. */
const graceMaxMs = 5_000;
const graceMinMs = 1_000;
const probeIntervalMs = 100;
/** A request that takes longer counts as an outage, because renewals may have waited as long. */
const answerMaxMs = 1_000;
/**
 * One probe, which is a read that tests the store, adds at most this much to the grace period, because the store may have
 * answered only at its end.
 */
const probeCreditMaxMs = 250;

/** Neither function waits through an outage without a limit, because a look from before an outage must not count after it. */
export type StalledCheckAccess = {
  read<Result>(query: (reader: QueueReader) => Promise<Result>): Promise<Result>;
  submit<Result>(operation: QueueOperation<Result>): Promise<Result>;
  /** Whether this worker is committing the end of that job. */
  isFinishing(id: string): boolean;
  readonly fetchPause: FetchPause;
};

export type StalledCheckOptions = {
  readonly stalledInterval: number;
  readonly maxStalledCount: number;
};

/**
 * Takes jobs away from workers that have stopped renewing their claims. That needs two looks: the first finds an overdue
 * claim, and the second finds it unchanged after quick answers of the store have added up to a grace period. A slow answer
 * adds nothing, because a blocked process cannot know whether the store was blocked too. After a failed request, the check starts again.
 */
export class StalledCheck {
  readonly #access: StalledCheckAccess;
  readonly #options: StalledCheckOptions;
  /** The last time at which a request was slow or has failed, by `performance.now()`. */
  #outageMs = -Infinity;
  /** Before its first look, the check cannot know whether an outage has just ended. */
  #hasScanned = false;
  /** Whether this run has a reason to pause the claims: a failed request, or an overdue claim that two reads have found unchanged. */
  #mayPauseFetching = false;

  constructor(access: StalledCheckAccess, options: StalledCheckOptions) {
    this.#access = access;
    this.#options = options;
  }

  /** Resolves to the ids of the jobs that it has put back. Waits through outages until the signal is aborted. */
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

  /** Asks for fetchPause if requests are slow and the process itself blocks. They would not help against a slow store. */
  async #watchEventLoop(signal: AbortSignal): Promise<void> {
    const startMs = performance.now();
    while (!signal.aborted) {
      const pauseMs = performance.now();
      await pause(probeIntervalMs, signal);
      const wasBlocked = performance.now() - pauseMs > probeIntervalMs + probeCreditMaxMs;
      if (wasBlocked && this.#mayPauseFetching && this.#outageMs > startMs) this.#access.fetchPause.request(this);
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
    // A claim that expires after the grace period's planned end may have expired only because the store was blocked.
    const latest = Date.now() + graceMaxMs;
    const isOverdue = ({ deadline }: Suspect): boolean => deadline < Math.min(Date.now(), latest);
    // A worker that computes ends its jobs late, and must not pause its claims to check on itself.
    const others = active.filter(({ id }) => !this.#access.isFinishing(id));
    if (!others.some(isOverdue)) return [];
    // A slow look can show jobs that have ended since.
    const suspects = await this.#timed(this.#access.read(async (reader) => stillUnchanged(reader, others)));
    if (!suspects.some(isOverdue)) return [];
    this.#mayPauseFetching = true;
    await this.#timed(this.#access.submit(proveWritable(keys)));
    // A worker that checks more often than the grace period lasts cannot miss an outage, so it need not wait as long.
    const usualMs = Math.min(Math.max(stalledInterval, graceMinMs), graceMaxMs);
    const isAfterOutage = mayFollowOutage || performance.now() - this.#outageMs < graceMaxMs;
    for (let seenMs = 0, graceMs = isAfterOutage ? graceMaxMs : usualMs; seenMs < graceMs; ) {
      // Each probe reads one overdue job, so that a check without quick answers still ends when others have recovered the jobs.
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
    // The other claims of a dead worker have usually run out meanwhile, and were unchanged for as long.
    const overdue = suspects.filter(isOverdue);
    const outcomes = await Promise.allSettled(
      overdue.map(async (suspect) => this.#access.submit(takeStalled(keys, suspect, maxStalledCount))),
    );
    const taken = overdue.filter(
      (_, index) => outcomes[index]?.status === 'fulfilled' && outcomes[index].value,
    );
    const failed = outcomes.find((outcome) => outcome.status === 'rejected');
    // Report what has been taken. The next check meets the failure again if it lasts.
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

/** The active jobs, newest first, so that the oldest ends up at the front of the queue. */
async function activeJobs(reader: QueueReader): Promise<Suspect[]> {
  const entries = await reader.list({ prefix: reader.keys.index('active') }, { keysOnly: true });
  return readSuspects(reader, entries.map((entry) => nameIn(entry.keyText())).reverse());
}

async function stillUnchanged(reader: QueueReader, suspects: readonly Suspect[]): Promise<Suspect[]> {
  const versions = new Map(suspects.map(({ id, version }) => [id, version]));
  const current = await readSuspects(reader, [...versions.keys()]);
  return current.filter(({ id, version }) => version === versions.get(id));
}

/** Leaves out the jobs that are not active. */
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
