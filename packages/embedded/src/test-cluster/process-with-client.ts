import { noOptions, QuorateClient } from '@quorate/client';
import { addressOf, hostOf, type Life, seededRandom, SimulatedClock } from '@quorate/simulator/cluster';
import { ProcessClock } from './process-clock.ts';
import { type ProcessGlobals, runWithGlobals } from './process-globals.ts';
import type { ProcessHost } from './process-host.ts';
import type { TestClientOptions, TestMember } from './test-cluster.ts';
import { TestConnection } from './test-connection.ts';
import type { World } from './world.ts';

type Running = ProcessGlobals & { readonly life: Life; readonly client: QuorateClient };

/** A simulated process with a client. It can be killed, and start again on the same host. */
export class ProcessWithClient implements TestMember {
  readonly host: ProcessHost;
  readonly #world: World;
  /** The hosts of the members that the client knows. */
  readonly #members: readonly ProcessHost[];
  readonly #options: TestClientOptions;
  readonly #connections: TestConnection[] = [];
  #starts = 0;
  #latest: Running;

  constructor(
    host: ProcessHost,
    members: readonly ProcessHost[],
    world: World,
    options: TestClientOptions = {},
  ) {
    this.host = host;
    this.#options = options;
    this.#members = members;
    this.#world = world;
    this.#latest = this.#start();
  }

  get name(): string {
    return this.host.name;
  }

  get isRunning(): boolean {
    return this.#latest.life.alive;
  }

  get isLeader(): boolean {
    return this.host.isLeader;
  }

  get client(): QuorateClient {
    return this.#latest.client;
  }

  get clock(): ProcessClock {
    return this.#latest.clock;
  }

  run<Result>(code: () => Result): Result {
    noOptions.check('run', arguments[1], arguments[2]);
    return runWithGlobals(this.#latest, code);
  }

  kill(): void {
    noOptions.check('kill', arguments[0]);
    if (this.isRunning) this.host.kill();
    for (const connection of this.#connections.splice(0)) connection.break();
  }

  /** Ends the process if it runs, and starts it. */
  restart(): void {
    noOptions.check('restart', arguments[0]);
    this.kill();
    this.#latest = this.#start();
  }

  #start(): Running {
    const life = this.host.start();
    this.#starts += 1;
    const { seed, time, cluster } = this.#world;
    const { name } = this.host;
    const skew = { rate: 1, leapMs: 0, wallOffsetMs: 0 };
    const clock = new ProcessClock(new SimulatedClock(time.kernel, life, skew), time);
    const random = seededRandom(seed, `client.${name}.${this.#starts}`);
    const site = {
      name,
      kernel: time.kernel,
      cluster,
      life,
      host: this.host.number,
      delayFactor: this.#members.includes(this.host) ? 0 : 1,
      windowBytes: 65_536,
      breaks: () => false,
    };
    const client = new QuorateClient({
      ...this.#options,
      endpoints: this.#members.map((member) => addressOf(member.number)),
      clock,
      random: () => random.fraction(),
      connect: ({ address }, credentials) => {
        const connection = new TestConnection(this.#world, site, clock, hostOf(address), credentials);
        this.#connections.push(connection);
        return connection;
      },
    });
    return { life, clock, client, random: seededRandom(seed, `code.${name}.${this.#starts}`) };
  }
}
