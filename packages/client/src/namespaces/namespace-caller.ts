import type { CallOptions } from '../calls/call-options.ts';
import { Caller, passOnResults } from '../calls/caller.ts';
import type { UnaryCall } from '../calls/prepared-call.ts';
import type { Comparison } from '../keys/compare.ts';
import type { WireRange } from '../keys/key-range.ts';
import { QuorateError, rejected } from '../quorate-error.ts';
import { KeyPrefix } from './key-prefix.ts';
import { innerError, ruleOf, wholeCompare } from './rewriting.ts';

/** Rewrites the calls of a namespace, and lets the caller of the client make them. So all share one order of writes. */
export class NamespaceCaller extends Caller {
  /** With the prefixes of all parents. */
  readonly prefix: KeyPrefix;
  readonly #parent: NamespaceCaller | null;
  /** The calls in flight, also those of inner namespaces. */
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

  /** Begins a call at once, unless the namespace is closed. `close` waits for it. */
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

  /** Resolves when the calls in flight have ended. They may share a request with those of others, so they go on. */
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
