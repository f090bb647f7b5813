import {
  Compare,
  Compare_CompareResult as Comparison,
  Compare_CompareTarget as Target,
  type RequestOp,
  type TxnRequest,
} from '@quorate/protocol';
import { Refusal } from './plain-failure.ts';
import { headerOf, type PlainMessage } from './plain-message.ts';

/**
 * The revisions that a header names, or `*` for any. ETags that are not revisions are left out. Null if the header is
 * absent.
 */
export type Tags = readonly number[] | '*' | null;

/** `If-Match` and `If-None-Match`: RFC 9110, section 13.1. */
export type Preconditions = { readonly ifMatch: Tags; readonly ifNoneMatch: Tags };

export const unconditional: Preconditions = { ifMatch: null, ifNoneMatch: null };

/**
 * The maximum number of revisions in a write's header. Each becomes a comparison, and a transaction may have 128 by
 * default.
 */
const writeTagsMax = 100;
/** The revision that a comparison sees for a missing key. No ETag names it. */
const absent = 0;

/**
 * Matches one element of an ETag list, with the separators after it. Shells drop the quotes, and a proxy that
 * compresses adds `W/`. The revision is still exact, so both headers accept these forms.
 */
const element = /(?:W\/)?(?:"([!#-~\x80-\xff]*)"|([1-9]\d*))[ \t]*(?:,[ \t,]*|$)/gy;

/** Throws a Refusal. */
export function preconditionsOf(message: PlainMessage, isWrite: boolean): Preconditions {
  const ifNoneMatch = headerOf(message, 'if-none-match');
  // A cache that has no ETag yet may send an empty list. In a write, an empty list means that a script has failed to
  // set a variable, so it is refused.
  const hasNoTag = !isWrite && ifNoneMatch === '';
  const tagsMax = isWrite ? writeTagsMax : Infinity;
  return {
    ifMatch: tagsOf('If-Match', headerOf(message, 'if-match'), tagsMax),
    ifNoneMatch: hasNoTag ? null : tagsOf('If-None-Match', ifNoneMatch, tagsMax),
  };
}

function tagsOf(name: string, text: string | undefined, tagsMax: number): Tags {
  if (text === undefined || text === '*') return text ?? null;
  const list = text.replace(/^[ \t,]+/, '');
  const revisions = new Set<number>();
  let parsed = 0;
  for (const [all, quoted, bare] of list.matchAll(element)) {
    const tag = quoted ?? bare ?? '';
    if (/^[1-9]\d*$/.test(tag) && Number.isSafeInteger(Number(tag))) revisions.add(Number(tag));
    parsed += all.length;
  }
  if (list === '' || parsed < list.length)
    throw new Refusal(400, `${name} must be * or a list of ETags, such as "7" or "7", "9"`);
  if (revisions.size > tagsMax)
    throw new Refusal(400, `${name} of a write may name at most ${tagsMax} revisions`);
  return [...revisions];
}

/** Whether the tags match a key that exists. */
export function matches(tags: Tags, revision: number): boolean {
  return tags === '*' || tags?.includes(revision) === true;
}

/**
 * Builds a transaction that executes `write` only if the preconditions hold. Returns null if they always hold. One
 * branch of the transaction contains the write, and the other branch is empty.
 */
export function guardedWrite(
  key: Uint8Array,
  { ifMatch, ifNoneMatch }: Preconditions,
  write: RequestOp,
): TxnRequest | null {
  const compared = (result: Comparison, revisions: readonly number[]): Compare[] =>
    revisions.map((modRevision) =>
      Compare.create({ key, result, target: Target.MOD, targetUnion: { $case: 'modRevision', modRevision } }),
    );
  const oneOf = (revisions: readonly number[]): TxnRequest =>
    revisions.length === 1
      ? { compare: compared(Comparison.EQUAL, revisions), success: [write], failure: [] }
      : // All comparisons must hold, so "one of these" is the failure of "none of these".
        { compare: compared(Comparison.NOT_EQUAL, revisions), success: [], failure: [write] };
  if (ifMatch !== null && ifMatch !== '*')
    return oneOf(ifMatch.filter((each) => !matches(ifNoneMatch, each)));
  if (ifNoneMatch === '*') return oneOf(ifMatch === '*' ? [] : [absent]);
  const excluded = [...(ifMatch === '*' ? [absent] : []), ...(ifNoneMatch ?? [])];
  if (excluded.length === 0) return null;
  return { compare: compared(Comparison.NOT_EQUAL, excluded), success: [write], failure: [] };
}
