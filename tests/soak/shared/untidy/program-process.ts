import assert from 'node:assert/strict';
import { type ChildProcess, fork } from 'node:child_process';
import { endWithTests, killChild } from '../../../system/harness/command.ts';
import { HopelessError } from '../../../system/harness/eventually.ts';
import type { Answer, Request } from '../../../system/harness/sharing-commands.ts';
import type { Ending } from '../loaded-processes.ts';
import type { Installation, ReleaseName, User } from './installation.ts';
import type { ProgramCommands } from './program.ts';

/** Longer than any call of the load may wait. A process that needs more for a command or for its end hangs, and is killed. */
const hangsAfterMs = 300_000;

/** A process of some user and release that runs `program.ts`. */
export class ProgramProcess {
  /** Its standard error, which has unexpected warnings and uncaught errors. */
  errors = '';
  readonly #child: ChildProcess;
  readonly #ended: Promise<number | null>;
  readonly #answers = new Map<number, (answer: Answer) => void>();
  #lastId = 0;

  static start(installation: Installation, release: ReleaseName, user: User): ProgramProcess {
    const child = fork(installation.programOf(release), {
      ...user,
      cwd: installation.home,
      execPath: installation.node,
      execArgv: release === 'current' ? [] : ['--conditions=quorate-source'],
      env: { NODE_COMPILE_CACHE: installation.compileCacheOf(user) },
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    endWithTests(child);
    return new ProgramProcess(child);
  }

  private constructor(child: ChildProcess) {
    this.#child = child;
    child.stderr?.on('data', (chunk) => (this.errors += String(chunk)));
    child.on('error', (error) => (this.errors += error.stack));
    child.on('message', (answer: Answer) => this.#answers.get(answer.id)?.(answer));
    this.#ended = new Promise((resolve) => child.once('close', resolve));
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** Runs a command of the program. Rejects with a `HopelessError` if that fails, or if the program ends first. */
  async call<Name extends keyof ProgramCommands>(
    name: Name,
    ...args: Parameters<ProgramCommands[Name]>
  ): Promise<Awaited<ReturnType<ProgramCommands[Name]>>> {
    const request: Request = { id: (this.#lastId += 1), name, args };
    const answered = new Promise<Answer>((resolve) => this.#answers.set(request.id, resolve));
    this.#child.send(request);
    const answer = await this.#unlessHanging(Promise.race([answered, this.#ended]));
    this.#answers.delete(request.id);
    if (answer === null || typeof answer === 'number')
      throw new HopelessError(`process ${this.pid} has ended with ${answer} during ${name}`);
    if (answer.error !== undefined)
      throw new HopelessError(`${name} has failed in process ${this.pid}`, { cause: answer.error });
    return answer.result as Awaited<ReturnType<ProgramCommands[Name]>>;
  }

  /** After `close` the program must exit by itself. It must not have printed anything. */
  async end(how: Ending): Promise<void> {
    if (how === 'kill') await this.kill();
    else await this.call(how);
    assert.equal(await this.#unlessHanging(this.#ended), how === 'kill' ? null : 0, this.errors);
    assert.equal(this.errors, '');
  }

  async kill(): Promise<void> {
    await killChild(this.#child);
  }

  async whilePaused(work: () => Promise<unknown>): Promise<void> {
    this.#child.kill('SIGSTOP');
    await work();
    this.#child.kill('SIGCONT');
  }

  async #unlessHanging<Result>(result: Promise<Result>): Promise<Result> {
    using _ = setTimeout(() => {
      this.errors += `process ${this.pid} hangs\n`;
      this.#child.kill('SIGKILL');
    }, hangsAfterMs);
    return await result;
  }
}
