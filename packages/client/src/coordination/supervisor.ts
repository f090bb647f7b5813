import { inspect } from 'node:util';
import { isError } from '@quorate/protocol/realms';
import type { Caller } from '../calls/caller.ts';
import { integer } from '../client-options.ts';
import { asProgram, inBackground } from '../diagnostics/call-context.ts';
import { warnEscaped } from '../diagnostics/warn-escaped.ts';
import { LinkedSignal } from '../linked-signal.ts';
import { isGiven } from '../options/option-names.ts';
import {
  cancelled,
  type ErrorSubject,
  QuorateError,
  type QuorateErrorCode,
  withSubject,
} from '../quorate-error.ts';

/** The options that `QuorateClient.lead` and `QuorateClient.register` share. */
export type SupervisionOptions = {
  /** How long the key stays after this process has died, in seconds. Default 10. */
  readonly ttlSeconds?: number;
  /** Aborting this signal closes the candidacy or the registration. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Called with each error, and when the leadership or the registration is lost. A persistent problem is reported only
   * once. Default: `process.emitWarning`.
   */
  readonly onError?: (error: unknown) => void;
};

/** Work that a `Supervisor` restarts whenever it ends: a candidacy or a registration. */
export type Supervised = {
  /** The first attempt, which the program awaits. */
  begin(): Promise<void>;
  /**
   * Runs one round: acquires the leadership or the key, and settles when that is lost or the supervisor's signal is
   * aborted.
   */
  takeTurn(): Promise<void>;
  /** Cleans up after the last round. */
  end?(): Promise<void>;
};

/** Errors that retrying cannot fix: the program or its permissions must change. */
const refusals: ReadonlySet<QuorateErrorCode> = new Set([
  'invalid-argument',
  'key-not-provided',
  'request-too-large',
  'unauthenticated',
  'wrong-password',
  'permission-denied',
]);

/** Runs `Supervised` work round after round, and reports its errors, until `stop` is called or the client is closed. */
export class Supervisor {
  readonly ttlSeconds: number;
  readonly #caller: Caller;
  readonly #title: string;
  readonly #subject: ErrorSubject;
  readonly #onError: (error: unknown) => unknown;
  readonly #stopping: LinkedSignal;
  #ended: Promise<void> = Promise.resolve();
  /** The last reported problem. Null if the work has succeeded since. */
  #problem: string | null = null;

  /** `title` names the work in warnings, and `subject` in errors. Throws `invalid-argument`. Call `start` next. */
  constructor(
    caller: Caller,
    title: string,
    subject: ErrorSubject,
    { ttlSeconds, signal, onError }: SupervisionOptions,
  ) {
    if (isGiven(onError) && typeof onError !== 'function') {
      throw new QuorateError('invalid-argument', 'onError must be a function');
    }
    if (isGiven(signal) && typeof signal.addEventListener !== 'function') {
      throw new QuorateError('invalid-argument', 'signal must be an AbortSignal, such as controller.signal');
    }
    this.ttlSeconds = integer('ttlSeconds', ttlSeconds ?? 10, 1);
    this.#caller = caller;
    this.#title = title;
    this.#subject = subject;
    this.#onError = onError ?? ((error) => warnEscaped(`${title}: ${textOf(error)}`));
    this.#stopping = new LinkedSignal(signal);
  }

  /** Aborted by `stop`, by the program's signal, and after the last round. */
  get signal(): AbortSignal {
    return this.#stopping.signal;
  }

  get isOver(): boolean {
    return this.signal.aborted || this.#caller.isClosed;
  }

  /** Makes the first attempt, then continues in the background. Rejects if that attempt is refused or cancelled. */
  async start(name: string, work: Supervised): Promise<void> {
    try {
      if (this.signal.aborted) throw cancelled(this.signal, 'none');
      await work.begin();
    } catch (error) {
      if (this.isOver || !(error instanceof QuorateError) || refusals.has(error.code)) {
        await this.#end(work);
        throw withSubject(error, this.#subject);
      }
      this.reportProblem(error);
    }
    this.#ended = inBackground(name, () => this.#run(work));
  }

  /** Resolves when the last round and the cleanup have ended. Idempotent, and never rejects. */
  async stop(): Promise<void> {
    this.#abort();
    await this.#ended;
  }

  /** Calls `onError`. If that callback throws or rejects, a warning is emitted and the work continues. */
  report(error: unknown): void {
    const call = async (): Promise<unknown> => asProgram(this.#onError, error);
    call().catch((thrown: unknown) => {
      warnEscaped(`onError of ${this.#title} has thrown: ${textOf(thrown)}`);
    });
  }

  /** Reports an error of the client, as opposed to one that the program threw. Adds `subject` to the error. */
  reportOwn(error: unknown): void {
    this.report(withSubject(error, this.#subject));
  }

  /** Reports an error, unless the previous problem had the same code or, without a code, the same text. */
  reportProblem(error: unknown): void {
    const problem = error instanceof QuorateError ? error.code : textOf(error);
    if (problem !== this.#problem) this.reportOwn(error);
    this.#problem = problem;
  }

  /** Records that the work has succeeded, so that the next problem is reported even if it equals the previous one. */
  clearProblem(): void {
    this.#problem = null;
  }

  async #run(work: Supervised): Promise<void> {
    const { settings, sender } = this.#caller;
    let shortRounds = 0;
    while (!this.isOver) {
      const startMs = settings.clock.nowMs();
      await work.takeTurn().catch((error: unknown) => {
        if (!this.isOver) this.reportProblem(error);
      });
      // Back off while rounds keep ending quickly, for whatever reason, to avoid a busy loop.
      shortRounds = settings.clock.nowMs() - startMs < settings.backoff.maxMs ? shortRounds + 1 : 0;
      if (!this.isOver && shortRounds > 0) await sender.pauses.before(shortRounds, this.signal);
    }
    await this.#end(work);
  }

  async #end(work: Supervised): Promise<void> {
    this.#abort();
    await work.end?.().catch((error: unknown) => {
      if (!this.#caller.isClosed) this.reportOwn(error);
    });
  }

  #abort(): void {
    asProgram(() => this.#stopping.abort(new QuorateError('cancelled', `${this.#title} was closed`)));
  }
}

/** Formats a thrown value. A program can throw anything, even a value for which `String` throws. */
function textOf(thrown: unknown): string {
  return isError(thrown) ? thrown.message : inspect(thrown);
}
