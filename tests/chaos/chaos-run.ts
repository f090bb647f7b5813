import { join } from 'node:path';
import type { Network } from '@quorate/bench';
import { QuorateClient } from '@quorate/client';
import { seededRandom } from '@quorate/raft/testing';
import { drawWorkload, type WorkloadPlan } from '@quorate/simulator';
import { eventually } from '../system/harness/eventually.ts';
import type { TestCluster } from '../system/harness/test-cluster.ts';
import { Auditor } from './auditor.ts';
import { Ballast, ballastPrefix } from './ballast.ts';
import { CallHistory } from './call-history.ts';
import { ChaosClient } from './chaos-client.ts';
import { startChaosCluster } from './chaos-cluster.ts';
import type { ChaosOptions } from './chaos-options.ts';
import { ChaosWatcher, judgeWatchers } from './chaos-watcher.ts';
import { FaultInjector } from './fault-injector.ts';
import { judge } from './judge.ts';
import { Members } from './members.ts';
import type { Fault, FaultKind } from './schedule.ts';
import { accessThrough, type StoreAccess } from './store-access.ts';

/** The result of one check: an explanation of the violation, or null. */
export type Check = { readonly property: string; readonly problem: string | null };

/** The result of a workload that has no history of calls. */
export type WorkloadOutcome = {
  readonly checks: readonly Check[];
  /** The number of writes of each program. */
  readonly writes: ReadonlyMap<string, number>;
  /** The directory with data and logs, if it is kept. */
  readonly kept: string | null;
};

export type ChaosFigures = {
  readonly answered: number;
  readonly unknown: number;
  readonly failed: number;
  readonly failures: ReadonlyMap<string, number>;
  readonly revision: number;
  readonly term: number;
  readonly faults: ReadonlyMap<FaultKind, number>;
  readonly killed: number;
  readonly restarted: number;
  readonly skipped: number;
  /** The number of snapshots that members fetched because the log was compacted. */
  readonly snapshots: number;
  /** How often a follower began to fetch a half-written snapshot, and a member could not use its index file. */
  readonly drafts: number;
  readonly damagedIndexes: number;
  readonly killedThreads: number;
  /** The number of chunks that went through proxies. */
  readonly chunks: number;
  /** The time from the end of the faults until all clients were served again. */
  readonly recoveryMs: number | null;
  readonly judgeMs: number;
};

export type ChaosOutcome = {
  readonly checks: readonly Check[];
  readonly figures: ChaosFigures;
  readonly history: CallHistory;
};

/** The number of clients for each single member, and of clients that use all members. */
const clientsPerMember = 2;
const roamingClients = 2;
/** The cluster has recovered when each client has had this many answers since the end of the faults. */
const answersToRecover = 10;

/** A cluster with proxies between members and clients, with its clients and its faults. */
export class ChaosRun implements AsyncDisposable {
  readonly cluster: TestCluster;
  readonly history = new CallHistory();
  readonly #stack: AsyncDisposableStack;
  readonly #network: Network;
  readonly #members: Members;
  readonly #ballast: Ballast;
  readonly #clients: readonly ChaosClient[];
  readonly #watchers: readonly ChaosWatcher[];
  readonly #auditor: Auditor;
  readonly #injector: FaultInjector;
  readonly #minutes: number;

