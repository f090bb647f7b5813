import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { platform } from 'node:os';
import { join } from 'node:path';
import { once } from 'node:events';
import { freePorts } from '../network/free-ports.ts';
import { ClusterError } from './cluster-error.ts';
import { ClusterNetwork } from './cluster-network.ts';
import { setFlushDelay, writeDiskPreload } from './disk-preload.ts';
import { traceFlushes } from './disk-trace.ts';
import type { MemberPlan } from './member-plan.ts';
import type { System } from './system.ts';

/** The cluster to start. */
export type ClusterPlan = {
  readonly directory: string;
  readonly members: number;
  readonly system: System;
  /** Puts proxies before all ports, which `network` controls. They cost time and CPU. Default: false. */
  readonly withNetwork?: boolean;
  /** Prepares the members for `delayFlushes`. Default: false. */
  readonly withDiskFaults?: boolean;
};

/** A plan, and the environment of its members. */
type Launch = ClusterPlan & { readonly environment: NodeJS.ProcessEnv };

const stopTimeoutMs = 10_000;

/** A cluster of child processes on free loopback ports. Its disposal ends all of them. */
export class Cluster implements AsyncDisposable {
  /** Null if the plan wants no proxies. */
  readonly network: ClusterNetwork | null;
  readonly #plan: Launch;
  readonly #plans: MemberPlan[];
  readonly #processes: ChildProcess[];
  readonly #killAll = (): void => {
    for (const process of this.#processes) process.kill('SIGKILL');
  };

  private constructor(plan: Launch, network: ClusterNetwork | null, members: MemberPlan[]) {
    this.#plan = plan;
    this.network = network;
    this.#plans = members;
    this.#processes = members.map((member) => launch(plan, member, members));
    process.once('exit', this.#killAll);
  }

  /** Starts the processes, without waiting until they answer. Their output goes to files in the directory. */
  static async start(plan: ClusterPlan): Promise<Cluster> {
    await mkdir(plan.directory, { recursive: true });
    const isPreloaded = plan.withDiskFaults === true && plan.system.takesPreload === true;
    const environment = isPreloaded ? await writeDiskPreload(plan.directory) : process.env;
    const ports = await freePorts(plan.members * 2);
    const network = plan.withNetwork === true ? new ClusterNetwork(plan.system) : null;
    try {
      const members: MemberPlan[] = [];
      for (let index = 0; index < plan.members; index += 1) {
        const [clientPort = 0, peerPort = 0] = ports.slice(index * 2);
        members.push(await planMember(plan, `m${index + 1}`, { clientPort, peerPort }, network));
      }
      return new Cluster({ ...plan, environment }, network, members);
    } catch (error) {
      await network?.[Symbol.asyncDispose]();
      throw error;
    }
  }

  get plans(): readonly MemberPlan[] {
    return this.#plans;
  }

  /** Where clients reach the members. */
  get endpoints(): readonly string[] {
    return this.#plans.map(({ advertisedClientUrl }) => advertisedClientUrl);
  }

  /** The process ids, in the order of the plans. */
  get pids(): readonly number[] {
    return this.#processes.map((process) => process.pid ?? 0);
  }

  /** Ends one member, unless it has ended by itself. `index` is its position in the plans. */
  async stopMember(index: number, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    await stop(this.#process(index), signal);
  }

  /** Pauses a member, while its connections stay open, like a host that hangs. */
  pauseMember(index: number): void {
    this.#process(index).kill('SIGSTOP');
  }

  resumeMember(index: number): void {
    this.#process(index).kill('SIGCONT');
  }

  /**
   * Delays each flush of a member's log. Resolves to a function that ends the delay, also of the flushes that wait. Rejects
   * with a ClusterError if the fault cannot be made on this machine.
   */
  async delayFlushes(index: number, delayMs: number): Promise<() => Promise<void>> {
    assert(this.#plan.withDiskFaults === true, 'the plan must have withDiskFaults');
    const process = this.#process(index);
    if (this.#plan.system.takesPreload !== true) {
      return traceFlushes(process.pid ?? 0, this.#member(index).dataDirectory, delayMs);
    }
    await setFlushDelay(process, delayMs);
    return () => setFlushDelay(process, 0);
  }

  /** Starts a member again with its data, without waiting until it answers. */
  startMember(index: number): void {
    const process = this.#process(index);
    assert(hasEnded(process), 'the member is still running');
    this.#processes[index] = launch(this.#plan, this.#member(index), this.#plans);
  }

  /** Removes the data of a stopped member. Before its next start, it must be added to the cluster again. */
  async wipeMember(index: number): Promise<void> {
    assert(hasEnded(this.#process(index)), 'the member is still running');
    const member = this.#member(index);
    await rm(member.dataDirectory, { recursive: true, force: true });
    this.#plans[index] = { ...member, clusterState: 'existing' };
  }

  /** Throws a ClusterError with the end of its output if a member has ended. */
  assertRunning(): void {
    for (const [index, process] of this.#processes.entries()) {
      if (hasEnded(process)) {
        const { name } = this.#member(index);
        const output = readFileSync(join(this.#plan.directory, `${name}.log`), 'utf8');
        const end = output.trim().split('\n').slice(-5).join('\n');
        throw new ClusterError(
          `member ${name} ended with ${process.exitCode ?? process.signalCode}:\n${end}`,
        );
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Nobody needs their data, so they need not hand over their work.
    await Promise.all(this.#processes.map((process) => stop(process, 'SIGKILL')));
    await this.network?.[Symbol.asyncDispose]();
    process.off('exit', this.#killAll);
  }

  #process(index: number): ChildProcess {
    const process = this.#processes[index];
    assert(process !== undefined, `there is no member ${index}`);
    return process;
  }

  #member(index: number): MemberPlan {
    const member = this.#plans[index];
    assert(member !== undefined, `there is no member ${index}`);
    return member;
  }
}

async function planMember(
  { directory }: ClusterPlan,
  name: string,
  { clientPort, peerPort }: { readonly clientPort: number; readonly peerPort: number },
  network: ClusterNetwork | null,
): Promise<MemberPlan> {
  const clientUrl = `http://127.0.0.1:${clientPort}`;
  const peerUrl = `http://127.0.0.1:${peerPort}`;
  return {
    name,
    clientUrl,
    peerUrl,
    advertisedClientUrl: (await network?.exposeClients(name, clientPort)) ?? clientUrl,
    advertisedPeerUrl: (await network?.exposePeer(name, peerPort)) ?? peerUrl,
    dataDirectory: join(directory, name),
    clusterState: 'new',
  };
}

function launch(plan: Launch, member: MemberPlan, all: readonly MemberPlan[]): ChildProcess {
  const { file, args } = plan.system.command(member, all);
  const output = openSync(join(plan.directory, `${member.name}.log`), 'a');
  try {
    // A supervised member ends when the channel closes.
    return spawn(file, args, { env: plan.environment, stdio: ['ignore', output, output, 'ipc'] });
  } finally {
    closeSync(output);
  }
}

function hasEnded(process: ChildProcess): boolean {
  return process.exitCode !== null || process.signalCode !== null || process.pid === undefined;
}

async function stop(process: ChildProcess, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
  if (hasEnded(process)) return;
  const exited = once(process, 'exit');
  // A paused process could not handle the signal. Windows has no SIGCONT, and pauses nothing.
  if (platform() !== 'win32') process.kill('SIGCONT');
  process.kill(signal);
  const timer = setTimeout(() => process.kill('SIGKILL'), stopTimeoutMs);
  await exited;
  clearTimeout(timer);
}
