import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, renameSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { StoreOwner } from '@quorate/storage/owner';
import type { Program } from '../context.ts';
import type { MemberPlan } from './cluster-plan.ts';
import { type MemberReport, toMemberReport } from './supervision.ts';

export type MemberProcessOptions = {
  readonly plan: MemberPlan;
  readonly program: Program;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly onReport: (report: MemberReport) => void;
  /** Called once, when the process has ended. */
  readonly onExit: (reason: string) => void;
};

/** At the start of a member, its log file is renamed if it is larger than this. */
const logMaxBytes = 10 * 1024 * 1024;

/** A member as a child process. It ends when this process ends, even by a crash, because that closes their channel. */
export class MemberProcess {
  readonly plan: MemberPlan;
  readonly #child: ChildProcess;
  /** Resolves when the process has ended. */
  readonly gone: Promise<void>;
  #isGone = false;

  private constructor(plan: MemberPlan, child: ChildProcess, gone: Promise<void>) {
    this.plan = plan;
    this.#child = child;
    this.gone = gone;
  }

  static start(options: MemberProcessOptions): MemberProcess {
    const { plan, program, environment } = options;
    const args = ['serve', '--supervised', `--config-file=${plan.configFile}`, '--log-format=pretty'];
    const log = openLog(plan.logFile);
    const child = spawn(program.file, [...program.args, ...args], {
      stdio: ['ignore', log, log, 'ipc'],
      env: { ...environment },
      // Windows kills an attached child when its parent ends or their console is closed, with no time for a clean stop.
      detached: process.platform === 'win32',
      windowsHide: true,
    });
    closeSync(log);
    child.on('message', (message) => {
      const report = toMemberReport(message);
      if (report !== null) options.onReport(report);
    });
    const ended = Promise.withResolvers<string>();
    child.once('error', (error) => ended.resolve(error.message));
    child.once('exit', (code, signal) =>
      ended.resolve(signal === null ? `exit code ${code}` : `killed by ${signal}`),
    );
    const member: MemberProcess = new MemberProcess(
      plan,
      child,
      ended.promise.then((reason) => {
        member.#isGone = true;
        options.onExit(reason);
      }),
    );
    return member;
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  get isGone(): boolean {
    return this.#isGone;
  }

  /** Asks the member to stop cleanly, by closing the channel. A signal cannot do that: on Windows each one kills. */
  stop(): void {
    if (this.#child.connected) this.#child.disconnect();
  }

  kill(): void {
    if (!this.#isGone) this.#child.kill('SIGKILL');
  }
}

function openLog(file: string): number {
  const size = statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  if (size > logMaxBytes) renameSync(file, `${file}.old`);
  StoreOwner.of(dirname(file))?.createFileSync(file, 0o600);
  return openSync(file, 'a', 0o600);
}
