import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { type RandomStream, seededRandom } from '@quorate/raft/testing';
import { eventually, HopelessError } from '../../system/harness/eventually.ts';
import type { CommitAudit } from './commit-audit.ts';
import type { Deployment, Running } from './deployment.ts';
import { type FaultTime, FaultTimes } from './fault-times.ts';
import type { Load } from './program.ts';
import { schedulerNames } from './workload.ts';

/** Longer than a producer's timeout. The first round has only this pause, so that a short run stays short. */
const usualPauseMs = 3_500;
/** The longest one outlasts the timeout of a client's request. */
const pausesMs = [500, usualPauseMs, usualPauseMs, 8_000, 20_000];

/** The faults of a run. Each round has every fault once, in random order. */
export class QueueFaults {
  /** How often each fault has happened. */
  readonly counts: Map<string, number> = new Map();
  readonly times: FaultTimes = new FaultTimes();
  /** A host whose memory is sampled. It is paused, but not killed. */
  spared: Running | null = null;
  readonly #deployment: Deployment;
  readonly #audit: CommitAudit;
  readonly #random: RandomStream;
  #round: string[] = [];
  #compacted = 0;
  /** How many jobs each process had finished when the last fault had settled. */
  #settledFinishes: ReadonlyMap<string, number> = new Map();
  readonly #faults: Readonly<Record<string, () => Promise<void>>> = {
    'worker is killed': async () => this.#killWorker(),
    'worker is paused': async () => this.#pauseWorker(),
    'producer is killed': async () => this.#killProducer(),
    'producer is paused': async () => this.#pauseProducer(),
    'host is killed': async () => this.#killHost(),
    'host is paused': async () => this.#pauseHost(),
    'majority is killed': async () => this.#killMajority(),
  };

  constructor(deployment: Deployment, audit: CommitAudit, seed: number) {
    this.#deployment = deployment;
    this.#audit = audit;
    this.#random = seededRandom(seed);
  }

  get hasRunAll(): boolean {
    return this.#possible().every((name) => this.counts.has(name));
  }

  /** Runs the next fault, and resolves to its name when all processes run again. */
  async next(): Promise<string> {
    const possible = this.#possible();
    this.#round = this.#round.filter((name) => possible.includes(name));
    if (this.#round.length === 0) this.#round = [...this.#random.shuffled(possible)];
    const name = this.#round.pop() ?? '';
    await this.#faults[name]?.();
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
    return name;
  }

  /** Waits until every worker, producer and scheduler has made progress, and then compacts. */
  async settle(): Promise<void> {
    const countSteps = async (): Promise<Map<string, number>> => {
      const steps = new Map(
        schedulerNames.map((name) => [
          `the scheduler ${name}`,
          this.#audit.schedulers.get(name)?.finishes ?? 0,
        ]),
      );
      for (const { name, process, loads } of this.#deployment.running)
        for (const load of loads.filter((each) => each !== 'computing'))
          steps.set(`the ${load} of ${name}`, await process.call('steps', load));
      return steps;
    };
    const before = await countSteps();
    await this.until('all workers, producers and schedulers make progress', async () => {
      for (const [name, count] of await countSteps())
        assert.ok(count > (before.get(name) ?? 0), `${name} stays at ${count}`);
    });
    // Its jobs take seconds, so those since the fault before count. Otherwise it would slow down the faults.
    for (const { name } of this.#withLoad('computing'))
      await this.until(`${name} makes progress`, () =>
        assert.ok((this.#audit.finishesOf.get(name) ?? 0) > (this.#settledFinishes.get(name) ?? 0)),
      );
    this.#settledFinishes = new Map(this.#audit.finishesOf);
    await this.#compact();
  }

  /** Like `eventually`, but ends as soon as the audit has found a problem, or a process has printed an error. */
  async until(what: string, probe: () => Promise<void> | void): Promise<void> {
    await eventually(what, async () => {
      if (this.#audit.problem !== null) throw new HopelessError(this.#audit.problem);
      for (const { name, process } of this.#deployment.running)
        if (process.errors !== '') throw new HopelessError(`${name} has printed an error`);
      await probe();
    });
  }

  #possible(): readonly string[] {
    const names = Object.keys(this.#faults);
    if (this.#deployment.setup === 'members') return names;
    return names.filter(
      (name) => name !== 'majority is killed' && (name !== 'host is killed' || !this.spared),
    );
  }

  async #killWorker(): Promise<void> {
    const victim = await this.#guest('worker');
    await victim.process.call('hold');
    await this.#burst(this.#deployment.steady);
    // The other kinds of workers die in addition. Not in the first round, because the computing worker's locks last long.
    const others = this.hasRunAll ? this.#withLoad(this.#random.pick(['old', 'computing'] as const)) : [];
    await this.#replace([victim, ...others]);
  }

  /** The worker wakes up with a job that another worker has begun, and with a compacted history. */
  async #pauseWorker(): Promise<void> {
    const victim = await this.#guest('worker');
    const job = await victim.process.call('hold');
    await this.#burst(this.#deployment.steady);
    await this.#whilePaused(victim, async () => {
      if (this.hasRunAll) await this.#pause();
      await this.until(`another worker takes ${job}`, () =>
        assert.ok((this.#audit.jobs.get(job)?.starts ?? 0) > 1),
      );
      await this.#compact();
    });
    await victim.process.call('release');
  }

  async #killProducer(): Promise<void> {
    const victim = await this.#guest('producer');
    await this.#burst(victim);
    await this.#replace([victim]);
  }

  async #pauseProducer(): Promise<void> {
    const victim = this.#random.pick([await this.#guest('producer'), this.#deployment.steady]);
    await this.#burst(victim);
    await this.#whilePaused(victim, async () => {
      await this.#pause();
      await this.#compact();
    });
  }

  async #killHost(): Promise<void> {
    const deployment = this.#deployment;
    const victim = deployment.setup === 'shared' ? await deployment.host() : this.#mortalMembers()[0];
    assert.ok(victim !== undefined);
    if (deployment.setup === 'members') await deployment.makeLeader(victim);
    await this.#burst(deployment.steady);
    await this.#replaceHosts([victim]);
  }

  async #pauseHost(): Promise<void> {
    const victim = await this.#deployment.host();
    await this.#burst(this.#deployment.steady);
    const outage = this.times.begin('outage', null);
    await this.#whilePaused(victim, async () => this.#pause());
    await this.#awaitEnd(outage);
  }

  async #killMajority(): Promise<void> {
    await this.#burst(this.#deployment.steady);
    await this.#replaceHosts(this.#mortalMembers().slice(0, 2), async () => this.#pause());
  }

  async #replace(victims: readonly Running[], meanwhile?: () => Promise<unknown>): Promise<void> {
    for (const { name } of victims) this.times.begin('kill', name);
    await this.#deployment.replace(victims, meanwhile);
  }

  /** The outage can end before the replacements run. */
  async #replaceHosts(victims: readonly Running[], meanwhile?: () => Promise<void>): Promise<void> {
    const outage = this.times.begin('outage', null);
    const killed = Promise.all(victims.map(async ({ process }) => process.ended));
    await Promise.all([this.#replace(victims, meanwhile), killed.then(async () => this.#awaitEnd(outage))]);
  }

  async #awaitEnd(outage: FaultTime): Promise<void> {
    await this.#deployment.observer.get('any');
    outage.untilMs = Date.now();
  }

  async #whilePaused({ name, process }: Running, work: () => Promise<void>): Promise<void> {
    const pause = this.times.begin('pause', name);
    process.signal('SIGSTOP');
    await work();
    process.signal('SIGCONT');
    pause.untilMs = Date.now();
  }

  #withLoad(load: Load): readonly Running[] {
    return [...this.#deployment.running].filter(({ loads }) => loads.includes(load));
  }

  #mortalMembers(): readonly Running[] {
    return this.#random.shuffled(this.#deployment.members.filter((member) => member !== this.spared));
  }

  /** A process that has only this load, and does not host. */
  async #guest(load: Load): Promise<Running> {
    const host = await this.#deployment.host();
    const all = [...this.#deployment.running];
    return this.#random.pick(all.filter((each) => each !== host && each.loads.join() === load));
  }

  /** Resolves while the new jobs are being stored, fetched or finished. */
  async #burst({ process }: Running): Promise<void> {
    await process.call('burst');
    await sleep(this.#random.integer(this.#random.pick([10, 60])));
  }

  async #pause(): Promise<void> {
    await sleep(this.hasRunAll ? this.#random.pick(pausesMs) : usualPauseMs);
  }

  async #compact(): Promise<void> {
    if (this.#audit.revision === this.#compacted) return;
    this.#compacted = this.#audit.revision;
    await this.#deployment.observer.compact(this.#compacted);
  }
}
