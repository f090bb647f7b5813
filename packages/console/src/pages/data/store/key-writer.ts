import type { Api } from '../../../api/api.ts';
import { ApiError } from '../../../api/api-error.ts';
import { isEqual } from '../value/value-format.ts';
import type { Key } from './key.ts';
import { singleKey } from './key-range.ts';
import { type Entry, KeyStore } from './key-store.ts';
import { grantLease, revokeLease } from './leases.ts';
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
  #unanswered: readonly (KeyWrite & Pick<Entry, 'lease'>)[] = [];

  constructor(api: Api) {
    this.#api = api;
  }

  /** Returns null if the key is as it was wanted. */
  async write(write: KeyWrite): Promise<Refusal | null> {
    if (await this.#send(write)) return null;
    const theirs = await new KeyStore(this.#api).read(write.key);
    const attempts = this.#unanswered.filter(({ key }) => key === write.key);
    const own = attempts.find(
      ({ value, lease }) => isSame(value, theirs?.value ?? null) && lease === (theirs?.lease ?? null),
    );
    if (own === undefined) return { theirs, isUnsure: attempts.length > 0 };
    if (isSame(own.value, write.value) && own.end === write.end) return null;
    // The user has edited more since that attempt.
    this.#unanswered = [];
    return this.write({ ...write, seen: theirs });
  }

  async #send(write: KeyWrite): Promise<boolean> {
    const { key, seen, value, end, isForced } = write;
    const api = this.#api;
    const granted = typeof end === 'number' ? await grantLease(api, end) : null;
    const keepsLease = value !== null && end === 'lease';
    const change = (exists: boolean): Change =>
      value === null
        ? { kind: 'delete', range: singleKey(key) }
        : { kind: 'put', key, value, lease: keepsLease && exists ? sameLease : granted };
    const changeAt = async (modRevision: number) =>
      commit(api, [{ kind: 'unchanged', key, modRevision }], [change(modRevision > 0)]);
    try {
      // Only a key that exists can keep its lease, so a forced write tries both cases.
      const revision = isForced
        ? ((await changeAt(0)) ?? (await commit(api, [], [change(true)])))
        : await changeAt(seen?.modRevision ?? 0);
      if (revision !== null) return true;
    } catch (error) {
      if (error instanceof ApiError && error.isOutcomeUnknown) {
        const lease = keepsLease ? (seen?.lease ?? null) : granted;
        this.#unanswered = [...this.#unanswered, { ...write, lease }].slice(-unansweredMax);
      }
      // The key may have the lease, whose end would delete it.
      throw error;
    }
    if (granted !== null) await revokeLease(api, granted);
    return false;
  }
}

function isSame(one: Uint8Array | null, other: Uint8Array | null): boolean {
  return one === null || other === null ? one === other : isEqual(one, other);
}
