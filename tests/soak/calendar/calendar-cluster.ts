import assert from 'node:assert/strict';
import { connect, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '../../system/harness/free-ports.ts';
import { TestCluster } from '../../system/harness/test-cluster.ts';
import { bytesBelow } from '../samples/sampler.ts';

export type CalendarClusterPlan = {
  readonly members: number;
  readonly engine: string;
  /** The arguments of `node` that run `quorate`. */
  readonly command: readonly string[];
};

type Usage = { readonly cpuUs: number; readonly residentBytes: number };
type Control = { readonly socket: Socket; readonly answers: AsyncIterator<string> };

/** A member is quiet if it uses less than `quietCpuUs` in `quietMs`. */
const quietMs = 15;
const quietCpuUs = 1_500;
const quietChecksMax = 1_000;

/** A cluster with default settings, whose time `preload.js` moves. */
export class CalendarCluster implements AsyncDisposable {
  readonly cluster: TestCluster;
  readonly #command: readonly string[];
  readonly #ports: readonly number[];
  #controls: readonly Control[] = [];
  #aheadMs: number;

  private constructor(
    cluster: TestCluster,
    command: readonly string[],
    ports: readonly number[],
    aheadMs: number,
  ) {
    this.cluster = cluster;
    this.#command = command;
    this.#ports = ports;
    this.#aheadMs = aheadMs;
  }

  /** Prepares a cluster whose clock is `aheadMs` after the real one. */
  static async prepare(
    { members, engine, command }: CalendarClusterPlan,
    aheadMs: number,
  ): Promise<CalendarCluster> {
    const flags = ['--log-level=info', `--engine=${engine}`];
    const cluster = await TestCluster.prepare({ members, flags, electionTimeoutMs: null, secure: false });
    return new CalendarCluster(cluster, command, await freePorts(members), aheadMs);
  }

  /** Starts all members. Returns the mean CPU time that they need until they serve a read, in milliseconds. */
  async start(): Promise<number> {
    for (const [position, member] of this.cluster.members.entries()) {
      const preload = new URL(
        `preload.js?aheadMs=${this.#aheadMs}&port=${this.#ports[position]}`,
        import.meta.url,
      );
      member.command = [process.execPath, `--import=${preload.href}`, ...this.#command];
    }
    await this.cluster.startAll();
    await this.cluster.catchUp();
    this.#controls = this.#ports.map((port) => {
      const socket = connect(port, '127.0.0.1');
      return { socket, answers: createInterface(socket)[Symbol.asyncIterator]() };
    });
    return (await this.cpuUs()) / this.#ports.length / 1_000;
  }

  /** Ends all members, and returns what `start` does. */
  async restart(how: 'stop' | 'kill'): Promise<number> {
    this.#disconnect();
    await Promise.all(
      this.cluster.members.map(async (member) => {
        if (how === 'kill') await member.kill();
        else assert.equal(await member.stop(), 0, member.lastOutput());
      }),
    );
    return this.start();
  }

  /** Moves the time, and waits for the work that this makes due: expiry and compaction. */
  async skip(ms: number): Promise<void> {
    this.#aheadMs += ms;
    await this.#ask(ms);
    for (let checks = 0; checks < quietChecksMax; checks += 1) {
      const beforeUs = await this.cpuUs();
      await sleep(quietMs);
      if ((await this.cpuUs()) - beforeUs < quietCpuUs * this.#ports.length) return;
    }
  }

  /** The CPU time of all members since their start. */
  async cpuUs(): Promise<number> {
    return (await this.#ask(0)).reduce((sum, { cpuUs }) => sum + cpuUs, 0);
  }

  /** The most that a member holds, in MiB. */
  async held(): Promise<{ readonly memory: number; readonly disk: number }> {
    const resident = (await this.#ask(0)).map(({ residentBytes }) => residentBytes);
    const stored = await Promise.all(this.cluster.members.map(({ plan }) => bytesBelow(plan.dataDirectory)));
    return { memory: Math.max(...resident) / 2 ** 20, disk: Math.max(...stored) / 2 ** 20 };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#disconnect();
    await this.cluster[Symbol.asyncDispose]();
  }

  #disconnect(): void {
    for (const { socket } of this.#controls) socket.destroy();
  }

  async #ask(skipMs: number): Promise<readonly Usage[]> {
    return Promise.all(
      this.#controls.map(async ({ socket, answers }, position): Promise<Usage> => {
        socket.write(`${skipMs}\n`);
        const answer = await answers.next();
        if (answer.done === true)
          assert.fail(`a member has ended: ${this.cluster.member(position).lastOutput()}`);
        return JSON.parse(answer.value);
      }),
    );
  }
}
