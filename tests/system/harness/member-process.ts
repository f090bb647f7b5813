import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { once } from 'node:events';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setFlushDelay, writeDiskPreload } from '@quorate/bench';
import type { ClusterSecurity } from './cluster-security.ts';
import { endWithTests, quorateArguments } from './command.ts';
import { followLog } from './member-logs.ts';

/** The parameters of a member, for each start. */
export type MemberPlan = {
  readonly name: string;
  readonly scheme: ClusterSecurity['scheme'];
  readonly clientPort: number;
  readonly peerPort: number;
  readonly dataDirectory: string;
  /** The file for its output. A restarted member appends to it. */
  readonly logFile: string;
  readonly args: readonly string[];
  /** Variables in addition to those of the test. */
  readonly environment?: Readonly<Record<string, string>>;
};

/** A line of a member's log. */
export type LogLine = { readonly msg: string; readonly [field: string]: unknown };

/** The time limit for a stop. The member is then killed, and its test fails. */
const stopTimeoutMs = 300_000;

/** One `quorate serve` process that can be killed, paused and started again. */
export class MemberProcess {
  readonly plan: MemberPlan;
  /** The program of the next start, and its arguments before `serve`. By default this Node.js runs the sources. */
  command: readonly [string, ...string[]] = [process.execPath, ...quorateArguments];
  #child: ChildProcess | null = null;
  #slowDiskEnvironment: NodeJS.ProcessEnv | null = null;

  constructor(plan: MemberPlan) {
    this.plan = plan;
  }

  get name(): string {
    return this.plan.name;
  }

  /** `host:port` of its client port. */
  get endpoint(): string {
    return `127.0.0.1:${this.plan.clientPort}`;
  }

  get clientUrl(): string {
    return `${this.plan.scheme}://${this.endpoint}`;
  }

  get peerUrl(): string {
    return `${this.plan.scheme}://127.0.0.1:${this.plan.peerPort}`;
  }

  get isRunning(): boolean {
    return this.#child !== null && this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** The id of the running process, or null. */
  get pid(): number | null {
    return this.isRunning ? (this.#child?.pid ?? null) : null;
  }

  /** The signal that ended the process, or null. */
  get signal(): NodeJS.Signals | null {
    return this.#child?.signalCode ?? null;
  }

  /** Starts the process, without waiting until it answers. */
  start(): void {
    assert(!this.isRunning, `${this.name} runs already`);
    const [program, ...args] = this.command;
    const output = openSync(this.plan.logFile, 'a');
    try {
      this.#child = spawn(program, [...args, 'serve', ...this.plan.args], {
        stdio: ['ignore', output, output, ...(this.#slowDiskEnvironment === null ? [] : ['ipc' as const])],
        env: { ...(this.#slowDiskEnvironment ?? process.env), ...this.plan.environment },
      });
    } finally {
      closeSync(output);
    }
    endWithTests(this.#child);
    this.#child.once('exit', followLog(this.plan.logFile));
  }

  /** Kills the process. Resolves when it has ended. */
  async kill(): Promise<void> {
    await this.#signalAndWait('SIGKILL');
  }

  /** Stops the process with SIGTERM, and returns its exit code. */
  async stop(): Promise<number | null> {
    await this.#signalAndWait('SIGTERM');
    return this.#child?.exitCode ?? null;
  }

  /** Waits until the process ends by itself, and returns its exit code. */
  async ended(): Promise<number | null> {
    const child = this.#child;
    assert(child !== null, `${this.name} was never started`);
    if (this.isRunning) {
      await once(child, 'exit');
    }
    return child.exitCode;
  }

  /** Pauses the process, while its connections stay open, like a host that hangs. */
  pause(): void {
    this.#child?.kill('SIGSTOP');
  }

  resume(): void {
    this.#child?.kill('SIGCONT');
  }

  /** Enables `delayFlushes` from the next start on. Writes a module into the directory. */
  async prepareSlowDisk(directory: string): Promise<void> {
    this.#slowDiskEnvironment = await writeDiskPreload(directory);
  }

  /** Delays each flush of the write-ahead log. 0 releases the flushes that wait. */
  async delayFlushes(delayMs: number): Promise<void> {
    assert(this.#child?.connected === true, `${this.name} was not started after prepareSlowDisk`);
    await setFlushDelay(this.#child, delayMs);
  }

  /** The output of the member since its first start. */
  output(): string {
    return readFileSync(this.plan.logFile, 'utf8');
  }

  /** The end of the output, for error messages. */
  lastOutput(): string {
    return this.isRunning ? 'runs' : this.output().trim().split('\n').slice(-5).join('\n');
  }

  /** The structured log lines in the output. */
  logLines(): LogLine[] {
    const lines: LogLine[] = [];
    for (const line of this.output().split('\n')) {
      if (line.startsWith('{') && line.endsWith('}')) {
        lines.push(JSON.parse(line));
      }
    }
    return lines;
  }

  /** Whether the files of its write-ahead log contain this text. */
  async hasInWriteAheadLog(text: string): Promise<boolean> {
    return await this.#hasInFiles('log', text);
  }

  /** Whether the files of its durability log, which holds nilext writes, contain this text. */
  async hasInDurabilityLog(text: string): Promise<boolean> {
    return await this.#hasInFiles('durability', text);
  }

  async #hasInFiles(folder: string, text: string): Promise<boolean> {
    const directory = join(this.plan.dataDirectory, folder);
    const files = await Promise.all(
      (await readdir(directory)).map((name) => readFile(join(directory, name))),
    );
    return files.some((bytes) => bytes.includes(text));
  }

  async #signalAndWait(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const child = this.#child;
    if (child === null || !this.isRunning) {
      return;
    }
    const exited = once(child, 'exit');
    child.kill('SIGCONT'); // A paused process could not handle the signal.
    child.kill(signal);
    const timer = setTimeout(() => child.kill('SIGKILL'), stopTimeoutMs);
    await exited;
    clearTimeout(timer);
  }
}
