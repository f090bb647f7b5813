import type { Logger } from '@quorate/server';
import { isAboutSqlite, warningPrinters } from '../sqlite-warning.ts';

/** Sends the warnings of this process to a log. Node.js would print them between its lines, which are JSON. */
export class LoggedWarnings implements Disposable {
  readonly #logger: Logger;
  readonly #printers = warningPrinters();

  readonly #log = (warning: Error): void => {
    this.#logger[isAboutSqlite(warning) ? 'debug' : 'warn']({}, `${warning.name}: ${warning.message}`);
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
