import { decodeText } from '../bytes.ts';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import type { Comparison } from '../keys/compare.ts';
import { holds } from '../keys/transaction.ts';
import { QuorateError } from '../quorate-error.ts';
import type { Attempt } from './attempt.ts';

function readsOf(caller: Caller, { reads, snapshot }: Attempt): readonly Comparison[] {
  return reads.comparisons(snapshot.state?.revision ?? 0, caller.sender.order.isChecked) ?? [];
}

/**
 * The first comparison that is known to be false. A failed commit does not say which comparison was false, so each is
 * checked separately.
 */
async function firstFalse(
  caller: Caller,
  all: readonly Comparison[],
  call: CallOptions,
): Promise<Comparison | undefined> {
  const answers = await Promise.allSettled(all.map((each) => holds(caller, each, call)));
  return all[answers.findIndex((answer) => answer.status === 'fulfilled' && !answer.value)];
}

/** Whether another writer is known to have changed something that the attempt has read. */
export async function hasOutdatedReads(
  caller: Caller,
  attempt: Attempt,
  call: CallOptions,
): Promise<boolean> {
  return (await firstFalse(caller, readsOf(caller, attempt), call)) !== undefined;
}

/** Builds the `conflict` error that is thrown after the last attempt. */
export async function conflictOf(
  caller: Caller,
  attempt: Attempt,
  call: CallOptions,
  attempts: number,
): Promise<QuorateError> {
  const all = readsOf(caller, attempt);
  const changed = (all.length === 1 ? undefined : await firstFalse(caller, all, call)) ?? all[0];
  const message = `others changed what the transaction had read during every attempt (${attempts})`;
  if (changed === undefined) return new QuorateError('conflict', message);
  const key = decodeText(changed.wire.key);
  const what = changed.wire.rangeEnd.length === 0 ? 'the key' : 'the range from';
  return new QuorateError('conflict', `${message}, such as ${what} ${JSON.stringify(key)}`, { key });
}

export function updateConflict(key: string, attempts: number): QuorateError {
  const message = `others changed ${JSON.stringify(key)} during every attempt to update it (${attempts})`;
  return new QuorateError('conflict', message, { key });
}

/**
 * The error for a callback that conflicts with itself. The outcome is not `none`, because a retry would repeat the
 * writes that the callback made directly with the client.
 */
export function ownConflict(key: string, isUpdate: boolean, runs: number): QuorateError {
  const message = `the function of ${isUpdate ? 'update' : 'transact'} read ${JSON.stringify(key)} and changed it through the client, so it conflicts with itself. Nothing was committed, but it ran ${runs === 1 ? 'once' : `${runs} times`}, and its writes through the client stay`;
  const hint = isUpdate
    ? 'Return the new value instead of writing it. To change several keys, use transact.'
    : 'Write with tx.put, tx.delete or view.in(tx). Pass tx to helpers, instead of letting them call the client, transact or update.';
  return new QuorateError('conflict', message, { key, hint, outcome: 'unknown' });
}
