import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { QuorateClient } from '@quorate/client';
import { Cluster } from '../cluster/cluster.ts';
import { ClusterError } from '../cluster/cluster-error.ts';
import { awaitLeader } from '../cluster/cluster-status.ts';
import type { System } from '../cluster/system.ts';
import { nowMs } from '../clock/now.ts';
import type { ClusterAccess } from '../load/cluster-access.ts';
import { Load } from '../load/load.ts';
import type { Pace } from '../load/load-generator.ts';
import { writeAllKeys } from '../load/write-all-keys.ts';
import { keyPrefix } from '../workload/keys.ts';
import type { BenchObserver, BenchPlan, Site } from './bench-plan.ts';
import { type FaultKind, isDiskFault } from './fault.ts';
import { measureOutage, quietMs } from './measure-outage.ts';
import { measureSpeed } from './measure-speed.ts';
import type { BenchResults, Outage, OutageResult, Scenario, SpeedResult } from './result.ts';

const redrawMs = 200;
const requestTimeoutMs = 5_000;
const removalTimeoutMs = 60_000;

/**
 * Measures every combination of the plan, one after the other. Rejects if a cluster cannot be measured, or if the signal
 * is aborted. Local clusters and their data are removed, and so are the keys that a running cluster got. `access` is for a
 * running cluster. It is no part of the plan, because reports show that.
 */
export async function runBench(
  plan: BenchPlan,
  observer: BenchObserver,
  signal: AbortSignal,
  access: ClusterAccess = {},
): Promise<BenchResults> {
  const run = new BenchRun(plan, observer, signal, access);
  const { site } = plan;
  await (site.kind === 'running' ? run.measureRunning(site.endpoints) : run.measureLocal(site));
  return run.results;
}

class BenchRun {
  readonly #plan: BenchPlan;
  readonly #observer: BenchObserver;
  readonly #signal: AbortSignal;
  readonly #access: ClusterAccess;
  readonly #speeds: SpeedResult[] = [];
  readonly #outages: OutageResult[] = [];
  /** Milliseconds of load that are planned, and that have passed. */
  readonly #plannedMs: number;
  #passedMs = 0;

  constructor(plan: BenchPlan, observer: BenchObserver, signal: AbortSignal, access: ClusterAccess) {
    this.#plan = plan;
    this.#observer = observer;
    this.#signal = signal;
    this.#access = access;
    const { site, paces, faults, repeat, warmUpMs, durationMs } = plan;
    const places =
      site.kind === 'running' ? 1 : site.systems.length * site.members.length * site.roundTripsMs.length;
    const each =
      faults.length === 0
        ? warmUpMs + durationMs
        : faults.length * (warmUpMs + repeat * (quietMs + durationMs));
    this.#plannedMs = places * paces.length * each;
  }

