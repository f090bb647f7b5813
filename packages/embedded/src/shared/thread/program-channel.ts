import type { MessagePort } from 'node:worker_threads';
import { isError } from '@quorate/protocol/realms';
import type { Logger } from '@quorate/replica';
import { type Level, levels } from '../../member-logger.ts';
import type { TextLogger } from '../../member-options.ts';
import { clonable, cloneError } from './cloned-error.ts';
import { counter, type FromThread } from './thread-messages.ts';

/** While the program has so many unread messages, further lines of the log are dropped. */
export const unreadMax = 1_000;

/** Sends messages from the member's thread to the program's, and bounds those that wait while that is blocked. */
export class ProgramChannel {
  readonly #port: MessagePort;
  readonly #counters: Int32Array;
  #dropped = 0;

  constructor(port: MessagePort, counters: Int32Array) {
    this.#port = port;
    this.#counters = counters;
  }

  /** For the few messages that the program must get. */
  send(message: FromThread): void {
    Atomics.add(this.#counters, counter.unread, 1);
    this.#port.postMessage(message);
  }

  /** Warnings and errors have as much room again, so that other lines do not crowd them out. */
  hasRoom(level: Level = 'info'): boolean {
    const max = level === 'warn' || level === 'error' ? 2 * unreadMax : unreadMax;
    return Atomics.load(this.#counters, counter.unread) < max;
  }

  /** Tells the program's logger how many lines it has missed, once it reads again. */
  reportDropped(): void {
    if (this.#dropped === 0 || !this.hasRoom()) return;
    const message = `dropped ${this.#dropped} lines of the log, because the program's event loop was blocked`;
    this.#dropped = 0;
    this.#log('warn', [], {}, message);
  }

  logger(bindings: readonly object[] = []): Logger {
    const at = (level: Level) => (fields: object, message: string) =>
      this.#log(level, bindings, fields, message);
    const child = (fields: object): Logger => this.logger([...bindings, clonable(fields)]);
    return {
      trace: at('trace'),
      debug: at('debug'),
      info: at('info'),
      warn: at('warn'),
      error: at('error'),
      child,
    };
  }

  textLogger(): TextLogger {
    const at = (level: Level) => (message: string) => this.#log(level, [], {}, message);
    return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
  }

  #log(level: Level, bindings: readonly object[], all: object, message: string): void {
    if (levels.indexOf(level) < Atomics.load(this.#counters, counter.lowestLevel)) return;
    if (!this.hasRoom(level)) {
      this.#dropped += 1;
      return;
    }
    const { err, ...others } = all as { readonly err?: unknown };
    const fields = clonable(isError(err) ? others : all);
    this.send({ kind: 'log', level, message, bindings, fields, err: isError(err) ? cloneError(err) : null });
  }
}
