import { type RandomStream, seededRandom } from '@quorate/raft/testing';
import { KeyDeletions } from '../checkers/key-deletions.ts';
import { checkKeyExpiry, isDeletionStalled } from '../checkers/key-expiry.ts';
import { Cluster } from '../cluster/cluster.ts';
import { durableMemoryMedium, EngineHost, volatileMedium } from '../cluster/engine-host.ts';
import { Audience, type Report, type Violation } from '../cluster/run-observer.ts';
import { Kernel } from '../kernel/kernel.ts';
import type { Trace } from '../kernel/trace.ts';
import type { DowntimePlan, Outage } from '../plan/draw-downtime.ts';
import type { ClusterPlan, RunPlan } from '../plan/plan.ts';
import type { RunParts } from '../workload/programs.ts';
import { halt } from './halt.ts';
import { KeyProber } from './key-prober.ts';

/** Apart from the outage itself, the writes before it and the calls after it must end within this time. */
const serviceMaxMs = 120_000;

export type DowntimeResult = { readonly violation: Violation | null; readonly hadSlowTransfer: boolean };

/**
 * Takes a cluster with the settings, the disks, the clock rates and the constant network faults of the plan through its
 * outages, and judges when its keys expire. The members run this release, and have neither a quota nor users.
 */
export async function runDowntime(
  drawn: RunPlan,
  { outages }: DowntimePlan,
  lines: Trace,
): Promise<DowntimeResult> {
  const plan: ClusterPlan = {
    ...drawn,
    spares: 0,
    // Only check-quorum tells a leader that it is cut off, and every server has it.
    checkQuorum: drawn.checkQuorum || outages.some(({ kind }) => kind === 'partition'),
    clockRates: drawn.clockRates.slice(0, drawn.members),
    access: { users: 0 },
    versions: undefined,
    quotaBytes: undefined,
    memberLimits: undefined,
    balancer: undefined,
  };
  const kernel = new Kernel();
  const trace = lines.on(kernel);
  const outcome: { violation: Violation | null; isDone: boolean } = { violation: null, isDone: false };
  const report: Report = (violation) => {
    outcome.violation ??= violation;
  };
  const broken = (error: unknown): void => {
    const explanation = error instanceof Error ? (error.stack ?? error.message) : String(error);
    report({ property: 'broken-run', explanation });
  };
  const mediumOf = drawn.engine === 'memory' ? volatileMedium : durableMemoryMedium;
  const deletions = new KeyDeletions(kernel);
  const cluster = new Cluster({
    plan,
    kernel,
    trace,
    audience: new Audience([deletions]),
    engineHostOf: (host) => new EngineHost(mediumOf(), seededRandom(plan.seed, `engine.${host}`)),
    judgeEnd: ({ identity }, { error }) => {
      report({ property: 'member-failure', explanation: `${identity.name} ended itself: ${error.stack}` });
      return 'lost';
    },
  });
  kernel.schedule(0, () => {
    new Downtime({ kernel, trace, cluster }, deletions, report)
      .run(outages)
      .then(() => (outcome.isDone = true), broken);
  });
  await kernel.run(Number.MAX_SAFE_INTEGER, () => outcome.isDone || outcome.violation !== null).catch(broken);
  trace.story('fault', 'the outages end');
  return { violation: outcome.violation, hadSlowTransfer: cluster.transfers.wasSlow };
}

class Downtime {
  readonly #parts: RunParts;
  readonly #deletions: KeyDeletions;
  readonly #report: Report;
  readonly #random: RandomStream;
  readonly #probers: readonly KeyProber[];

