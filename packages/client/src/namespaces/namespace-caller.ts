import type { CallOptions } from '../calls/call-options.ts';
import { Caller, passOnResults } from '../calls/caller.ts';
import type { UnaryCall } from '../calls/prepared-call.ts';
import type { Comparison } from '../keys/compare.ts';
import type { WireRange } from '../keys/key-range.ts';
import { QuorateError, rejected } from '../quorate-error.ts';
import { KeyPrefix } from './key-prefix.ts';
import { innerError, ruleOf, wholeCompare } from './rewriting.ts';

/**
 * Rewrites the calls of a namespace, and passes them to the root client's `Caller`. So a client and all its namespaces
 * share one write order.
 */
export class NamespaceCaller extends Caller {
  /** The full prefix, including those of the parent namespaces. */
  readonly prefix: KeyPrefix;
  readonly #parent: NamespaceCaller | null;
  /** The number of calls in flight, including those of nested namespaces. */
  #calls = 0;
  #onSettled: (() => void) | null = null;

  constructor(parent: Caller, prefix: Uint8Array) {
    super(parent.settings, parent);
    this.#parent = parent instanceof NamespaceCaller ? parent : null;
    this.prefix = new KeyPrefix(this.#parent?.prefix.before(prefix) ?? Uint8Array.from(prefix));
  }

  override get isClosed(): boolean {
    return this.scope.isClosed || this.root.isClosed;
  }

  override wholeKey(key: Uint8Array): Uint8Array {
    return this.prefix.wholeKey(key);
  }

  override wholeRange(range: WireRange): WireRange {
    return this.prefix.wholeRange(range);
  }

  override pin({ wire }: Comparison): Comparison {
    return super.pin({ wire: wholeCompare(this.prefix, wire) });
  }

  override callFor<Request extends object, Response extends object, Result>(
    unary: UnaryCall<Request, Response>,
    options: CallOptions,
    toResult: (response: Response) => Result,
  ): Promise<Result> {
    return this.run(() => {
      const { prefix } = this;
      const rule = ruleOf(unary.method);
      const whole = { ...unary, request: rule.request(prefix, unary.request) };
      return this.root.callFor(whole, options, (response) => toResult(rule.response(prefix, response)));
    });
  }

  /** Starts a call synchronously, or rejects if the namespace is closed. `close` waits for the call. */
  run<Result>(call: () => Promise<Result>): Promise<Result> {
    try {
      if (this.isClosed) throw new QuorateError('client-closed', 'the namespace or its client is closed');
      const called = call();
      this.#count(1);
      return called.then(
        (result) => {
          this.#count(-1);
          return result;
        },
        (error: unknown) => {
          this.#count(-1);
          throw innerError(this.prefix, error);
        },
      );
    } catch (error) {
      return rejected(innerError(this.prefix, error));
    }
  }

  /**
   * Resolves when the calls in flight have ended. They are not cancelled, because they may be batched with calls from
   * outside the namespace.
   */
  override async close(): Promise<void> {
    if (this.#calls > 0) await new Promise<void>((resolve) => (this.#onSettled = resolve));
    await passOnResults();
  }

  #count(change: number): void {
    this.#calls += change;
    if (this.#calls === 0) this.#onSettled?.();
    if (this.#parent !== null) this.#parent.#count(change);
  }
}
