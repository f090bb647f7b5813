import { Buffer } from 'node:buffer';
import type { Clock } from '../clock.ts';
import type { WireRange } from '../keys/key-range.ts';
import { KeyValue } from '../keys/key-value.ts';
import type { Operation } from '../keys/operation.ts';
import { isIn, toKeyText } from './key-text.ts';
import { turnsOutUnhandled } from './unhandled-errors.ts';

/** What an attempt will do to a key. `value` is null for a deletion. */
export type Write = {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
  readonly options: { readonly ttlSeconds?: number; readonly lease?: bigint; readonly keepLease?: boolean };
  readonly operation: Operation;
};

/** The entry as it will be after the write. Its revisions are still 0. */
export function entryOf({ key, value, options }: Write, stored: KeyValue | null): KeyValue | null {
  if (value === null) return null;
  const lease = (options.keepLease === true ? stored?.lease : options.lease) ?? 0n;
  return new KeyValue({
    key: Buffer.from(key),
    value: Buffer.from(value),
    createRevision: 0,
    modRevision: 0,
    version: 0,
    lease,
  });
}

/** What the program has done with the result of a write, or with promises derived from that result. */
type Use = { isAwaited: boolean; isCaught: boolean };

class Outcome<Value> extends Promise<Value> {
  use: Use = { isAwaited: false, isCaught: false };

  // oxlint-disable-next-line unicorn/no-thenable -- it is a promise
  override then<Fulfilled = Value, Rejected = never>(
    fulfilled?: ((value: Value) => Fulfilled | PromiseLike<Fulfilled>) | null,
    rejected?: ((reason: unknown) => Rejected | PromiseLike<Rejected>) | null,
  ): Promise<Fulfilled | Rejected> {
    this.use.isAwaited = true;
    this.use.isCaught ||= typeof rejected === 'function';
    return Object.assign(super.then(fulfilled, rejected), { use: this.use });
  }
}

/**
 * The writes of an attempt. Writes to the same key take effect in call order, even if they must wait for a read or a
 * schema.
 */
export class WriteSet {
  /** The latest write of each key. These promises never reject. */
  readonly #writes = new Map<string, Promise<Write | undefined>>();
  readonly #pending = new Set<Use>();
  readonly #failures: {
    readonly use: Use;
    readonly error: unknown;
    readonly isUnhandled: Promise<boolean>;
  }[] = [];
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether the program is waiting for the result of a write. */
  get isAwaited(): boolean {
    return this.#pending.values().some(({ isAwaited }) => isAwaited);
  }

  get(key: Uint8Array): Promise<Write | undefined> | undefined {
    return this.#writes.get(toKeyText(key));
  }

  /** The writes made so far to a range, sorted by key. */
  async in(range: WireRange): Promise<Write[]> {
    const keys = [...this.#writes.keys()].filter(isIn(range)).sort();
    return (await Promise.all(keys.flatMap((key) => this.#writes.get(key) ?? []))).filter(
      (write) => write !== undefined,
    );
  }

  /** Sets a write that does not depend on earlier ones. */
  set(write: Write): void {
    const key = toKeyText(write.key);
    this.#writes.set(key, this.#writes.get(key)?.then(() => write) ?? Promise.resolve(write));
  }

  /**
   * Replaces the buffered write of a key with the write that `next` computes from it. If `next` fails, the earlier
   * write stays and the returned promise rejects. Unless the program catches that rejection, the attempt fails.
   */
  change<Result>(
    key: Uint8Array,
    next: (before: Write | undefined) => Promise<{ readonly write: Write; readonly result: Result }>,
  ): Promise<Result> {
    const before = this.get(key);
    const changed = Promise.resolve(before).then(next);
    const outcome = new Outcome<Result>((resolve) => resolve(changed.then(({ result }) => result)));
    // `finish` reports the failure. It must not end the process as an unhandled rejection, too.
    void Promise.prototype.then.call(outcome, null, () => undefined);
    const { use } = outcome;
    this.#pending.add(use);
    const after = changed.then(
      ({ write }) => {
        this.#pending.delete(use);
        return write;
      },
      (error: unknown) => {
        this.#pending.delete(use);
        this.#failures.push({ use, error, isUnhandled: turnsOutUnhandled(error, this.#clock) });
        return before;
      },
    );
    this.#writes.set(toKeyText(key), after);
    return outcome;
  }

  /** Waits for all writes. Rejects with the first failure that the program has not caught. */
  async finish(): Promise<readonly Write[]> {
    const writes = await Promise.all(this.#writes.values());
    for (const { use, error, isUnhandled } of this.#failures)
      if (!use.isCaught || (await isUnhandled)) throw error;
    return writes.filter((write) => write !== undefined);
  }
}
