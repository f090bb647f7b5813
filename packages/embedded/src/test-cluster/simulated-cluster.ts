import { describeArgument, noOptions, type QuorateClient, QuorateError } from '@quorate/client';
import { tagOf } from '@quorate/protocol/realms';
import {
  Audience,
  Cluster,
  durableMemoryMedium,
  EngineHost,
  seededRandom,
  Trace,
} from '@quorate/simulator/cluster';
import { type ClusterShape, planCluster, processesMax } from './cluster-plan.ts';
import { MemberHost, PlainHost } from './process-host.ts';
import { ProcessWithClient } from './process-with-client.ts';
import { SimulatedTime } from './simulated-time.ts';
import type { TestClientOptions, TestClock, TestCluster, TestProcess, Truthy } from './test-cluster.ts';
import { checkClientOptions, optionsOf } from './test-options.ts';
import type { World } from './world.ts';

/** How often `until` looks, in simulated milliseconds. A condition with a promise probably asks the cluster. */
const lookMs = 10;
const askMs = 100;
const untilMaxMs = 60_000;
/** The most lines of the story in a warning. */
const toldLinesMax = 20;

/** The cluster behind `openTestCluster`. */
export class SimulatedCluster implements TestCluster {
  readonly seed: number;
  readonly members: readonly ProcessWithClient[];
  readonly #world: World;
  readonly #cluster: Cluster;
  /** All processes by name, also those that were killed. */
  readonly #processes = new Map<string, ProcessWithClient>();
  /** The processes inside each partition. */
  readonly #partitions: ReadonlySet<ProcessWithClient>[] = [];
  readonly #test: ProcessWithClient;
  /** By the number of a host, what waits for the next start of its member. */
  readonly #starts = new Map<number, PromiseWithResolvers<void>>();
  #isClosed = false;

