import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, keyName, type MemberPlan, type System } from '@quorate/bench';
import { QuorateClient, QuorateError } from '@quorate/client';
import { totalCpuMs } from '../process-usage.ts';
import type { Settings } from './settings.ts';
import { Credentials, withHttps } from './credentials.ts';

/** What all clusters of a run have in common. */
export type Run = {
  readonly settings: Settings;
  /** A temporary directory. */
  readonly directory: string;
  /** The path of benchmarks/go/load, built. A run that needs no Go has none. */
  readonly program?: string;
  readonly signal: AbortSignal;
};

/** The part of a run that a build needs. */
export type Workspace = Pick<Run, 'directory' | 'signal'>;

/** `clientModule` is the URL of `@quorate/client` in the same version as the members, and `commandUrl` that of their built command. etcd has neither. */
export type ComparedSystem = System & { readonly clientModule?: string; readonly commandUrl?: string };

/** The data of a cluster. */
export type Contents = { readonly keys: number; readonly valueSizeBytes: number };

const pollMs = 25;
/** So long that only a broken cluster reaches it. */
const timeoutMs = 900_000;
/** A member is quiet if it uses at most `cpuMs` in `windowMs`. */
const quiet = { cpuMs: 20, windowMs: 500, windowsMax: 240 };

/** A running cluster of one system, and the access to it. Its disposal ends the members and removes their data. */
export class Deployment implements AsyncDisposable {
  readonly run: Run;
  readonly system: ComparedSystem;
  readonly contents: Contents;
  readonly cluster: Cluster;
  /** Null in plaintext. */
  readonly credentials: Credentials | null;
  readonly directory: string;
  readonly startedMs = performance.now();

  private constructor(
    parts: Pick<Deployment, 'run' | 'system' | 'contents' | 'cluster' | 'credentials' | 'directory'>,
  ) {
    this.run = parts.run;
    this.system = parts.system;
    this.contents = parts.contents;
    this.cluster = parts.cluster;
    this.credentials = parts.credentials;
    this.directory = parts.directory;
  }

  /** Resolves when all members serve. They have no keys yet. */
  static async start(run: Run, system: ComparedSystem, contents: Contents): Promise<Deployment> {
    const { members, plaintext } = run.settings;
    const directory = await mkdtemp(join(run.directory, 'cluster-'));
    const credentials = plaintext ? null : Credentials.create(join(directory, 'certificates'));
    const cluster = await Cluster.start({
      directory,
      members,
      system: credentials?.secure(system) ?? system,
    });
    await using onFailure = new AsyncDisposableStack();
    const deployment = onFailure.use(
      new Deployment({ run, system, contents, cluster, credentials, directory }),
    );
    for (const index of cluster.plans.keys()) await deployment.awaitServing(index);
    await using root = deployment.connectAsRoot(0);
    await credentials?.enableLogins(root);
    onFailure.move();
    return deployment;
  }

  get isQuorate(): boolean {
    return this.system.sendsHello;
  }

  get endpoints(): string[] {
    return this.cluster.plans.map((_, index) => this.member(index).clientUrl);
  }

  member(index: number): MemberPlan {
    const plan = this.cluster.plans[index];
    assert(plan !== undefined, `there is no member ${index}`);
    return this.credentials === null ? plan : withHttps(plan);
  }

  /** A client of one member, with short pauses between attempts, because waiting times are measured. */
  connectAsRoot(index: number): QuorateClient {
    return new QuorateClient({
      endpoints: this.member(index).clientUrl,
      timeoutMs,
      retry: { baseMs: pollMs, maxMs: 2 * pollMs, retriesMax: 1_000_000 },
      ...this.credentials?.accessOf('root'),
    });
  }

  /** The index of the leader. */
  findLeader(): Promise<number> {
    return this.retry(async () => {
      for (const [index, endpoint] of this.endpoints.entries()) {
        await using client = this.connectAsRoot(index);
        if ((await client.status(endpoint, { timeoutMs: 5_000 })).isLeader) return index;
      }
      return null;
    });
  }

  /** Resolves when a member has answered a linearizable read. */
  async awaitServing(index: number): Promise<void> {
    await this.retry(async () => {
      if (!(await isListening(this.member(index).clientUrl))) return null;
      await using client = this.connectAsRoot(index);
      await client.get(keyName(0), { timeoutMs: 500 });
      return true;
    });
  }

  /** Waits, for two minutes at most, until the members have finished their background work, which would slow the next turn. */
  async awaitQuiet(): Promise<void> {
    for (let window = 0; window < quiet.windowsMax; window += 1) {
      const before = totalCpuMs(this.cluster);
      await sleep(quiet.windowMs, undefined, { signal: this.run.signal });
      const usedMs = totalCpuMs(this.cluster) - before;
      if (Number.isNaN(usedMs) || usedMs <= quiet.cpuMs * this.cluster.plans.length) return;
    }
  }

  /** Retries while an attempt gives null or a QuorateError. Rejects if a member has ended. */
  async retry<T>(attempt: () => Promise<T | null>): Promise<T> {
    let failure = 'no answer';
    for (const deadlineMs = performance.now() + timeoutMs; performance.now() < deadlineMs; ) {
      this.cluster.assertRunning();
      try {
        const result = await attempt();
        if (result !== null) return result;
      } catch (error) {
        if (!(error instanceof QuorateError)) throw error;
        failure = error.message;
      }
      await sleep(pollMs, undefined, { signal: this.run.signal });
    }
    throw new Error(`${this.system.name} does not serve: ${failure}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster[Symbol.asyncDispose]();
    await rm(this.directory, { recursive: true, force: true });
  }
}

/** Asks with a socket, because a client waits longer after each connection that fails. */
async function isListening(url: string): Promise<boolean> {
  const { hostname, port } = new URL(url);
  const socket = connect({ host: hostname, port: Number(port) });
  try {
    await once(socket, 'connect');
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}
