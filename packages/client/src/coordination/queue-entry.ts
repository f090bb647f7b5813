import type { Bytes } from '../bytes.ts';
import type { Caller } from '../calls/caller.ts';
import { withReserve } from '../calls/reserve-option.ts';
import { compare, missing } from '../keys/compare.ts';
import type { Lease } from '../keys/lease.ts';
import { operation, toTxnRequest } from '../keys/operation.ts';
import { sendTransaction } from '../keys/transaction.ts';
import { QuorateError } from '../quorate-error.ts';

/** An answer that takes longer may be outdated: its lease may have been revoked, and a rival may own the name. */
const promptMaxMs = 500;

export type Candidate = { readonly key: Uint8Array; readonly value: Bytes; readonly lease: Lease };

export type QueueEntry = {
  /** False if the key existed already. */
  readonly isCreated: boolean;
  readonly createRevision: number;
  /** True if the candidate certainly owns the name. Otherwise it must read the queue. */
  readonly isOwner: boolean;
};

/**
 * Creates a candidate's key unless it exists. With `prefix`, the same transaction asks whether that queue was empty,
 * which saves the owner of a free name a read.
 *
 * A retried or hedged write gets its first answer again, however old that is, whereas a retried read is fresh. So only a
 * prompt answer to the only attempt proves the ownership.
 */
export async function enterQueue(
  caller: Caller,
  candidate: Candidate,
  prefix: Uint8Array | null,
  signal: AbortSignal,
): Promise<QueueEntry> {
  const { key, value, lease } = candidate;
  const question =
    prefix === null ? [] : [operation.transaction({ conditions: [compare({ prefix }, 'version', '=', 0)] })];
  const { request } = toTxnRequest({
    conditions: [missing(key)],
    success: [...question, operation.put(key, value, { lease: lease.id })],
    failure: [operation.get(key)],
  });
  const { clock } = caller.settings;
  const [attempts, startMs] = [{ count: 0 }, clock.nowMs()];
  try {
    const call = { request, kind: 'session-write', attempts } as const;
    const { succeeded, revision, results } = await sendTransaction(
      caller,
      call,
      withReserve('whole', { signal }),
    );
    const [first] = results;
    const found = first?.kind === 'range' ? first.items[0] : undefined;
    const isFresh = attempts.count === 1 && clock.nowMs() - startMs <= promptMaxMs && lease.safeForMs > 0;
    return {
      isCreated: succeeded,
      createRevision: succeeded ? revision : (found?.createRevision ?? 0),
      isOwner: isFresh && first?.kind === 'transaction' && first.succeeded,
    };
  } catch (error) {
    // The question alone may have caused the refusal, for example if there are very many keys below the name. If not,
    // the plain transaction's error names the key.
    const isRefused = error instanceof QuorateError && error.outcome === 'none' && !error.isOutage;
    if (prefix === null || !isRefused) throw error;
    return enterQueue(caller, candidate, null, signal);
  }
}
