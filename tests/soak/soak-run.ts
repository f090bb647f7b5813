import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { seededRandom } from '@quorate/raft/testing';
import { Members } from '../chaos/members.ts';
import { accessThrough, type StoreAccess } from '../chaos/store-access.ts';
import { freePorts } from '../system/harness/free-ports.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { Elections } from './elections.ts';
import { Administrator } from './load/administrator.ts';
import { SteadyWriter } from './load/steady-writer.ts';
import { Visitors } from './load/visitors.ts';
import { type Distance, DistantLinks } from './network/distant-links.ts';
import { LatencyMeter } from './samples/latency-meter.ts';
import { Sampler } from './samples/sampler.ts';
import { SampleTable } from './samples/sample-table.ts';
import { CheckedWindow, windowsPrefix } from './window/checked-window.ts';

export type SoakPlan = {
  readonly durationMs: number;
  /** The time in which clients make the calls that are judged together. */
  readonly windowMs: number;
  /** The number of windows between two disturbances of members. Null: there are none. */
  readonly windowsPerDisturbance: number | null;
  /** Null: the members have their default timeouts. */
  readonly electionTimeoutMs: number | null;
  /** Null: the members reach each other directly. */
  readonly distance: Distance | null;
  /** Makes the pauses of clients this many times as long. */
  readonly pauseFactor: number;
  readonly sampleEveryMs: number;
  readonly members: number;
  readonly engine: 'sqlite' | 'lmdb' | 'memory' | 'segments';
  /** Compacts the history in every window, and the log often. Otherwise both follow the defaults. */
  readonly compacts: boolean;
  /** With mutual TLS, users and roles. */
  readonly isSecure: boolean;
  readonly seed: number;
};

/** The result of one check: explanations of violations. */
export type SoakCheck = { readonly property: string; readonly problems: readonly string[] };

/** Makes the members compact their logs and write snapshots every few minutes instead of every few hours. */
const shortLogFlags = ['--snapshot-count=10000', '--snapshot-catchup-entries=1000'];
const callTimeoutMs = 10_000;

/** A cluster that lives for long, with its load, its administrator and its measurements. */
export class SoakRun implements AsyncDisposable {
  readonly cluster: TestCluster;
  readonly samples = new SampleTable();
  readonly visitors: Visitors;
  readonly administrator: Administrator;
  readonly elections = new Elections();
  /** The number of judged calls. */
  judgedCalls = 0;
  readonly #plan: SoakPlan;
  readonly #parts: AsyncDisposableStack;
  readonly #members: Members;
  readonly #latencies: readonly LatencyMeter[];
  readonly #samplers: readonly Sampler[];
  readonly #writer: SteadyWriter;
  readonly #startedMs = performance.now();
  readonly #ending = new AbortController();
  readonly #tell: (line: string) => void;
  #isStopped = false;
  readonly #wrap: (access: StoreAccess) => StoreAccess;