  constructor(shape: ClusterShape, isAutomatic: boolean) {
    const { seed } = shape;
    this.seed = seed;
    const time = new SimulatedTime(isAutomatic, (waitedMs) => this.#stoodStill(waitedMs));
    const { kernel } = time;
    const trace = new Trace(kernel, 'story');
    this.#cluster = new Cluster({
      plan: planCluster(shape),
      kernel,
      trace,
      audience: new Audience([{ memberStarted: ({ host }) => this.#starts.get(host)?.resolve() }]),
      engineHostOf: (host) => new EngineHost(durableMemoryMedium(), seededRandom(seed, `engine.${host}`)),
      judgeEnd: ({ identity }, { error }) => {
        throw new Error(`the member ${identity.name} has failed: ${error.message}`, { cause: error });
      },
    });
    this.#world = { seed, time, trace, cluster: this.#cluster };
    const hosts = this.#cluster.members.map((member) => new MemberHost(member));
    this.members = hosts.map((host) => this.#add(new ProcessWithClient(host, [host], this.#world)));
    this.#test = this.startProcess('test');
  }

  /** Resolves when all members serve clients and one of them leads. */
  async ready(): Promise<void> {
    await Promise.all(this.members.map(async ({ host }) => this.#started(host.number)));
    await this.until(() => this.leader);
  }

  get leader(): ProcessWithClient | null {
    const leader = this.#cluster.leader?.identity.name;
    return this.members.find(({ name }) => name === leader) ?? null;
  }

  get client(): QuorateClient {
    return this.#test.client;
  }

  get clock(): TestClock {
    return this.#test.clock;
  }

  get story(): string {
    return this.#world.trace.lines.join('\n');
  }

  member(name: string): ProcessWithClient {
    noOptions.check('member', arguments[1], arguments[2]);
    const found = this.members.find((member) => member.name === name);
    if (found !== undefined) return found;
    const names = this.members.map((member) => member.name).join(', ');
    throw new RangeError(`there is no member ${name}; the members are ${names}`);
  }

  startProcess(name: string, client: TestClientOptions = {}): ProcessWithClient {
    checkClientOptions(client, arguments[2]);
    this.#checkOpen();
    if (this.#processes.has(name)) {
      throw new RangeError(`there is a process ${name} already; \`restart\` starts it again`);
    }
    const number = this.#processes.size;
    if (number > this.members.length + processesMax) {
      throw new RangeError(`a test cluster has at most ${processesMax} processes without a member`);
    }
    const { time, trace } = this.#world;
    const hosts = this.members.map((member) => member.host);
    const host = new PlainHost(name, number, time.kernel, trace);
    return this.#add(new ProcessWithClient(host, hosts, this.#world, client));
  }

  kill(process: TestProcess | string): void {
    noOptions.check('kill', arguments[1], arguments[2]);
    const found = this.#find(process);
    if (found === this.#test) {
      throw new RangeError(
        'the process test is that of the test itself; kill a member or a process of your own',
      );
    }
    found.kill();
    this.#world.time.attend();
  }

  async restart(process: TestProcess | string): Promise<void> {
    noOptions.check('restart', arguments[1], arguments[2]);
    this.#checkOpen();
    const found = this.#find(process);
    found.restart();
    this.#world.time.attend();
    if (found.host instanceof MemberHost) await this.#started(found.host.number);
  }

  partition(...processes: readonly (TestProcess | string)[]): void {
    const { trace, time } = this.#world;
    const inside = new Set(processes.map((process) => this.#find(process)));
    for (const one of inside) trace.story(one.name, 'is cut off');
    for (const other of this.#processes.values()) if (!inside.has(other)) this.#cutOff(inside, other);
    this.#partitions.push(inside);
    time.attend();
  }

  heal(): void {
    noOptions.check('heal', arguments[0], arguments[1]);
    this.#partitions.length = 0;
    this.#cluster.network.heal();
    this.#world.trace.story('test', 'heals the network');
    this.#world.time.attend();
  }

  async advance(ms: number): Promise<void> {
    noOptions.check('advance', arguments[1], arguments[2]);
    this.#checkOpen();
    await this.#world.time.advance(ms);
  }

  async until<Result>(
    condition: () => Result | Promise<Result>,
    options: { readonly withinMs?: number } = {},
  ): Promise<Truthy<Result>> {
    optionsOf.until.check('until', options, arguments[2]);
    const withinMs = options?.withinMs ?? untilMaxMs;
    if (typeof withinMs !== 'number' || !(withinMs >= 0))
      throw new RangeError(`withinMs must be a number from 0, got ${describeArgument(withinMs)}`);
    this.#checkOpen();
    const { time } = this.#world;
    time.attend(withinMs);
    let isLate = false;
    const end = Promise.withResolvers<null>();
    const cancel = this.clock.setTimer(withinMs, () => {
      isLate = true;
      end.resolve(null);
    });
    try {
      for (;;) {
        const answer = condition();
        const result = await time.during(Promise.race([answer, end.promise]).catch(ignoreOutage));
        if (result) return result as Truthy<Result>;
        if (isLate) {
          throw new Error(`this did not come true in ${withinMs} ms of simulated time: ${String(condition)}`);
        }
        await time.advance(tagOf(answer) === 'Promise' ? askMs : lookMs);
      }
    } finally {
      cancel();
    }
  }

  async close(): Promise<void> {
    noOptions.checkLeniently('close', arguments[0]);
    this.#isClosed = true;
    for (const process of this.#processes.values()) process.kill();
    this.#world.time.stop();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  /** Time stands still in a closed cluster, so that whoever waits for it would wait for ever. */
  #checkOpen(): void {
    if (this.#isClosed) throw new Error('the test cluster is closed; open another one');
  }

  /** Resolves when the member on this host serves clients. */
  async #started(host: number): Promise<void> {
    if (this.#cluster.at(host)?.api !== null) return;
    const start = this.#starts.get(host) ?? Promise.withResolvers<void>();
    this.#starts.set(host, start);
    await this.#world.time.during(start.promise);
    this.#starts.delete(host);
  }

  #add(process: ProcessWithClient): ProcessWithClient {
    this.#processes.set(process.name, process);
    for (const inside of this.#partitions) this.#cutOff(inside, process);
    return process;
  }

  #cutOff(inside: ReadonlySet<ProcessWithClient>, other: ProcessWithClient): void {
    const { paths } = this.#cluster.network;
    for (const { host } of inside) {
      paths.block(host.number, other.host.number);
      paths.block(other.host.number, host.number);
    }
  }

  #find(process: TestProcess | string): ProcessWithClient {
    const name = typeof process === 'string' ? process : process.name;
    const found = this.#processes.get(name);
    if (found !== undefined) return found;
    throw new RangeError(`there is no process ${name}; there are ${[...this.#processes.keys()].join(', ')}`);
  }

  /** The only way to tell it, because nobody waits for a call of this cluster. */
  #stoodStill(waitedMs: number): void {
    const minutes = waitedMs / 60_000;
    process.emitWarning(
      `The test cluster with seed ${this.seed} stands still, because nothing came of waiting for ${minutes} simulated minutes. Close it at the end of the test, or wait longer with \`advance\`. Its last events were:\n${this.#lastEvents}`,
    );
  }

  get #lastEvents(): string {
    return this.#world.trace.lines.slice(-toldLinesMax).join('\n');
  }
}

function ignoreOutage(error: unknown): null {
  if (error instanceof QuorateError && error.isOutage) return null;
  throw error;
}