  private constructor(parts: {
    readonly options: ChaosOptions;
    readonly cluster: TestCluster;
    readonly network: Network;
    readonly ballast: Ballast;
    readonly doors: readonly string[];
    readonly stack: AsyncDisposableStack;
    readonly tell: (line: string) => void;
    readonly wrap: (access: StoreAccess) => StoreAccess;
  }) {
    const { options, cluster, network, ballast, doors, stack, tell, wrap } = parts;
    this.cluster = cluster;
    this.#stack = stack;
    this.#minutes = options.minutes;
    this.#network = network;
    this.#ballast = ballast;
    this.#members = new Members(cluster);
    this.#injector = new FaultInjector(this.#members, network, tell);
    const random = seededRandom(options.seed, 'chaos.workload');
    const workload: WorkloadPlan = {
      ...drawWorkload(random, 'everything'),
      keys: random.between(2, 8),
      thinkMeanMs: random.pick([5, 10, 20]),
      cancelChance: 0.01,
    };
    const accessTo = (endpoints: readonly string[]): StoreAccess => {
      const client = new QuorateClient({ endpoints, timeoutMs: random.pick([500, 2_000, 6_000]) });
      stack.use(client);
      return wrap(ballast.hiddenFrom(accessThrough(client)));
    };
    const loyal = doors.flatMap((door) => Array.from({ length: clientsPerMember }, () => [door]));
    const roaming = Array.from({ length: roamingClients }, () => doors);
    this.#clients = [...loyal, ...roaming].map(
      (endpoints, number) =>
        new ChaosClient({
          number,
          access: accessTo(endpoints),
          history: this.history,
          random: seededRandom(options.seed, `chaos.client.${number}`),
          // The auditor compacts.
          workload: { ...workload, weights: { ...workload.weights, compact: 0 } },
        }),
    );
    // One watcher for each member, and one that may use all members.
    this.#watchers = [...doors.map((door) => [door]), doors].map((endpoints, number) => {
      const client = stack.use(new QuorateClient({ endpoints }));
      return new ChaosWatcher(
        number,
        (startRevision) => client.watch({ prefix: '' }, { startRevision, previous: true }),
        ballast.revisions + 2,
      );
    });
    this.#auditor = new Auditor(this.#clients.length, accessTo(doors), this.history);
  }

  /** Starts the cluster. `wrap` may change the answers to clients, to test the checks. */
  static async start(
    options: ChaosOptions,
    tell: (line: string) => void,
    wrap: (access: StoreAccess) => StoreAccess = (access) => access,
  ): Promise<ChaosRun> {
    await using stack = new AsyncDisposableStack();
    const { cluster, network, doors } = await startChaosCluster(options, stack);
    const ballast = await Ballast.write(cluster.client, options.keys);
    await checkBallast(cluster, ballast); // The faults begin when all members have it.
    // From now on the proxies can identify the members that connect.
    network.resetAll();
    return new ChaosRun({ options, cluster, network, ballast, doors, stack: stack.move(), tell, wrap });
  }

  /** A short text about the progress. */
  progress(): readonly string[] {
    const { answered, unknown, failed } = this.history.counts;
    const harm = [...this.#injector.counts.values()].reduce((sum, count) => sum + count, 0);
    return [`${answered} calls answered`, `${unknown} unknown`, `${failed} failed`, `${harm} faults`];
  }

  /** Runs clients and faults until the time is over and the cluster has recovered, and then the checks. */
  async run(faults: readonly Fault[]): Promise<ChaosOutcome> {
    const callers = [...this.#clients, this.#auditor];
    const watches = Promise.all(this.#watchers.map((watcher) => watcher.run()));
    const calls = Promise.all(callers.map((caller) => caller.run()));
    const checks: Check[] = [];
    const faultsAndRecovery = async (): Promise<number | null> => {
      await this.#injector.run(faults, this.#minutes);
      const healedMs = performance.now();
      const problem = await problemOf(this.#recover());
      checks.push({ property: 'live again after the faults', problem });
      return problem === null ? performance.now() - healedMs : null;
    };
    const recovery = faultsAndRecovery().finally(() => {
      for (const caller of callers) {
        caller.stop();
      }
    });
    // If a client fails, do not wait for the others.
    await Promise.race([calls, recovery.then(() => calls), watches.then(() => calls)]);
    const recoveryMs = await recovery;
    checks.push({
      property: 'the members agree',
      problem: await problemOf(this.#agree()),
    });
    checks.push({
      property: 'watchers are told everything',
      problem:
        (await problemOf(this.#hear())) ??
        judgeWatchers(this.#watchers, this.#ballast.inWholeStore(this.history.records)),
    });
    await Promise.all(this.#watchers.map((watcher) => watcher.stop()));
    await watches;
    this.#members.checkRunning(this.#members.all);
    const { problems } = this.#members;
    checks.push({
      property: 'processes end only when they are told to',
      problem: problems.length === 0 ? null : problems.join('\n'),
    });
    const term = await this.#members.term();
    await this.history.save(join(this.cluster.directory, 'history.jsonl'));
    const startedMs = performance.now();
    checks.push({ property: 'linearizability', problem: judge(this.history.records) });
    const figures = this.#figures(term, recoveryMs, performance.now() - startedMs);
    return { checks, figures, history: this.history };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stack[Symbol.asyncDispose]();
  }

  /** Waits until all clients, and so all members, are served again. */
  async #recover(): Promise<void> {
    const wanted = this.#clients.map((client) => client.answered + answersToRecover);
    await eventually('every client is served', () => {
      const waiting = this.#clients.filter((client, index) => client.answered < (wanted[index] ?? 0));
      if (waiting.length > 0) {
        throw new Error(`${waiting.length} of ${this.#clients.length} clients wait`);
      }
    });
  }

  /** Completes the history with the remaining revisions, and compares the members. */
  async #agree(): Promise<void> {
    await eventually('the last revisions are read', async () => {
      if (!(await this.#auditor.finish())) {
        throw new Error('a read failed');
      }
    });
    await this.cluster.leader();
    await this.cluster.agreedContent({ from: '\0', to: ballastPrefix });
    await checkBallast(this.cluster, this.#ballast);
  }

  /** Waits until all watchers have received the last revision. */
  async #hear(): Promise<void> {
    await eventually('every watcher hears of the last revision', () => {
      const latestRevision = this.history.latestRevision + this.#ballast.revisions;
      const behind = this.#watchers
        .map(({ revision }) => revision)
        .filter((revision) => revision < latestRevision);
      if (behind.length > 0) {
        throw new Error(
          `of ${this.#watchers.length}, some are at ${behind.join(', ')}, not at ${latestRevision}`,
        );
      }
    });
  }

  #figures(term: number, recoveryMs: number | null, judgeMs: number): ChaosFigures {
    return {
      ...this.history.counts,
      failures: this.history.failures,
      revision: this.history.latestRevision,
      term,
      faults: this.#injector.counts,
      killed: this.#injector.killed,
      restarted: this.#injector.restarted,
      skipped: this.#injector.skipped,
      snapshots: this.#members.count(/^has fetched the snapshot/),
      drafts: this.#members.count(/^fetches the snapshot .* still being written/),
      damagedIndexes: this.#members.count(/the index file is missing, old or damaged/),
      killedThreads: this.#members.count(/^a thread is killed/),
      chunks: this.#network.chunks,
      recoveryMs,
      judgeMs,
    };
  }
}

async function checkBallast(cluster: TestCluster, ballast: Ballast): Promise<void> {
  for (const member of cluster.running) await cluster.onlyThrough(member, (client) => ballast.check(client));
}

export async function problemOf(work: Promise<void>): Promise<string | null> {
  try {
    await work;
    return null;
  } catch (error) {
    const cause = error instanceof Error && error.cause instanceof Error ? `: ${error.cause.message}` : '';
    return `${String(error)}${cause}`;
  }
}
