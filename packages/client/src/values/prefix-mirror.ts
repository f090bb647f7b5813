import { Buffer } from 'node:buffer';
import { type Bytes, copyOf } from '../bytes.ts';
import { type CallOptions, toCallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { timeLimitOf } from '../calls/prepared-call.ts';
import { integer } from '../client-options.ts';
import { isLockAmongValues } from '../coordination/candidates.ts';
import { type KeyRange, toWireRange } from '../keys/key-range.ts';
import { KeyValue } from '../keys/key-value.ts';
import { readPages } from '../keys/range-pages.ts';
import { natural, type PageOptions, type RangePage } from '../keys/read-options.ts';
import { hasMissedChanges } from '../keys/watch/restore-check.ts';
import type { Watch, WatchOptions } from '../keys/watch/watch.ts';
import { LinkedSignal } from '../linked-signal.ts';
import { cancelled, QuorateError } from '../quorate-error.ts';
import { type Change, Mirror, type Step } from './mirror.ts';
import type { Decoded } from './schema.ts';
import { inBackground } from '../diagnostics/call-context.ts';

export type LiveOptions = {
  /**
   * `isInTouch` becomes false after this many milliseconds without a response from the cluster. Default 5,000; at least
   * 100.
   */
  readonly silenceMs?: number;
  /** The timeout of each read, in milliseconds. Default: the client's `timeoutMs`. */
  readonly timeoutMs?: number;
  /** Aborting it cancels the initial read. After that read, aborting it acts like `close`. */
  readonly signal?: AbortSignal | undefined;
};

/** The methods of the client that a prefix mirror needs. */
export type MirrorClient = {
  rangePage(range: KeyRange, options: PageOptions & CallOptions): Promise<RangePage>;
  watch(target: Bytes | KeyRange, options: WatchOptions): Watch;
};

/** The range of keys to mirror, and the functions that turn a stored key into a name and decode an entry's value. */
export type Source<Value> = {
  readonly range: KeyRange;
  nameOf(key: Uint8Array): string;
  decode(entry: KeyValue): Decoded<Value> | Promise<Decoded<Value>>;
};

export interface MirrorListener<Value> {
  /** Called after a `Step` has been applied to the mirror. `bytes` is the step's approximate size in memory. */
  stepped(step: Step<Value>, bytes: number): void;
  ended(): void;
}

/**
 * The number of ticks of `#checkSilence` within `silenceMs`. Once two ticks have passed without a response from the
 * cluster, every tick requests a progress notification from the watch. The request is repeated because it may be lost.
 */
const ticksPerSilence = 4;
/** While a call of `waitForRevision` is pending, a progress notification is requested at this interval. */
const progressIntervalMs = 50;
/** The approximate memory overhead of a `Step`, and of each change in it. Keys and values are counted separately. */
const overheadBytes = 384;

/**
 * Keeps a `Mirror`, the local copy behind a live value or map, in sync with a range of keys. It reads the range,
 * watches it from that revision, and reads it again if the watch fails.
 */
export class PrefixMirror<Value> {
  readonly mirror = new Mirror<Value>();
  readonly listeners = new Set<MirrorListener<Value>>();
  isEnded = false;
  readonly #client: MirrorClient;
  readonly #caller: Caller;
  readonly #source: Source<Value>;
  readonly #silenceMs: number;
  readonly #closing: LinkedSignal;
  readonly #call: CallOptions & { readonly signal: AbortSignal };
  /** The raw entries of the mirror, used to find what has changed when the range is read again. */
  readonly #entries = new Map<string, KeyValue>();
  #watch: Watch | null = null;
  #quietTicks = 0;
  #failures = 0;
  #loops: Promise<unknown> | null = null;
  /** The pending calls of `waitForRevision`. Maps the signal that wakes a call to the revision that the call awaits. */
  readonly #waiters = new Map<LinkedSignal, number>();
  #nextProgressMs = Number.NEGATIVE_INFINITY;

  constructor(client: MirrorClient, caller: Caller, source: Source<Value>, options: LiveOptions) {
    this.#client = client;
    this.#caller = caller;
    this.#source = source;
    this.#silenceMs = integer('silenceMs', options.silenceMs ?? 5_000, 100);
    this.#closing = new LinkedSignal(options.signal);
    this.#call = { ...toCallOptions(options), signal: this.#closing.signal };
  }

  /** Reads the range, and then keeps the mirror in sync in the background. Rejects if that first read fails. */
  async start(): Promise<void> {
    const watch = await this.#read().catch((error: unknown) => {
      this.#closing.abort();
      throw error;
    });
    this.#loops = inBackground('live', () => Promise.all([this.#follow(watch), this.#checkSilence()]));
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#loops;
  }

  /** See `Live.waitForRevision`. */
  async waitForRevision(revision: number, options: CallOptions): Promise<void> {
    const { settings, sender } = this.#caller;
    natural('revision', revision ?? Number.NaN);
    const { deadlineMs, timeoutMs } = timeLimitOf(options, settings);
    while (this.mirror.revision < revision) {
      if (options.signal?.aborted === true) throw cancelled(options.signal, 'none');
      if (!this.#isActive) throw closed();
      const nowMs = settings.clock.nowMs();
      if (nowMs >= deadlineMs) {
        const message = `the live value did not reach revision ${revision} within ${timeoutMs} ms; it is at revision ${this.mirror.revision}`;
        throw new QuorateError('deadline-exceeded', message, { cause: this.mirror.outage ?? undefined });
      }
      // Request a progress notification. The write at the awaited revision may not have touched any watched key. In
      // that case, the watch gets no event for that revision.
      if (nowMs >= this.#nextProgressMs) this.#requestProgress();
      using link = new LinkedSignal(this.#call.signal, options.signal);
      this.#waiters.set(link, revision);
      await sender.pauses.wait(Math.min(progressIntervalMs, deadlineMs - nowMs), link.signal);
      this.#waiters.delete(link);
    }
  }

  #requestProgress(): void {
    this.#nextProgressMs = this.#caller.settings.clock.nowMs() + progressIntervalMs;
    this.#watch?.requestProgress();
  }

  /**
   * Wakes the calls of `waitForRevision` that await `revision` or an earlier one. Waking all calls would be wasteful,
   * because many writers may each be waiting for a different revision.
   */
  #wakeUpTo(revision: number): void {
    let isAwaited = false;
    for (const [link, wanted] of this.#waiters) {
      // Pass null as the abort reason. Without a reason, each `abort` would construct an error with a stack trace.
      if (wanted <= revision) link.abort(null);
      else isAwaited = true;
    }
    if (isAwaited) this.#requestProgress();
    else this.#nextProgressMs = Number.NEGATIVE_INFINITY;
  }

  get #isActive(): boolean {
    return !this.#call.signal.aborted && !this.#caller.isClosed;
  }

  async #follow(first: Watch): Promise<void> {
    try {
      for (let watch: Watch | null = first; this.#isActive; watch = null) {
        try {
          await this.#consume(watch ?? (await this.#read()));
        } catch (error) {
          if (!(error instanceof QuorateError)) throw error;
          if (!this.#isActive) return;
          if (!hasMissedChanges(error)) this.#reportOutage(error);
          this.#failures += 1;
          await this.#caller.sender.pauses.before(this.#failures, this.#call.signal);
        }
      }
    } finally {
      this.#closing.abort();
      this.isEnded = true;
      this.mirror.outage = closed();
      for (const listener of this.listeners) listener.ended();
    }
  }

  /** Reads the range into the mirror at one revision. Returns a watch that starts at the next revision. */
  async #read(): Promise<Watch> {
    const { range } = this.#source;
    const readPage = async (part: KeyRange, options: PageOptions): Promise<RangePage> =>
      this.#client.rangePage(part, options);
    const { revision, items, more } = await readPage(range, { limit: 1, ...this.#call });
    // Open the watch before reading further pages. A watch records which cluster the client is using when the watch is
    // opened, and fails if that cluster is later restored from a backup. A watch opened after the last page would not
    // notice a restore between two pages, and the mirror would keep entries from before the restore.
    const watch = this.#client.watch(range, { startRevision: revision + 1, signal: this.#call.signal });
    const news = new Map<string, KeyValue | null>(Array.from(this.#entries.keys(), (key) => [key, null]));
    for await (const entry of more ? readPages(readPage, range, { revision, ...this.#call }) : items) {
      const key = this.#source.nameOf(entry.key);
      if (isSame(entry, this.#entries.get(key))) news.delete(key);
      else news.set(key, entry);
    }
    await this.#apply(revision, news);
    return watch;
  }

  async #consume(watch: Watch): Promise<void> {
    this.#watch = watch;
    for await (const { revision, events } of watch.batches()) {
      this.#failures = 0;
      const news = new Map<string, KeyValue | null>();
      for (const { type, key, entry } of events)
        news.set(this.#source.nameOf(key), type === 'put' ? entry : null);
      await this.#apply(Math.max(revision, this.mirror.revision), news);
    }
  }

  /**
   * Applies `news` to the mirror: a new entry for each changed key, or null for a deleted key. All entries are decoded
   * before the mirror changes, so that no reader sees only a part of a transaction.
   */
  async #apply(revision: number, news: ReadonlyMap<string, KeyValue | null>): Promise<void> {
    const changes: Change<Value>[] = [];
    let bytes = overheadBytes;
    for (const [key, shared] of news) {
      bytes += overheadBytes + key.length + (shared?.value.length ?? 0);
      if (shared === null) {
        if (this.#entries.delete(key)) changes.push({ key, value: undefined, error: null });
        continue;
      }
      const entry = detached(shared);
      const decoded = await this.#source.decode(entry);
      if (decoded.error !== null && isLockAmongValues(entry, key) && !this.#entries.has(key)) continue;
      this.#entries.set(key, entry);
      const value = decoded.error === null ? decoded.value : this.mirror.values.get(key);
      changes.push({ key, value, error: decoded.error });
      await this.#caller.settings.clock.shareTurn?.();
    }
    this.#quietTicks = 0;
    if (revision !== this.mirror.revision) this.#wakeUpTo(revision);
    if (changes.length === 0 && this.mirror.outage === null) this.mirror.revision = revision;
    else this.#publish({ revision, changes, outage: null }, bytes);
  }

  async #checkSilence(): Promise<void> {
    const tickMs = Math.ceil(this.#silenceMs / ticksPerSilence);
    while (this.#isActive) {
      const tick = this.#caller.sender.pauses.wait(tickMs, this.#call.signal);
      if (this.#quietTicks > 2) await this.#compareRevision(tickMs);
      await tick;
      if (!this.#isActive) return;
      this.#quietTicks += 1;
      if (this.#quietTicks > 1) this.#watch?.requestProgress();
      if (this.#quietTicks === ticksPerSilence + 1)
        this.#reportOutage(
          new QuorateError('unavailable', `no member has answered for ${this.#silenceMs} ms`),
        );
    }
  }

  /**
   * Reads the store's revision, to find out why the watch has been silent. If the mirror is already at that revision,
   * nothing has changed, so the silence does not count as an outage. Requesting a progress notification is not always
   * enough: a member does not send one if the watch's start revision is higher than the member's latest revision.
   */
  async #compareRevision(timeoutMs: number): Promise<void> {
    const { key } = toWireRange(this.#source.range);
    try {
      const { revision } = await this.#client.rangePage(
        { key },
        { countOnly: true, ...this.#call, timeoutMs },
      );
      if (revision === this.mirror.revision) await this.#apply(revision, new Map());
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
    }
  }

  #reportOutage(outage: QuorateError): void {
    const { revision } = this.mirror;
    if (this.mirror.outage === null) this.#publish({ revision, changes: [], outage }, overheadBytes);
    else this.mirror.outage = outage;
  }

  #publish(step: Step<Value>, bytes: number): void {
    this.mirror.apply(step);
    for (const listener of this.listeners) listener.stepped(step, bytes);
  }
}

function closed(): QuorateError {
  return new QuorateError('client-closed', 'the live value or its client was closed');
}

/**
 * Whether an entry is unchanged. The revision alone does not show that, because a restored cluster reuses revisions.
 */
function isSame(entry: KeyValue, known: KeyValue | undefined): boolean {
  return (
    entry.modRevision === known?.modRevision &&
    entry.lease === known.lease &&
    Buffer.compare(entry.value, known.value) === 0
  );
}

/** Copies an entry, because a long-lived entry would otherwise keep the buffer of its whole response in memory. */
function detached({ key, value, createRevision, modRevision, version, lease }: KeyValue): KeyValue {
  const bytes = { key: copyOf(key), value: copyOf(value) };
  return new KeyValue({ ...bytes, createRevision, modRevision, version, lease });
}
