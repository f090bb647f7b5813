import { type Bytes, decodeText, toBytes } from '../bytes.ts';
import { type CallOptions, callNames, callOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { printAs } from '../keys/printing.ts';
import { noOptions, OptionNames } from '../options/option-names.ts';
import type { QuorateError } from '../quorate-error.ts';
import { StepBuffer } from './step-buffer.ts';
import { PrefixMirror, type MirrorClient, type LiveOptions, type Source } from './prefix-mirror.ts';
import { checkText, nameAfter } from './key-names.ts';
import { Mirror, type Step } from './mirror.ts';

/** A live value or map at one moment. */
export type LiveState<Current> = {
  /**
   * The data itself. With `live()`, this is the key's value, or undefined if the key does not exist. With `liveMap()`,
   * this is a Map that is updated in place.
   */
  readonly current: Current;
  /** The store revision that `current` reflects. It can decrease if the cluster is restored from a backup. */
  readonly revision: number;
  /** False while `current` may be stale: the cluster is not answering or refuses the requests, or `close` was called. */
  readonly isInTouch: boolean;
  /** The reason why `isInTouch` is false, or null. */
  readonly outage: QuorateError | null;
  /**
   * An `invalid-value` error for each key whose stored value is invalid. `current` keeps that key's last valid value, if
   * any.
   */
  readonly errors: readonly QuorateError[];
};

/** What a `for await` loop over a live value or map receives in each iteration. */
export type LiveUpdate<Current> = LiveState<Current> & {
  /**
   * The value or Map as it was right after the change that this update reports. In a slow loop, this is older than
   * `live.current`: a Map of tasks, for example, may still list tasks that are already done. To avoid that, loop over
   * `live.latest()`, which skips old states, and act only on the keys in `changed`.
   */
  readonly current: Current;
  /**
   * The keys that were put or deleted since the loop's previous update. The first update lists all keys. Empty if only
   * `isInTouch` has changed.
   */
  readonly changed: readonly string[];
};

/**
 * A local copy of a value or a map. The copy stays in sync with the store, even through failovers, compactions and
 * restores. Syncing stops when you close the copy or its client. The changes of a transaction appear together. Read
 * `current` whenever you need it, or loop over `latest()` with `for await`.
 *
 * You can also loop over the `Live` object itself. Such a loop receives every state, even if a newer state already
 * exists. The loop receives, in order:
 *
 * 1. The current state.
 * 2. The new state after each revision that changes the value or map, and after each change of `isInTouch`.
 *
 * The loop can miss states after a compaction or a restore, or when its backlog of changes exceeds 4 MiB. One update
 * then covers all the missed changes. Each loop has its own Map, which does not change while the loop's body runs.
 * `close` ends all loops without an error.
 */
export type Live<Current> = LiveState<Current> &
  AsyncIterable<LiveUpdate<Current>> &
  AsyncDisposable & {
    /**
     * Yields the current state, and then the newest state whenever it has changed. All changes that happen while the
     * loop's body is running are merged into one update. Use `latest()` whenever the loop's body contains an `await`:
     * `for await (const { current, changed } of live.latest())`.
     */
    latest(): AsyncIterableIterator<LiveUpdate<Current>>;
    /**
     * Resolves when `current` has all changes up to `revision`, for example the revision that a put has returned.
     * Rejects with:
     *
     * - `deadline-exceeded` after `timeoutMs`;
     * - `cancelled` if `signal` is aborted;
     * - `client-closed` after `close`.
     */
    waitForRevision(revision: number, options?: CallOptions): Promise<void>;
    /** Stops syncing, and ends all loops. Merely leaving a loop does not stop the syncing. Idempotent. */
    close(): Promise<void>;
  };

const narrower = 'Give a longer prefix to client.values or client.liveMap.';
/**
 * The advice in the error message for the range options `prefix`, `key`, `from` and `to`. Views (`client.values`) and
 * live maps do not support these options.
 */
export const insteadOfRange = { prefix: narrower, key: narrower, from: narrower, to: narrower };

const liveOptions = new OptionNames<LiveOptions>(
  { silenceMs: true, ...callNames },
  {
    instead: { ...insteadOfRange, schema: 'Use client.values(prefix, schema), which has live and liveMap.' },
    callback: 'Loop over what it resolves to with `for await`.',
  },
);

/**
 * Opens a client's live values and live maps. If the program passed an extra argument after the options, the methods
 * receive that argument as `surplus`. They hand it to `liveOptions.check`, which refuses it.
 */
export class LiveOpener<Value> {
  readonly #client: MirrorClient;
  readonly #caller: Caller;
  readonly #decode: Source<Value>['decode'];

  constructor(client: MirrorClient, caller: Caller, decode: Source<Value>['decode']) {
    this.#client = client;
    this.#caller = caller;
    this.#decode = decode;
  }

  static ofEntries(client: MirrorClient, caller: Caller): LiveOpener<KeyValue> {
    return new LiveOpener(client, caller, (value) => ({ value, error: null }));
  }

  async value(
    key: Bytes,
    options: LiveOptions,
    surplus: unknown,
    prefix = '',
  ): Promise<Live<Value | undefined>> {
    liveOptions.check('live', options, surplus);
    const bytes = new Uint8Array(toBytes(key));
    const name = decodeText(bytes).slice(prefix.length);
    const prefixMirror = await this.#follow({ range: { key: bytes }, nameOf: () => name }, options);
    // Reject if the key's value is invalid when the live value is opened. There is no earlier valid value to use as
    // `current`, and undefined would mean that the key does not exist.
    const error = prefixMirror.mirror.errors.get(name);
    if (error === undefined) return toLive(prefixMirror, (values) => values.get(name));
    await prefixMirror.close();
    throw error;
  }

  async map(
    prefix: string,
    options: LiveOptions,
    surplus: unknown,
  ): Promise<Live<ReadonlyMap<string, Value>>> {
    liveOptions.check('liveMap', options, surplus);
    const range = { prefix: checkText('the prefix given to liveMap()', prefix) };
    const prefixMirror = await this.#follow({ range, nameOf: (key) => nameAfter(prefix, key) }, options);
    return toLive(prefixMirror, (values) => values);
  }

  async #follow(keys: Omit<Source<Value>, 'decode'>, options: LiveOptions): Promise<PrefixMirror<Value>> {
    const prefixMirror = new PrefixMirror(
      this.#client,
      this.#caller,
      { ...keys, decode: this.#decode },
      options,
    );
    await prefixMirror.start();
    return prefixMirror;
  }
}

type Select<Value, Current> = (values: ReadonlyMap<string, Value>) => Current;

function toLive<Value, Current>(
  prefixMirror: PrefixMirror<Value>,
  select: Select<Value, Current>,
): Live<Current> {
  const { mirror } = prefixMirror;
  const close = async (): Promise<void> => prefixMirror.close();
  const live: Live<Current> = {
    get current() {
      return select(mirror.values);
    },
    get revision() {
      return mirror.revision;
    },
    get isInTouch() {
      return mirror.outage === null;
    },
    get outage() {
      return mirror.outage;
    },
    get errors() {
      return [...mirror.errors.values()];
    },
    latest() {
      noOptions.check('latest', arguments[0], arguments[1]);
      return updatesOf(prefixMirror, select, (buffer) => buffer.takeAll());
    },
    async waitForRevision(revision, options = {}) {
      callOptions.check('waitForRevision', options, arguments[2]);
      await prefixMirror.waitForRevision(revision, options);
    },
    close,
    [Symbol.asyncDispose]: close,
    [Symbol.asyncIterator]: () => updatesOf(prefixMirror, select, (buffer) => buffer.take()),
  };
  printAs(live, 'Live', ({ current, revision, isInTouch, outage, errors }) => ({
    current,
    revision,
    isInTouch,
    outage,
    errors,
  }));
  return live;
}

async function* updatesOf<Value, Current>(
  prefixMirror: PrefixMirror<Value>,
  select: Select<Value, Current>,
  take: (buffer: StepBuffer<Value>) => Step<Value> | null,
): AsyncGenerator<LiveUpdate<Current>, void, undefined> {
  const own = new Mirror<Value>();
  const buffer = new StepBuffer<Value>();
  prefixMirror.listeners.add(buffer);
  try {
    while (!prefixMirror.isEnded) {
      const step = buffer.mustCatchUp ? own.stepTo(prefixMirror.mirror) : take(buffer);
      buffer.mustCatchUp = false;
      if (step === null) {
        await buffer.news();
        continue;
      }
      own.apply(step);
      const { revision, outage, changes } = step;
      const [changed, errors] = [changes.map(({ key }) => key), [...own.errors.values()]];
      yield { current: select(own.values), revision, changed, isInTouch: outage === null, outage, errors };
    }
  } finally {
    prefixMirror.listeners.delete(buffer);
  }
}