  get results(): BenchResults {
    return { speeds: this.#speeds, outages: this.#outages };
  }

  async measureRunning(endpoints: readonly string[]): Promise<void> {
    const system = endpoints.join(',');
    await using client = new QuorateClient({ endpoints, timeoutMs: requestTimeoutMs, ...this.#access });
    await client.get(keyPrefix, { signal: this.#signal }); // If nobody answers, say so at once.
    try {
      await this.#writeKeys(system, endpoints);
      for (const pace of this.#plan.paces) {
        await this.#measureSpeed({ system, members: null, roundTripMs: 0, pace }, endpoints);
      }
    } finally {
      this.#tell(`${system}: removing the keys`);
      await client.deleteRange({ prefix: keyPrefix }, { timeoutMs: removalTimeoutMs });
    }
  }

  async measureLocal({ systems, members, roundTripsMs }: Site & { readonly kind: 'local' }): Promise<void> {
    const withNetwork = roundTripsMs.some((ms) => ms > 0) || this.#plan.faults.includes('partition');
    const directory = await mkdtemp(join(tmpdir(), 'quorate-bench-')).catch((cause: unknown) => {
      throw new ClusterError(
        `cannot keep the members' data in ${tmpdir()}: ${(cause as Error).message}. Set TMPDIR to a writable directory`,
        { cause },
      );
    });
    try {
      for (const [index, system] of systems.entries()) {
        for (const size of members) {
          this.#tell(`${system.name}: starting ${size} members`);
          await using cluster = await Cluster.start({
            directory: join(directory, `${index}-${size}`),
            members: size,
            system,
            withNetwork,
            withDiskFaults: this.#plan.faults.some(isDiskFault),
          });
          await this.#measureCluster(cluster, system, roundTripsMs);
        }
      }
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  }

  async #measureCluster(cluster: Cluster, system: System, roundTripsMs: readonly number[]): Promise<void> {
    const { ids } = await awaitLeader(cluster, this.#signal);
    cluster.network?.introduce(ids);
    await awaitLeader(cluster, this.#signal);
    await this.#writeKeys(system.name, cluster.endpoints);
    for (const roundTripMs of roundTripsMs) {
      cluster.network?.setRoundTrip(roundTripMs);
      for (const pace of this.#plan.paces) {
        const scenario = { system: system.name, members: cluster.plans.length, roundTripMs, pace };
        if (this.#plan.faults.length === 0) await this.#measureSpeed(scenario, cluster.endpoints);
        for (const fault of this.#plan.faults) {
          // Without a Hello, no proxy can tell the connections of one member from those of another.
          if (fault === 'partition' && !system.sendsHello) continue;
          await this.#measureOutages(scenario, cluster, fault);
        }
        cluster.assertRunning();
      }
    }
  }

  async #measureSpeed(scenario: Scenario, endpoints: readonly string[]): Promise<void> {
    await using load = await this.#startLoad(scenario.pace, endpoints);
    const title = titleOf(scenario);
    await this.#pass(this.#plan.warmUpMs, load, `${title}: warming up`);
    const wait = (): Promise<void> => this.#pass(this.#plan.durationMs, load, title);
    this.#speeds.push(await measureSpeed({ scenario, endpoints, load, wait }));
    await load.stop();
  }

  async #measureOutages(scenario: Scenario, cluster: Cluster, fault: FaultKind): Promise<void> {
    const { durationMs, warmUpMs, repeat, faultTarget: target } = this.#plan;
    await using load = await this.#startLoad(scenario.pace, cluster.endpoints);
    const title = `${titleOf(scenario)}, ${fault} the ${target}`;
    await this.#pass(warmUpMs, load, `${title}: warming up`);
    const wait = (ms: number): Promise<void> => this.#pass(ms, load, title);
    const outages: Outage[] = [];
    for (let count = 0; count < repeat; count += 1) {
      const { leader } = await awaitLeader(cluster, this.#signal);
      const member = target === 'leader' ? leader : (leader + 1) % cluster.plans.length;
      outages.push(await measureOutage({ cluster, member, fault, load, durationMs, wait }));
    }
    await awaitLeader(cluster, this.#signal);
    await load.stop();
    this.#outages.push({ scenario, fault, target, outages });
  }

  #startLoad(pace: Pace, endpoints: readonly string[]): Promise<Load> {
    const { mix, keys, seed, threads, valueSizeBytes } = this.#plan;
    const connections =
      pace.kind === 'clients' ? Math.min(pace.clients, this.#plan.connections) : this.#plan.connections;
    const load = { mix, pace, keys, seed, threads, connections, valueSizeBytes };
    return Load.start({ ...load, endpoints, access: this.#access, timeoutMs: requestTimeoutMs });
  }

  async #writeKeys(system: string, endpoints: readonly string[]): Promise<void> {
    const { keys, valueSizeBytes } = this.#plan;
    const progress = (written: number): void => this.#tell(`${system}: ${written} of ${keys} keys written`);
    progress(0);
    const plan = { endpoints, access: this.#access, keys, valueSizeBytes };
    await writeAllKeys(plan, progress, this.#signal);
  }

  /** Waits while the load runs, and tells how fast it is. */
  async #pass(durationMs: number, load: Load, what: string): Promise<void> {
    const endMs = nowMs() + durationMs;
    for (let leftMs = durationMs; leftMs > 0; leftMs = endMs - nowMs()) {
      const passedMs = durationMs - leftMs;
      const perSecond = (load.timeline.total(nowMs() - redrawMs, nowMs()) * 1000) / redrawMs;
      this.#tell(`${what}: ${perSecond.toFixed(0)}/s`, passedMs);
      await sleep(Math.min(redrawMs, leftMs), undefined, { signal: this.#signal });
    }
    this.#passedMs += durationMs;
  }

  #tell(text: string, passedMs = 0): void {
    this.#observer.progress((this.#passedMs + passedMs) / this.#plannedMs, text);
  }
}

function titleOf({ system, members, roundTripMs, pace }: Scenario): string {
  return [
    system,
    ...(members === null ? [] : [`${members} members`]),
    ...(roundTripMs === 0 ? [] : [`${roundTripMs} ms`]),
    pace.kind === 'clients' ? `${pace.clients} clients` : `${pace.perSecond} a second`,
  ].join(', ');
}
