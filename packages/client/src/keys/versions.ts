import { browseService, kvService, type PastVersion } from '@quorate/protocol';
import { readFittingPage } from '@quorate/protocol/pages';
import { codeOf } from '@quorate/protocol/realms';
import { type Bytes, toBytes } from '../bytes.ts';
import { type CallOptions, toCallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { keyOf } from '../diagnostics/error-subjects.ts';
import { cancelled, QuorateError, withSubject } from '../quorate-error.ts';
import { KeyValue } from './key-value.ts';
import { natural, toRangeRequest } from './read-options.ts';

/** The options of `versions`. `timeoutMs` applies to each request. */
export type VersionsOptions = CallOptions & {
  /** The most versions and deletions to return. With 0, the loop returns nothing. Default: all. */
  readonly limit?: number;
};

/** A version of a key, or its deletion. */
export type KeyVersion = {
  /** The revision of the put or of the deletion. */
  readonly revision: number;
  /** The entry that the put made, or null for a deletion. */
  readonly entry: KeyValue | null;
};

/** What the last listing said. `more` is true if the limit has left out versions that can be read. */
export type HistoryEnd = { readonly more: boolean; readonly compactedRevision: number };

const listedMax = 1_000;
/** A listing has no sizes, and small values may follow large ones. So a batch has few values, and fewer if they are large. */
const batchLimits = { first: 4, growth: 2, max: 8, targetBytes: 4 * 1024 * 1024 };
/** How often in a row a compaction may overtake a listing. Only the newest version can be overtaken more than twice. */
const overtakenMax = 10;
const tooLargeCodes: readonly unknown[] = ['response-too-large', 'answer-too-large', 'too-many-operations'];

/** Checks the arguments at once, and sends the first request when the loop starts. */
export function readVersions(
  caller: Caller,
  key: Bytes,
  options: VersionsOptions,
): AsyncIterableIterator<KeyVersion> {
  const history = new KeyHistory(caller, key, options);
  return (async function* (): AsyncGenerator<KeyVersion, void, undefined> {
    yield* history.read();
  })();
}

/** One pass over the history of a key. It lists revisions with `Browse/Versions`, and reads their values in transactions. */
export class KeyHistory {
  readonly #caller: Caller;
  readonly #key: Uint8Array;
  readonly #call: CallOptions;
  #left: number;
  /** The revision of the last version that was yielded, or 0. */
  #before = 0;
  #batchSize = batchLimits.first;
  #batchMax = batchLimits.max;
  #overtaken = 0;

  constructor(caller: Caller, key: Bytes, options: VersionsOptions) {
    this.#caller = caller;
    this.#key = Uint8Array.from(toBytes(key));
    this.#call = toCallOptions(options);
    this.#left = options.limit === undefined ? Number.POSITIVE_INFINITY : natural('limit', options.limit);
  }

  /** Yields the versions, the newest first. Returns null if the limit is 0. */
  async *read(): AsyncGenerator<KeyVersion, HistoryEnd | null, undefined> {
    try {
      while (this.#left > 0) {
        const request = { key: this.#key, before: this.#before, limit: Math.min(this.#left, listedMax) };
        const page = await this.#caller.read(browseService.methods.versions, request, this.#call);
        const { header, versions, more, compactedRevision } = page;
        const isWhole = yield* this.#readListed(versions, header?.revision ?? 0);
        if (isWhole && (!more || this.#left === 0)) return { more, compactedRevision };
      }
      return null;
    } catch (error) {
      throw withSubject(error, { operation: 'versions', ...keyOf(this.#key) });
    }
  }

  /** Returns false if a compaction has overtaken the listing. A new listing then says what is left. */
  async *#readListed(
    listed: PastVersion[],
    listedAt: number,
  ): AsyncGenerator<KeyVersion, boolean, undefined> {
    const { signal } = this.#call;
    while (listed.length > 0) {
      const batch = await this.#readBatch(listed, this.#before === 0 ? listedAt : this.#before - 1);
      if (batch === null) return false;
      listed.splice(0, batch.length);
      for (const version of batch) {
        if (signal?.aborted === true) throw cancelled(signal, 'none');
        this.#before = version.revision;
        this.#left -= 1;
        yield version;
      }
    }
    return true;
  }

  /** Reads the first of the listed versions, and adapts the size of the next batch. Null after a compaction. */
  async #readBatch(listed: readonly PastVersion[], newestAt: number): Promise<KeyVersion[] | null> {
    const size = Math.min(this.#batchSize, listed.length);
    try {
      const { page, limit } = await readFittingPage(
        size,
        (count) => this.#readEntries(listed.slice(0, count), newestAt),
        (error) => tooLargeCodes.includes(codeOf(error)),
      );
      if (limit < size) this.#batchMax = limit;
      const largest = Math.max(...page.map(({ entry }) => this.#key.length + (entry?.value.length ?? 0)));
      const fitting = Math.ceil(batchLimits.targetBytes / largest);
      this.#batchSize = Math.min(limit * batchLimits.growth, fitting, this.#batchMax);
      this.#overtaken = 0;
      return page;
    } catch (error) {
      if (codeOf(error) !== 'compacted' || this.#overtaken === overtakenMax) throw error;
      this.#overtaken += 1;
      this.#batchSize = 1;
      return null;
    }
  }

  /**
   * Reads each version at the last revision at which it was current, which is `newestAt` for the first. A compaction reaches
   * that revision later than the listed `readableRevision`, and for all but the newest only by removing the version.
   */
  async #readEntries(listed: readonly PastVersion[], newestAt: number): Promise<KeyVersion[]> {
    const success = listed.flatMap(({ version }, index) => {
      const newer = listed[index - 1];
      const revision = newer === undefined ? newestAt : newer.modRevision - 1;
      const requestRange = toRangeRequest({ key: this.#key }, { revision });
      return version === 0 ? [] : [{ request: { $case: 'requestRange', requestRange } as const }];
    });
    const request = { compare: [], success, failure: [] };
    const answer =
      success.length === 0 ? null : await this.#caller.read(kvService.methods.txn, request, this.#call);
    return listed.map(({ modRevision: revision, version }) => {
      if (version === 0) return { revision, entry: null };
      const response = answer?.responses.shift()?.response;
      const found = response?.$case === 'responseRange' ? response.responseRange.kvs[0] : undefined;
      if (found?.modRevision === revision) return { revision, entry: new KeyValue(found) };
      throw new QuorateError('cluster-restored', `the history has lost the put at revision ${revision}`);
    });
  }
}