  private constructor(parts: {
    readonly plan: SoakPlan;
    readonly cluster: TestCluster;
    readonly stack: AsyncDisposableStack;
    readonly metricsPorts: readonly number[];
    readonly tell: (line: string) => void;
    readonly wrap: (access: StoreAccess) => StoreAccess;
  }) {
    const { plan, cluster, metricsPorts } = parts;
    this.cluster = cluster;
    this.#plan = plan;
    this.#parts = parts.stack;
    this.#tell = parts.tell;
    this.#wrap = parts.wrap;
    this.#members = new Members(cluster);
    this.#latencies = metricsPorts.map(() => new LatencyMeter());
    this.#samplers = this.#latencies.map(
      (meter, position) => new Sampler(`${metricsUrl(metricsPorts[position])}/metrics`, meter),
    );
    this.administrator = new Administrator(cluster, this.#members, (position) => ({
      flags: flagsOf(plan, metricsPorts[position]),
      electionTimeoutMs: plan.electionTimeoutMs,
    }));
    this.#writer = new SteadyWriter(cluster.client, seededRandom(plan.seed, 'soak.writer'), plan.pauseFactor);
    this.visitors = new Visitors(
      () => cluster.connect({ timeoutMs: callTimeoutMs }),
      seededRandom(plan.seed, 'soak.visitors'),
    );
  }

  /** Starts the cluster. `wrap` may change the answers to clients, to test the checks. */
  static async start(
    plan: SoakPlan,
    tell: (line: string) => void,
    wrap: (access: StoreAccess) => StoreAccess = (access) => access,
  ): Promise<SoakRun> {
    const metricsPorts = await freePorts(plan.members);
    await using stack = new AsyncDisposableStack();
    const links = plan.distance === null ? null : stack.use(new DistantLinks(plan.distance, plan.seed));
    const cluster = await TestCluster.start({
      members: plan.members,
      electionTimeoutMs: plan.electionTimeoutMs,
      ...(links !== null && { exposePeer: (name, port) => links.expose(name, port) }),
      secure: plan.isSecure,
      flagsOf: (position) => flagsOf(plan, metricsPorts[position]),
    });
    stack.use(cluster);
    return new SoakRun({ plan, cluster, stack: stack.move(), metricsPorts, tell, wrap });
  }

  /** The time since the start of the load. */
  get elapsedMs(): number {
    return performance.now() - this.#startedMs;
  }

  /** Ends the run after the current window. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Runs until the time is over, or something is wrong. Returns the checks of what clients saw. */
  async run(): Promise<readonly SoakCheck[]> {
    const windows: string[] = [];
    const failures: string[] = [];
    try {
      await this.#live(windows);
    } catch (error) {
      const cause = error instanceof Error && error.cause instanceof Error ? `: ${error.cause.message}` : '';
      failures.push(`${String(error)}${cause}`);
    }
    return [
      { property: 'the cluster recovers from everything, and its members agree', problems: failures },
      { property: 'calls are linearizable, and watchers are told everything', problems: windows },
      { property: 'no acknowledged write is lost', problems: this.#writer.problems },
      { property: 'leases and locks hold as long as they should', problems: this.visitors.problems },
      { property: 'processes end only when they are told to', problems: this.#members.problems },
    ];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts.disposeAsync();
  }

  /** Adds explanations of violations in the windows. Rejects if the cluster does not recover from something. */
  async #live(violations: string[]): Promise<void> {
    const background = Promise.all([this.#writer.run(), this.visitors.run(), this.#sample()]);
    const judging = this.#judgeWindows(violations).finally(() => {
      this.#ending.abort();
      this.#writer.stop();
      this.visitors.stop();
    });
    // If a part of the load fails unexpectedly, do not wait for the others.
    await Promise.race([background, judging.then(() => background)]);
    await judging;
    await this.#writer.checkAll();
    await this.cluster.leader();
    await this.cluster.agreedContent();
    this.#members.checkRunning(this.#members.all);
  }

  #isBroken(): boolean {
    const others = [this.#writer, this.visitors, this.#members];
    return others.some(({ problems }) => problems.length > 0);
  }

  async #judgeWindows(problems: string[]): Promise<void> {
    const { durationMs, windowsPerDisturbance } = this.#plan;
    for (let number = 0; number === 0 || (!this.#isStopped && this.elapsedMs < durationMs); number += 1) {
      const isDisturbed = windowsPerDisturbance !== null && (number + 1) % windowsPerDisturbance === 0;
      problems.push(...(await this.#judgeWindow(number, isDisturbed)));
      this.#tellElections();
      if (problems.length > 0 || this.#isBroken()) return;
    }
  }

  #tellElections(): void {
    const logs = this.cluster.members.map((member) => ({ name: member.name, lines: member.logLines() }));
    for (const { summary, lines } of this.elections.read(logs)) {
      this.#tell([`no fault explains the ${summary}`, ...lines].join('\n  '));
    }
  }

  async #judgeWindow(number: number, isDisturbed: boolean): Promise<readonly string[]> {
    const { client, members, endpoints } = this.cluster;
    const { revision } = await client.deleteRange({ prefix: windowsPrefix }, { timeoutMs: 300_000 });
    await using clients = new AsyncDisposableStack();
    const connect = (through: readonly string[]): StoreAccess =>
      this.#wrap(
        accessThrough(clients.use(this.cluster.connect({ endpoints: through, timeoutMs: callTimeoutMs }))),
      );
    const loyal = members.map(({ endpoint }, position) => {
      const access = connect([endpoint]);
      return this.#latencies[position]?.measured(access) ?? access;
    });
    const window = new CheckedWindow(
      {
        number,
        seed: this.#plan.seed + number,
        durationMs: this.#plan.windowMs,
        pauseFactor: this.#plan.pauseFactor,
        callers: [connect(endpoints), ...loyal],
        watchers: [1, 2].map(() => clients.use(this.cluster.connect())),
      },
      revision + 1,
    );
    const work = async (): Promise<void> => {
      if (this.#plan.compacts) await this.administrator.compact(revision);
      await this.administrator.maintain();
      const deed = isDisturbed ? await this.elections.explainBy(() => this.administrator.disturb()) : null;
      if (deed !== null) this.#tell(`${(this.elapsedMs / 60_000).toFixed(1)} min: ${deed}`);
    };
    const working = work();
    // If the work fails, the window still ends in order.
    const [problems] = await Promise.all([window.run(), working.catch(() => undefined)]);
    await working;
    this.judgedCalls += window.history.counts.answered;
    if (problems.length > 0) await window.history.save(join(this.cluster.directory, 'history.jsonl'));
    return problems;
  }

  async #sample(): Promise<void> {
    const { signal } = this.#ending;
    while (!signal.aborted) {
      const seconds = this.elapsedMs / 1000;
      const members = await Promise.all(
        this.#samplers.map((sampler, position) => sampler.sample(this.cluster.member(position))),
      );
      this.samples.add({ seconds, members });
      await sleep(this.#plan.sampleEveryMs, undefined, { signal }).catch(() => undefined);
    }
  }
}

function metricsUrl(port = 0): string {
  return `http://127.0.0.1:${port}`;
}

function flagsOf(plan: SoakPlan, metricsPort: number | undefined): readonly string[] {
  return [
    ...(plan.compacts ? shortLogFlags : []),
    '--log-level=info',
    `--engine=${plan.engine}`,
    `--listen-metrics-urls=${metricsUrl(metricsPort)}`,
  ];
}
