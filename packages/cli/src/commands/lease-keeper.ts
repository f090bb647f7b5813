import { type QuorateClient, QuorateError } from '@quorate/client';
import { CliError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { exitCodeOf } from '../exit-code.ts';
import { formatId } from '../format/units.ts';
import { write } from '../output.ts';
import { systemTime, type Timepiece } from '../timepiece.ts';

export type LeaseKeeperOptions = {
  readonly client: Pick<QuorateClient, 'renewLease'>;
  readonly id: bigint;
  readonly output: Pick<Context, 'stdout' | 'stderr'>;
  /** Stops the renewals without an error when aborted. */
  readonly signal: AbortSignal;
  readonly time?: Timepiece;
};

/** The lease lasts for at least `ttlSeconds` from the time when the renewal was sent. */
type Renewal = { readonly ttlSeconds: number; readonly sentMs: number };

/** The pause after a failed renewal, and the time limit of a renewal, in milliseconds. */
const retryMs = 1_000;
const renewalMaxMs = 5_000;

/** Renews a lease and prints each renewal, until the lease ends or the signal is aborted. */
export class LeaseKeeper {
  readonly #options: LeaseKeeperOptions;
  readonly #time: Timepiece;
  readonly #name: string;
  /** Null until the first renewal has succeeded. */
  #last: Renewal | null = null;

  constructor(options: LeaseKeeperOptions) {
    this.#options = options;
    this.#time = options.time ?? systemTime;
    this.#name = `lease ${formatId(options.id)}`;
  }

  /** Rejects when the lease has ended or can no longer be renewed, or if the first renewal fails. */
  async keep(once: boolean): Promise<void> {
    const { output, signal } = this.#options;
    while (!signal.aborted) {
      const renewed = await this.#renewWhileItLasts();
      if (renewed === null) return;
      if (renewed.ttlSeconds === 0) throw new CliError(`${this.#name} expired or revoked`);
      await write(output.stdout, `${this.#name} keepalived with TTL(${renewed.ttlSeconds})\n`);
      if (once) return;
      this.#last = renewed;
      // The TTL counts from the request. After a slow answer, a whole pause could outlast the lease.
      const dueMs = renewed.sentMs + (renewed.ttlSeconds * 1000) / 3;
      await this.#time.pause(Math.max(0, dueMs - this.#time.nowMs()), signal);
    }
  }

  /** Renews the lease, and retries that after an outage while the lease surely lasts. Resolves to null when stopped. */
  async #renewWhileItLasts(): Promise<Renewal | null> {
    const { client, id, signal } = this.#options;
    for (let attempt = 1; ; attempt += 1) {
      const sentMs = this.#time.nowMs();
      const leftMs = Math.max(1, Math.ceil(this.#endMs - sentMs));
      const timeout = this.#last === null ? {} : { timeoutMs: Math.min(renewalMaxMs, leftMs) };
      try {
        return { ttlSeconds: await client.renewLease(id, { signal, ...timeout }), sentMs };
      } catch (error) {
        if (signal.aborted) return null;
        await this.#waitAfter(error, attempt);
      }
    }
  }

  /** Pauses before the next attempt. Throws the error if another attempt cannot help. */
  async #waitAfter(error: unknown, attempt: number): Promise<void> {
    const { output, signal } = this.#options;
    if (this.#last === null || !(error instanceof QuorateError && error.isOutage)) throw error;
    const leftMs = this.#endMs - this.#time.nowMs();
    if (leftMs <= 0) {
      const text = `${this.#name} could not be renewed within its TTL(${this.#last.ttlSeconds}s): ${error.message}`;
      throw new CliError(text, { exitCode: exitCodeOf(error), cause: error });
    }
    if (attempt === 1) {
      const rest = `Trying again for the remaining ${Math.ceil(leftMs / 1000)}s.`;
      await write(output.stderr, `${this.#name} not renewed yet: ${error.message}. ${rest}\n`);
    }
    await this.#time.pause(Math.min(retryMs, leftMs), signal);
  }

  get #endMs(): number {
    return this.#last === null ? 0 : this.#last.sentMs + this.#last.ttlSeconds * 1000;
  }
}
