import assert from 'node:assert/strict';
import { type ChildProcess, fork } from 'node:child_process';
import cluster from 'node:cluster';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import type { OpenMemberOptions } from 'quorate';
import { endWithTests } from './command.ts';
import { eventually, HopelessError } from './eventually.ts';
import type { Answer, CommandTable, Request } from './sharing-commands.ts';
import type { Commands as DefaultCommands } from './sharing-program.ts';
import { TemporaryDirectory } from './temporary-directory.ts';

const defaultProgram = join(import.meta.dirname, 'sharing-program.ts');
/** The arguments of `node` for a program that imports `quorate`. */
export const programArguments: readonly string[] = [
  '--conditions=quorate-source',
  `--import=${new URL('built-imports.ts', import.meta.url).href}`,
];

/** `cluster` is a worker of `node:cluster`, whose primary is the test. */
export type Kind = 'process' | 'cluster' | 'thread';

/** A process or a thread that runs `sharing-program.ts`, or another program that calls `serveCommands`. */
export class SharingProcess<Commands extends CommandTable<Commands> = DefaultCommands> {
  /** Resolves to the exit code, or to null after a signal. */
  readonly ended: Promise<number | null>;
  /** Its standard error, which has warnings and uncaught errors. */
  errors = '';
  readonly #child: ChildProcess | Worker;
  readonly #answers = new Map<number, (answer: Answer) => void>();
  #lastId = 0;

  static start<Commands extends CommandTable<Commands> = DefaultCommands>(
    kind: Kind,
    program: string = defaultProgram,
  ): SharingProcess<Commands> {
    const execArgv = [...programArguments];
    if (kind === 'thread') return new SharingProcess(new Worker(program, { execArgv, stderr: true }));
    const options = { execArgv, serialization: 'advanced', silent: true } as const;
    if (kind === 'cluster') cluster.setupPrimary({ exec: program, args: [], ...options });
    const child = kind === 'cluster' ? cluster.fork().process : fork(program, options);
    endWithTests(child);
    return new SharingProcess(child);
  }

  private constructor(child: ChildProcess | Worker) {
    this.#child = child;
    child.stdout?.resume();
    child.stderr?.on('data', (chunk) => (this.errors += String(chunk)));
    child.on('error', (error: Error) => (this.errors += error.stack));
    child.on('message', (answer: Answer) => this.#answers.get(answer.id)?.(answer));
    this.ended = new Promise((resolve) => child.once(child instanceof Worker ? 'exit' : 'close', resolve));
  }

  get pid(): number | undefined {
    return this.#child instanceof Worker ? process.pid : this.#child.pid;
  }

  /** Runs a command of the program. Rejects with its error, and with a `HopelessError` if the program ends first. */
  async call<Name extends keyof Commands & string>(
    name: Name,
    ...args: Parameters<Commands[Name]>
  ): Promise<Awaited<ReturnType<Commands[Name]>>> {
    return (await this.#request(name, args)) as Awaited<ReturnType<Commands[Name]>>;
  }

  async isHost(): Promise<boolean> {
    return (await this.#request('isHost', [])) === true;
  }

  async #request(name: string, args: unknown[]): Promise<unknown> {
    const request: Request = { id: (this.#lastId += 1), name, args };
    const answered = new Promise<Answer>((resolve) => this.#answers.set(request.id, resolve));
    if (this.#child instanceof Worker) this.#child.postMessage(request);
    else this.#child.send(request);
    const answer = await Promise.race([answered, this.ended]);
    this.#answers.delete(request.id);
    if (answer === null || typeof answer === 'number')
      throw new HopelessError(`process ${this.pid} has ended with ${answer} during ${name}\n${this.errors}`);
    if (answer.error !== undefined) throw Object.assign(new Error('the command failed'), answer.error);
    return answer.result;
  }

  /** Ends the program. After `close` it must exit by itself. It must not have printed a warning or an error. */
  async end(how: 'kill' | 'close' | 'exit'): Promise<void> {
    if (how === 'kill') await this.kill();
    else {
      await this.#request(how, []);
      assert.equal(await this.ended, 0, this.errors);
    }
    assert.equal(this.errors, '');
  }

  async kill(): Promise<void> {
    if (this.#child instanceof Worker) await this.#child.terminate();
    else this.#child.kill('SIGKILL');
    await this.ended;
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    const child = this.#child;
    assert.ok(!(child instanceof Worker));
    assert.ok(
      child.kill(signal),
      `process ${child.pid} has ended with ${child.exitCode ?? child.signalCode}\n${this.errors}`,
    );
  }
}

/** The processes of one test, and a directory for their data. Disposal kills them. */
export class SharingProcesses implements AsyncDisposable {
  readonly directory: string;
  readonly dataDir: string;
  readonly #temporary: TemporaryDirectory;
  readonly #started: SharingProcess[] = [];

  static async create(): Promise<SharingProcesses> {
    return new SharingProcesses(await TemporaryDirectory.create());
  }

  private constructor(temporary: TemporaryDirectory) {
    this.#temporary = temporary;
    this.directory = temporary.path;
    this.dataDir = join(temporary.path, 'data');
  }

  /** Starts a program that has not opened anything yet. */
  start(kind: Kind = 'process'): SharingProcess {
    const started = SharingProcess.start(kind);
    this.#started.push(started);
    return started;
  }

  /** Starts a program, and waits until `openMember` has resolved in it. */
  async open(options: Partial<OpenMemberOptions> = {}, kind: Kind = 'process'): Promise<SharingProcess> {
    const started = this.start(kind);
    await started.call('open', { dataDir: this.dataDir, ...options });
    return started;
  }

  async killAll(): Promise<void> {
    await Promise.all(this.#started.map(async (each) => each.kill()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.killAll();
    await this.#temporary[Symbol.asyncDispose]();
  }
}

/** Waits until one of the processes of a directory hosts its member. Fails if two do. */
export async function hostOf<Commands extends CommandTable<Commands>>(
  processes: readonly SharingProcess<Commands>[],
): Promise<SharingProcess<Commands>> {
  return eventually('a process hosts the member', async () => {
    const answers = await Promise.all(processes.map(async (each) => each.isHost()));
    const [host, second] = processes.filter((_, index) => answers[index]);
    assert.ok(host !== undefined);
    // A handover can fall between two answers.
    if (second !== undefined && (await host.isHost()) && (await second.isHost()) && (await host.isHost()))
      throw new HopelessError(`both ${host.pid} and ${second.pid} host the member`);
    assert.equal(second, undefined);
    return host;
  });
}
