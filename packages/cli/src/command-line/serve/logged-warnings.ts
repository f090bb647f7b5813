import type { Logger } from '@quorate/server';

/** Sends the warnings of this process to a log. Node.js would print them between its lines, which are JSON. */
export class LoggedWarnings implements Disposable {
  readonly #logger: Logger;
  /** The listener with which Node.js prints warnings. Others belong to preloaded modules, and stay. */
  readonly #printers = process.listeners('warning').filter(({ name }) => name === 'onWarning');

  readonly #log = ({ name, message }: Error): void => {
    // Node.js 22 and early versions of 24 say this at every start, and an operator can do nothing about it.
    const isAboutSqlite = name === 'ExperimentalWarning' && message.startsWith('SQLite ');
    this.#logger[isAboutSqlite ? 'debug' : 'warn']({}, `${name}: ${message}`);
  };

  constructor(logger: Logger) {
    this.#logger = logger;
    for (const printer of this.#printers) process.off('warning', printer);
    process.on('warning', this.#log);
    // Each thread has a printer of its own, unless it starts with this variable.
    process.env['NODE_NO_WARNINGS'] = '1';
  }

  [Symbol.dispose](): void {
    process.off('warning', this.#log);
    for (const printer of this.#printers) process.on('warning', printer);
  }
}
