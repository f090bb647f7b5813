import type { Api } from '../../../api/api.ts';
import { ApiError } from '../../../api/api-error.ts';
import { isEqual } from '../value/value-format.ts';
import type { Key } from './key.ts';
import { singleKey } from './key-range.ts';
import { type Entry, KeyStore } from './key-store.ts';
import { type Change, commit, sameLease } from './transaction.ts';

/** How a key is to end: not by itself, with the lease that it has, or after so many seconds. */
export type WantedEnd = 'never' | 'lease' | number;

export type KeyWrite = {
  readonly key: Key;
  /** What the user saw. Null: the key did not exist. */
  readonly seen: Entry | null;
  /** Null deletes the key. */
  readonly value: Uint8Array | null;
  readonly end: WantedEnd;
  /** Whether it is also made if the key is no longer as it was seen. */
  readonly isForced: boolean;
};

/** Why a write was not made: what the key is now, and whether an earlier attempt may have been made before that. */
export type Refusal = { readonly theirs: Entry | null; readonly isUnsure: boolean };

const unansweredMax = 10;

/** Makes one change of a user, in as many attempts as it takes. It recognizes what an attempt without an answer wrote. */
export class KeyWriter {
  readonly #api: Api;
  #unanswered: readonly KeyWrite[] = [];

  constructor(api: Api) {
    this.#api = api;
  }

  /** Returns null if the key is as it was wanted. */
  async write(write: KeyWrite): Promise<Refusal | null> {
    if (await this.#send(write)) return null;
    const theirs = await new KeyStore(this.#api).read(write.key);
    const attempts = this.#unanswered.filter(({ key }) => key === write.key);
    const own = attempts.find((attempt) => isResultOf(attempt, theirs));
    if (own === undefined) return { theirs, isUnsure: attempts.length > 0 };
    if (isSame(own.value, write.value) && own.end === write.end) return null;
    // The user has edited more since that attempt.
    this.#unanswered = [];
    return this.write({ ...write, seen: theirs });
  }

  async #send(write: KeyWrite): Promise<boolean> {
    const { key, seen, end, isForced } = write;
    const changeAt = async (modRevision: number) =>
      commit(this.#api, [{ kind: 'unchanged', key, modRevision }], [changeOf(write, modRevision > 0)]);
    try {
      if (!isForced) return (await changeAt(seen?.modRevision ?? 0)) !== null;
      if ((await commit(this.#api, [{ kind: 'exists', key }], [changeOf(write, true)])) !== null) return true;
      // A missing key has no lease to keep, and would come back as a permanent one.
      return (end !== 'lease' || (seen?.lease ?? null) === null) && (await changeAt(0)) !== null;
    } catch (error) {
      if (error instanceof ApiError && error.isOutcomeUnknown) {
        this.#unanswered = [...this.#unanswered, write].slice(-unansweredMax);
      }
      throw error;
    }
  }
}

/** A TTL is granted by the transaction itself, so a refused write leaves no lease behind. */
function changeOf({ key, value, end }: KeyWrite, exists: boolean): Change {
  if (value === null) return { kind: 'delete', range: singleKey(key) };
  if (typeof end === 'number') return { kind: 'put-with-ttl', key, value, ttlSeconds: end };
  return { kind: 'put', key, value, lease: end === 'lease' && exists ? sameLease : null };
}

function isResultOf({ seen, value, end }: KeyWrite, entry: Entry | null): boolean {
  const [before, after] = [seen?.lease ?? null, entry?.lease ?? null];
  if (!isSame(value, entry?.value ?? null)) return false;
  return typeof end === 'number'
    ? after !== null && after !== before
    : after === (end === 'lease' ? before : null);
}

function isSame(one: Uint8Array | null, other: Uint8Array | null): boolean {
  return one === null || other === null ? one === other : isEqual(one, other);
}