  constructor(parts: RunParts, deletions: KeyDeletions, report: Report) {
    const { plan, members } = parts.cluster;
    this.#parts = parts;
    this.#deletions = deletions;
    this.#report = report;
    this.#random = seededRandom(plan.seed, 'downtime');
    this.#probers = members.map(
      (_, host) => new KeyProber(parts, host, seededRandom(plan.seed, `downtime.${host}`)),
    );
  }

  async run(outages: readonly Outage[]): Promise<void> {
    const { kernel, cluster } = this.#parts;
    cluster.startAll();
    for (const outage of outages) {
      const onDeadline = (): void => {
        if (cluster.transfers.extendDeadline()) limit = kernel.schedule(serviceMaxMs * 1000, onDeadline);
        else
          this.#report({
            property: 'liveness',
            explanation: `not all members serve around a ${outage.kind}`,
          });
      };
      let limit = kernel.schedule((outage.forMs + serviceMaxMs) * 1000, onDeadline);
      await this.#undergo(outage);
      kernel.cancel(limit);
    }
  }

  async #undergo(outage: Outage): Promise<void> {
    const { cluster, trace } = this.#parts;
    const { kind, forMs, lateMs, clockErrorsMs } = outage;
    const hadWrongClock = cluster.members.some(({ skew }) => skew.wallOffsetMs !== 0);
    if (outage.areClocksWrongBefore) this.#setClocks(clockErrorsMs);
    await Promise.all(this.#probers.map(async (prober) => prober.awaitService()));
    // Some keys expire early in the outage, one soon after it, and one long after it.
    const backSeconds = Math.ceil((forMs + Math.max(...lateMs)) / 1000);
    const earlySeconds = Math.ceil(forMs / 8000);
    const ttls = [2, earlySeconds, earlySeconds, backSeconds + 4, backSeconds + 600];
    await Promise.all(this.#probers.map(async (prober) => prober.write(ttls)));
    const dueMs = this.#nowMs + (backSeconds + 4) * 1000;
    await this.#sleep(this.#random.pick([0, 100, 1200]));

    trace.story('fault', `${kind} for ${forMs} ms`);
    const { leader, members } = cluster;
    const hit = kind.startsWith('leader-') && leader !== null ? [leader] : members;
    const returns = await Promise.all(hit.map(async (member) => halt(this.#parts, member, kind)));
    this.#setClocks(clockErrorsMs);
    const isStopped = members.every(({ life }) => life === null);
    // Members that wake up together keep their leader, whose own clock times the keys.
    const changesLeader = (kind !== 'pause' && kind !== 'suspension') || lateMs.some((ms) => ms > 0);
    const time = {
      ...cluster.plan,
      isAnyClockWrong: hadWrongClock || clockErrorsMs.some((errorMs) => errorMs !== 0),
      stoppedMs: isStopped ? forMs : 0,
      wallTimeKnownMs: changesLeader ? this.#nowMs + forMs + wallTimeUnknownMs(outage) : 0,
    };
    const endMs = this.#nowMs + forMs;
    if (outage.followersStallMs !== undefined)
      for (const { disk } of members.filter((member) => member !== leader))
        disk.trouble.stalledUntilUs = (endMs + outage.followersStallMs) * 1000;
    // The first calls are on their way when the first member comes back.
    const leadMs = this.#random.pick([0, 5, 200]);
    await this.#sleep(forMs - leadMs);
    for (const { host, comeBack } of returns) cluster.afterMs(leadMs + (lateMs[host] ?? 0), comeBack);
    await Promise.all(
      this.#probers.map(async (prober, host) =>
        prober.probe(dueMs, (key, sighting) => {
          const violation = checkKeyExpiry(key, sighting, time);
          if (violation === null) return;
          const backMs = endMs + (lateMs[host] ?? 0);
          const progress = { backMs, ...this.#deletions.progressOf(key.name, host) };
          if (isDeletionStalled(key, sighting, time, progress))
            trace.story('fault', `no majority has taken the deletion of ${key.name} in time`);
          else this.#report(violation);
        }),
      ),
    );
    await Promise.all(this.#probers.map(async (prober) => prober.awaitService()));
  }

  #setClocks(errorsMs: readonly number[]): void {
    for (const { identity, skew } of this.#parts.cluster.members) {
      const errorMs = errorsMs[identity.host] ?? 0;
      if (errorMs !== skew.wallOffsetMs)
        this.#parts.trace.story(identity.name, `has a clock that is off by ${errorMs} ms`);
      skew.wallOffsetMs = errorMs;
    }
  }

  get #nowMs(): number {
    return this.#parts.kernel.nowUs / 1000;
  }

  async #sleep(ms: number): Promise<void> {
    await new Promise<void>((resolve) => this.#parts.cluster.afterMs(ms, resolve));
  }
}

/** If a clock is behind, the time from the end of an outage until a majority with right clocks runs. Otherwise minus infinity. */
function wallTimeUnknownMs({ lateMs, clockErrorsMs }: Outage): number {
  if (clockErrorsMs.every((errorMs) => errorMs >= 0)) return -Infinity;
  const right = lateMs.filter((_, host) => clockErrorsMs[host] === 0).sort((a, b) => a - b);
  return right[Math.floor(lateMs.length / 2)] ?? Infinity;
}
