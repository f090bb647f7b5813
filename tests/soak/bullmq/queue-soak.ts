import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { eventually } from '../../system/harness/eventually.ts';
import { Check } from '../shared/check.ts';
import { readJournals } from '../shared/journal.ts';
import { checkLevels } from '../shared/journal-checks.ts';
import { tell } from '../shared/soak-steps.ts';
import { CommitAudit } from './commit-audit.ts';
import type { Deployment } from './deployment.ts';
import { checkLeftovers, checkOutcomes, checkResults, checkSpecialWorkers } from './final-checks.ts';
import { KeyLevels } from './key-levels.ts';
import { QueueFaults } from './queue-faults.ts';
import { checkRepeatedCalls, checkStalls } from './timing-checks.ts';
import { schedulerNames } from './workload.ts';

/** A start of a process costs much more CPU than its load, so faults keep this distance. */
const faultEveryMaxMs = 12_000;
/** A shared store has one host, which must live long to show a leak. So hosts are killed only in this first part of the run. */
const sharedHostKillsUntil = 0.4;
const samplesPerRun = 150;

export type QueueSoakOptions = {
  /** It has the journals. */
  readonly directory: string;
  readonly durationMs: number;
  readonly seed: number;
  /** Whether memory and live keys are sampled and judged. */
  readonly hasLevels: boolean;
  /** Whether stalls and timeouts that no fault explains fail the run. They are printed in any case. */
  readonly hasTiming: boolean;
};

/** One run of the workload under faults. */
export class QueueSoak {
  readonly #deployment: Deployment;
  readonly #options: QueueSoakOptions;
  readonly #audit = new CommitAudit();
  readonly #faults: QueueFaults;
  readonly #keys: KeyLevels;

  constructor(deployment: Deployment, options: QueueSoakOptions) {
    this.#deployment = deployment;
    this.#options = options;
    this.#faults = new QueueFaults(deployment, this.#audit, options.seed);
    this.#keys = new KeyLevels(deployment.observer);
  }

  /** Resolves to the checks. The run ends early if a commit breaks a rule. */
  async run(): Promise<readonly Check[]> {
    const completion = new Check('the run ends without an unexpected error or warning', 'faults');
    const checks = [completion, ...Object.values(this.#audit.checks)];
    const ending = new AbortController();
    let following: Promise<void> | undefined;
    try {
      await this.#deployment.start();
      following = this.#audit.follow(this.#deployment.observer, ending.signal);
      for (const name of schedulerNames)
        await eventually(`${name} is upserted`, async () =>
          this.#deployment.steady.process.call('upsertScheduler', name),
        );
      await this.#runFaults();
      checks.push(...(await this.#finish()));
      ending.abort();
      await this.#closeAll();
    } catch (error) {
      const printed = [...this.#deployment.running].map(({ process }) => process.errors);
      completion.observe(`${inspect(error)}\n${printed.join('')}`, 0);
    }
    ending.abort();
    await following;
    for (const count of this.#faults.counts.values()) completion.observe(null, count);
    await this.#printCounts();
    const { times } = this.#faults;
    const timing = [
      checkStalls(this.#audit.stalls, times),
      await checkRepeatedCalls(this.#options.directory, times),
    ];
    if (this.#options.hasTiming) checks.push(...timing);
    return this.#options.hasLevels ? [...checks, ...(await this.#checkLevels())] : checks;
  }

  async #runFaults(): Promise<void> {
    const { durationMs, hasLevels } = this.#options;
    const [deployment, faults] = [this.#deployment, this.#faults];
    const samplePauseMs = durationMs / samplesPerRun;
    const startedMs = performance.now();
    const elapsed = (): number => (performance.now() - startedMs) / durationMs;
    const isOver = (): boolean => elapsed() >= 1 && faults.hasRunAll;
    const injectFaults = async (): Promise<void> => {
      while (!isOver()) {
        const maySpare =
          deployment.setup === 'members' || (elapsed() > sharedHostKillsUntil && faults.hasRunAll);
        if (hasLevels && faults.spared === null && maySpare) {
          faults.spared = await deployment.host();
          await faults.spared.process.call('startSampling', 'host', samplePauseMs);
        }
        const distance = sleep(Math.min(faultEveryMaxMs, durationMs / 20));
        tell(await faults.next());
        await faults.settle();
        await distance;
      }
    };
    await faults.settle();
    if (!hasLevels) return injectFaults();
    await deployment.steady.process.call('startSampling', 'guest', samplePauseMs);
    const ending = new AbortController();
    const sampleKeys = async (): Promise<void> => {
      for (; !ending.signal.aborted; await Promise.allSettled([sleep(samplePauseMs, undefined, ending)]))
        await this.#keys.sample();
    };
    await Promise.all([injectFaults().finally(() => ending.abort()), sampleKeys()]);
    for (const { process } of deployment.running) await process.call('stopSampling');
  }

  /** Stops the producers and schedulers, and lets the workers empty the queues. */
  async #finish(): Promise<readonly Check[]> {
    const { running, steady, observer, setup } = this.#deployment;
    await Promise.all([...running].map(async ({ process }) => process.call('stopProducer')));
    await this.#awaitAudit();
    this.#audit.maySchedulersStop = true;
    await eventually('the schedulers are removed', async () => steady.process.call('removeSchedulers'));
    await this.#faults.until('the queues become empty', async () =>
      assert.equal(await steady.process.call('countUnfinished'), 0),
    );
    await Promise.all([...running].map(async ({ process }) => process.call('closeWorker')));
    await eventually('the finished jobs and the backlog are removed', async () =>
      steady.process.call('removeJobs'),
    );
    await this.#awaitAudit();
    const { directory } = this.#options;
    return [
      ...(await checkOutcomes(directory, this.#audit)),
      ...(await checkResults(directory, this.#audit)),
      ...checkSpecialWorkers(setup, this.#audit),
      await checkLeftovers(observer),
    ];
  }

  async #awaitAudit(): Promise<void> {
    const { revision } = await this.#deployment.observer.rangePage({ prefix: '' }, { countOnly: true });
    await this.#faults.until('the audit is up to date', () => assert.ok(this.#audit.revision >= revision));
  }

  /** Hosts close last, so that no other process waits for a store that is gone. */
  async #closeAll(): Promise<void> {
    const { running, members } = this.#deployment;
    const hosts = members.length > 0 ? members : [await this.#deployment.host()];
    for (const group of [[...running].filter((each) => !hosts.includes(each)), hosts])
      await Promise.all(group.map(async ({ process }) => process.end('close')));
  }

  async #printCounts(): Promise<void> {
    const adds = Map.groupBy(await readJournals(this.#options.directory, 'add'), ({ outcome }) => outcome);
    const jobs = [...this.#audit.jobs.values()];
    const counts = [
      ...this.#faults.counts,
      ...Array.from(adds, ([outcome, { length }]) => [`calls with the outcome ${outcome}`, length] as const),
      ['jobs that stalled', jobs.filter(({ stalls }) => stalls > 0).length],
      ['jobs that were retried', jobs.filter(({ starts, stalls }) => starts - stalls > 1).length],
    ];
    for (const [name, count] of counts) console.log(`${String(count).padStart(7)} ${name}`);
  }

  async #checkLevels(): Promise<readonly Check[]> {
    const samples = Object.groupBy(await readJournals(this.#options.directory, 'sample'), ({ role }) => role);
    const { host = [], guest = [] } = samples;
    return [...checkLevels('host', host), ...checkLevels('guest', guest), ...this.#keys.checks()];
  }
}
