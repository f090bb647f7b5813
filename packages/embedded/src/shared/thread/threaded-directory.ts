import { clearInterval, setInterval } from 'node:timers';
import { MessageChannel, type MessagePort, receiveMessageOnPort, type Worker } from 'node:worker_threads';
import { QuorateError } from '@quorate/client';
import { codeOf, isBytes, messageOf } from '@quorate/protocol/realms';
import type { Logger } from '@quorate/replica';
import { ConfigurationError, ServerError } from '@quorate/server/errors';
import { warnOnce } from '../../member-configuration.ts';
import { levels, takesFields } from '../../member-logger.ts';
import type { OpenMemberOptions } from '../../member-options.ts';
import { SharedView } from '../shared-view.ts';
import { cloneError, reviveError } from './cloned-error.ts';
import { missingScript, startMemberThread } from './start-member-thread.ts';
import { counter, type FromThread, type LogLine, type ToThread } from './thread-messages.ts';

/** How soon the thread learns that the level of the program's logger has changed. */
const levelCheckMs = 1_000;
/** The errors that a program can recognize by their class. */
const classes = { ConfigurationError, QuorateError, RangeError, ServerError, TypeError };

/**
 * A process's use of a shared directory with `thread: true`. A worker thread runs the `SharedDirectory`, and this class mirrors its
 * view for the program's client. Only that thread talks to the host, so the pair counts as one process.
 */
export class ThreadedDirectory {
  readonly view = new SharedView();
  /** Without symbolic links once the view has opened. */
  dataDir: string;
  readonly #options: OpenMemberOptions;
  readonly #counters = new Int32Array(new SharedArrayBuffer(Object.keys(counter).length * 4));
  readonly #port: MessagePort;
  readonly #worker: Worker;
  #exited: Promise<void> = Promise.resolve();
  /** The result of closing the member. Undefined until the thread has sent it. */
  #closeFailure: Error | null | undefined;

  /** `options.dataDir` is absolute. Throws a `ConfigurationError` if the thread's file is missing. */
  static open(options: OpenMemberOptions): ThreadedDirectory {
    const directory = new ThreadedDirectory(options);
    directory.#exited = directory.#run();
    return directory;
  }

  private constructor(options: OpenMemberOptions) {
    const { logger, user } = options;
    this.#options = options;
    this.dataDir = options.dataDir;
    this.#checkLevel();
    // Node.js and tools such as `node --watch` send messages of their own on a worker's port.
    const { port1, port2 } = new MessageChannel();
    this.#port = port1;
    this.#worker = startMemberThread({
      port: port2,
      counters: this.#counters,
      options: clonableOptions(options),
      logger: logger === undefined ? null : takesFields(logger) ? 'fields' : 'text',
      userName: user?.name ?? null,
    });
  }

  /** Like `SharedDirectory.close`. The thread has ended when it resolves. */
  async close(): Promise<void> {
    this.view.end(new ServerError('start-cancelled', 'the start was cancelled'));
    this.#send({ kind: 'close' });
    await this.#exited;
    if (this.#closeFailure && !this.view.hasFailed) throw this.#closeFailure;
  }

  async #run(): Promise<void> {
    let cause: unknown;
    const levelChecks = setInterval(() => this.#checkLevel(), levelCheckMs);
    this.#port.on('message', (message: FromThread) => this.#receive(message));
    this.#worker.on('error', (error) => (cause = error));
    const exitCode = await new Promise<number>((resolve) => this.#worker.once('exit', resolve));
    clearInterval(levelChecks);
    for (
      let last = receiveMessageOnPort(this.#port);
      last !== undefined;
      last = receiveMessageOnPort(this.#port)
    )
      this.#receive(last.message as FromThread);
    this.#port.close();
    if (this.#closeFailure !== undefined) return;
    const reason = cause === undefined ? `it has exited with code ${exitCode}` : messageOf(cause);
    const died = new ServerError('thread-failed', `the member's thread has ended: ${reason}`, cause);
    // A bundler may have copied the script without the modules that it imports.
    this.#closeFailure = codeOf(cause) === 'ERR_MODULE_NOT_FOUND' ? missingScript() : died;
    this.view.fail(this.#closeFailure);
  }

  #receive(message: FromThread): void {
    Atomics.sub(this.#counters, counter.unread, 1);
    const { view } = this;
    switch (message.kind) {
      case 'view':
        [this.dataDir, view.holder, view.obstacle] = [message.dataDir, message.holder, message.trouble];
        view.show(message.state);
        if (message.hasOpened) view.open();
        return;
      case 'log':
        return this.#log(message);
      case 'warning':
        return forwardWarning(reviveError(message.warning));
      case 'password-wanted':
        return void this.#sendPassword();
      case 'failed':
        return view.fail(reviveError(message.error, classes));
      case 'closed':
        this.#closeFailure = message.error && reviveError(message.error, classes);
        return void this.#worker.terminate();
    }
  }

  #log({ level, message, bindings, fields, err }: LogLine): void {
    const { logger } = this.#options;
    if (logger === undefined) return;
    if (!takesFields(logger)) return void logger[level === 'trace' ? 'debug' : level]?.(message);
    const child = bindings.reduce((parent: Logger, each) => parent.child(each), logger);
    child[level](err === null ? fields : { ...fields, err: reviveError(err, classes) }, message);
  }

  /** Pino applies its own level. The member has a line for each commit at the level `trace`, which must not all cross the threads. */
  #checkLevel(): void {
    const logger = this.#options.logger as { isLevelEnabled?: (level: string) => boolean } | undefined;
    if (logger === undefined || !takesFields(logger as Logger)) return;
    const lowest = levels.findIndex((level) => logger.isLevelEnabled?.(level) !== false);
    Atomics.store(this.#counters, counter.lowestLevel, lowest === -1 ? levels.length : lowest);
  }

  async #sendPassword(): Promise<void> {
    const { password = '' } = this.#options.user ?? {};
    const read = async (): Promise<string> => (typeof password === 'string' ? password : password());
    this.#send({ kind: 'password', password: await read().catch(cloneError) });
  }

  #send(message: ToThread): void {
    this.#port.postMessage(message);
  }
}

/** Leaves out what only the program's thread uses, and writes a `URL` as the text that the member would make of it. */
function clonableOptions(options: OpenMemberOptions): OpenMemberOptions {
  const others = Object.entries(options).filter(
    ([key]) => !['logger', 'user', 'clientTls', 'signal'].includes(key),
  );
  const plain = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value;
    // A Buffer can be a slice of a pool, all of which would be cloned.
    if (isBytes(value)) return Uint8Array.from(value);
    if (Array.isArray(value)) return value.map(plain);
    if (value instanceof URL) return value.href;
    return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, plain(each)]));
  };
  return plain(Object.fromEntries(others)) as OpenMemberOptions;
}

/** The experimental features of which a thread has warned, such as SQLite on Node.js 22. Node.js warns of each in every thread. */
const experiments = new Set<string>();

/** Both threads check the options, and a program may start many threads, so it may have got this warning already. */
export function forwardWarning(warning: Error): void {
  if (warning.name === 'ExperimentalWarning') {
    if (experiments.has(warning.message)) return;
    experiments.add(warning.message);
  }
  const [, text] = /^openMember: (.*)$/s.exec(warning.message) ?? [];
  if (text === undefined) process.emitWarning(warning.message, { type: warning.name, ...codeIn(warning) });
  else warnOnce(text, codeIn(warning).code);
}

function codeIn(warning: Error): { readonly code?: string } {
  const code = codeOf(warning);
  return typeof code === 'string' ? { code } : {};
}
