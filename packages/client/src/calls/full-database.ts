import { browseService } from '@quorate/protocol';
import { describeUsage } from '@quorate/text';
import { QuorateError } from '../quorate-error.ts';
import type { Settings } from '../client-options.ts';
import { PreparedCall, timeLimitOf } from './prepared-call.ts';
import { tryUntilDone } from './retries.ts';
import type { Sender } from './sender.ts';
import { inBackground } from '../diagnostics/call-context.ts';

/** How long an error may be delayed by the query for the largest prefixes, and how long the answer is cached. */
const waitMaxMs = 500;
const keptMs = 5_000;
/**
 * The query is cancelled long before this timeout. A timeout would make the client avoid a leader that is only busy
 * measuring.
 */
const timeoutMs = 60_000;

/** Adds the largest prefixes to the hint of `database-full`. The server's message must stay identical to etcd's. */
export class FullDatabase {
  readonly #sender: Sender;
  readonly #settings: Settings;
  #last: { readonly sentence: Promise<string>; readonly untilMs: number } | null = null;

  constructor(sender: Sender) {
    this.#sender = sender;
    this.#settings = sender.settings;
  }

  /**
   * Resolves to the error to throw instead. That is `error` itself if the call has no time left, or nothing can be
   * added.
   */
  async explain(error: QuorateError, deadlineMs: number): Promise<QuorateError> {
    const nowMs = this.#settings.clock.nowMs();
    if (deadlineMs - nowMs < waitMaxMs) return error;
    if (this.#last === null || nowMs >= this.#last.untilMs) {
      this.#last = { sentence: inBackground('usage', () => this.#ask()), untilMs: nowMs + keptMs };
    }
    const sentence = await this.#last.sentence;
    if (sentence === '') return error;
    const { code, message, outcome, grpcCode, endpoint, hint, cause } = error;
    return new QuorateError(code, message, {
      outcome,
      cause,
      hint: `${sentence} ${hint}`,
      ...(grpcCode !== null && { grpcCode }),
      ...(endpoint !== null && { endpoint }),
    });
  }

  async #ask(): Promise<string> {
    const settings = this.#settings;
    const unary = { method: browseService.methods.largest, request: {}, kind: 'read', to: 'leader' } as const;
    const limit = timeLimitOf({ timeoutMs }, settings);
    const late = new AbortController();
    const cancelTimer = settings.clock.setTimer(waitMaxMs, () => late.abort());
    try {
      const call = new PreparedCall(unary, limit, late.signal, settings.requestMaxBytes);
      return describeUsage(await tryUntilDone(this.#sender, call));
    } catch (error) {
      // The user may lack the permission, the server may be etcd, or the measurement may be unfinished.
      // Report `database-full` without the prefixes.
      if (error instanceof QuorateError) return '';
      throw error;
    } finally {
      cancelTimer();
    }
  }
}
