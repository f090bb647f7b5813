import { type AuditedCalls, type AuditEvent, auditLine, isAudited } from '@quorate/api';
import { messageOf } from '@quorate/protocol/realms';
import type { Clock, Logger, Timer } from '@quorate/replica';
import type { StoreOwner } from '@quorate/storage/owner';
import { open } from 'node:fs/promises';
import { refuse } from './audit-file.ts';

export type AuditLogOptions = {
  readonly path: string;
  /** Becomes the owner of the file whenever the file is created. */
  readonly owner?: StoreOwner | null;
  readonly calls: AuditedCalls;
  readonly clock: Clock;
  readonly logger: Logger;
};

/** The limit of the buffered lines, in characters. The same amount again may be in the write that is running. */
const waitingMaxLength = 8 * 1024 * 1024;

/** The time after which a failed write is retried. */
const retryMs = 1_000;

/**
 * Appends a line of JSON to a file for each call.
 *
 * - The file is opened for each batch of lines. It can be renamed, removed or truncated at any time, without a signal.
 * - When the file cannot be written, for example because the disk is full, the member goes on serving. Lines are
 *   buffered in memory, and beyond a limit the newest are dropped. The member's log says so, and the file gets a line
 *   `{"lost": NUMBER}` in their place.
 * - Lines are not flushed to the disk. A power loss may lose the lines of the last seconds.
 */
export class AuditLog {
  readonly #options: AuditLogOptions;
  #waiting: string[] = [];
  #waitingLength = 0;
  /** Events that were lost since the last line. */
  #lost = 0;
  /** The unwritten remainder of the batch that is being written. */
  #rest: Buffer = Buffer.alloc(0);
  #writing: Promise<void> | null = null;
  #retry: Timer | null = null;
  #isFailing = false;
  #isClosed = false;

  private constructor(options: AuditLogOptions) {
    this.#options = options;
  }

  /** Rejects with a ServerError, `not-writable`, if the file cannot be opened. */
  static async open(options: AuditLogOptions): Promise<AuditLog> {
    const log = new AuditLog(options);
    await log.#append().catch(refuse);
    return log;
  }

  /** Takes a few microseconds, and never fails. */
  record(event: AuditEvent): void {
    const { calls, clock } = this.#options;
    if (this.#isClosed || !isAudited(event, calls)) return;
    const line = auditLine(event, new Date(clock.wallMs()).toISOString());
    if (this.#waitingLength + line.length > waitingMaxLength) {
      this.#lost += 1;
      return;
    }
    this.#reportLost();
    this.#add(line);
    this.#start();
  }

  /** Writes the buffered lines, if possible. Called when no calls run any more. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#retry?.cancel();
    this.#retry = null;
    this.#reportLost();
    this.#start();
    await this.#writing;
    if (this.#hasLines()) this.#options.logger.error({}, 'the last calls are missing in the audit log');
  }

  #hasLines(): boolean {
    return this.#rest.length > 0 || this.#waiting.length > 0;
  }

  #add(line: string): void {
    this.#waiting.push(line);
    this.#waitingLength += line.length;
  }

  #reportLost(): void {
    if (this.#lost === 0) return;
    const lost = this.#lost;
    this.#lost = 0;
    this.#options.logger.error(
      { lost },
      `the audit log has lost ${lost} calls, because it could not be written`,
    );
    this.#add(`${JSON.stringify({ time: new Date(this.#options.clock.wallMs()).toISOString(), lost })}\n`);
  }

  #start(): void {
    if (this.#writing !== null || this.#retry !== null || !this.#hasLines()) return;
    this.#writing = this.#write();
  }

  async #write(): Promise<void> {
    const { path, clock, logger } = this.#options;
    try {
      while (this.#hasLines()) await this.#append();
      if (this.#isFailing) logger.info({ path, resolved: 'audit-log' }, 'the audit log can be written again');
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing) {
        const reason = messageOf(error);
        logger.error(
          { err: error, path, standing: 'audit-log' },
          `the audit log cannot be written, will try again: ${reason}`,
        );
      }
      this.#isFailing = true;
      if (!this.#isClosed) {
        this.#retry = clock.setTimer(retryMs, () => {
          this.#retry = null;
          this.#start();
        });
      }
    } finally {
      this.#writing = null;
    }
  }

  /** Opens the file, and appends the buffered lines. */
  async #append(): Promise<void> {
    const { path, owner } = this.#options;
    await owner?.createFile(path, 0o600);
    const file = await open(path, 'a', 0o600);
    try {
      if (this.#rest.length === 0) {
        this.#rest = Buffer.from(this.#waiting.join(''));
        this.#waiting = [];
        this.#waitingLength = 0;
      }
      while (this.#rest.length > 0) {
        const { bytesWritten } = await file.write(this.#rest);
        this.#rest = this.#rest.subarray(bytesWritten);
      }
    } finally {
      await file.close();
    }
  }
}
