import type { KeptAnswer } from '@quorate/protocol';
import type { CommandOutcome, CommandResponse } from '../commands/command.ts';
import { toBytes, toKey } from '../key-range.ts';
import { responseHeader } from '../response-header.ts';
import { isStoreErrorCode, QuotaExceeded, StoreError } from '../store-error.ts';

/** The first answer to a write. */
export type Answer = {
  /** The sequence number of the write in its client session. */
  readonly sequence: number;
  readonly nonce: number;
  /** Null if the answer was too large to be kept. */
  readonly outcome: ShortOutcome | null;
  /** The memory for its data. */
  readonly dataBytes: number;
};

/** An outcome, or the revision of a put that returns nothing else. That spares four objects for most answers. */
export type ShortOutcome = CommandOutcome | number;

export function shortOutcome(outcome: CommandOutcome): ShortOutcome {
  if (!outcome.ok || outcome.response.$case !== 'put') return outcome;
  const { header, prevKv } = outcome.response.put;
  return header !== undefined && prevKv === undefined ? header.revision : outcome;
}

export function fullOutcome(outcome: ShortOutcome): CommandOutcome {
  if (typeof outcome !== 'number') return outcome;
  return {
    ok: true,
    response: { $case: 'put', put: { header: responseHeader(outcome), prevKv: undefined } },
  };
}

/** Describes an answer for the engine and for snapshots. */
export function toKeptAnswer({ sequence, nonce, outcome, dataBytes }: Answer): KeptAnswer {
  return { sequence, nonce, dataBytes, outcome: outcome === null ? undefined : toWire(fullOutcome(outcome)) };
}

/** The opposite of `toKeptAnswer`. Throws a RangeError for the code of an unknown error. */
export function fromKeptAnswer({ sequence, nonce, dataBytes, outcome }: KeptAnswer): Answer {
  return { sequence, nonce, dataBytes, outcome: outcome === undefined ? null : fromWire(outcome) };
}

type WireOutcome = NonNullable<KeptAnswer['outcome']>;

/** Undefined for commands that no client sends in a session. */
function toWire(outcome: CommandOutcome): WireOutcome | undefined {
  if (!outcome.ok) {
    return outcome.error instanceof QuotaExceeded
      ? { $case: 'exceededQuota', exceededQuota: toBytes(outcome.error.prefix) }
      : { $case: 'refusal', refusal: outcome.error.code };
  }
  const { response } = outcome;
  switch (response.$case) {
    case 'putWithTtl': {
      const { putWithTtl: put, lease, ttl } = response;
      return { $case: 'putWithTtl', putWithTtl: { put, lease, ttl } };
    }
    case 'put':
    case 'deleteRange':
    case 'txn':
    case 'compaction':
    case 'leaseGrant':
    case 'leaseRevoke':
    case 'alarm':
      return response;
    case 'authChange':
      return { $case: 'authChange', authChange: true };
    case 'quotaChange':
      return { $case: 'quotaChange', quotaChange: response.existed };
    case 'publishMember':
    case 'leaseCheckpoint':
    case 'expireLeases':
    case 'openSession':
    case 'closeSession':
    case 'advanceSessionClock':
    case 'raiseVersion':
    case 'switchNilext':
    case 'startTerm':
    case 'reportStale':
    case 'markTimes':
    case 'writeBatch':
    case 'putMany':
      return undefined;
  }
}

function fromWire(outcome: WireOutcome): CommandOutcome {
  if (outcome.$case === 'refusal') {
    if (!isStoreErrorCode(outcome.refusal)) throw new RangeError(`unknown refusal ${outcome.refusal}`);
    return { ok: false, error: new StoreError(outcome.refusal) };
  }
  if (outcome.$case === 'exceededQuota')
    return { ok: false, error: new QuotaExceeded(toKey(outcome.exceededQuota)) };
  return { ok: true, response: responseOf(outcome) };
}

function responseOf(
  outcome: Exclude<WireOutcome, { readonly $case: 'refusal' | 'exceededQuota' }>,
): CommandResponse {
  if (outcome.$case === 'authChange') return { $case: 'authChange' };
  if (outcome.$case === 'quotaChange') return { $case: 'quotaChange', existed: outcome.quotaChange };
  if (outcome.$case !== 'putWithTtl') return outcome;
  const { put, lease, ttl } = outcome.putWithTtl;
  return { $case: 'putWithTtl', putWithTtl: put ?? { header: undefined, prevKv: undefined }, lease, ttl };
}
