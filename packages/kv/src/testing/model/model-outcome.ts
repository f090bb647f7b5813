import type { CommandOutcome, CommandResponse } from '../../commands/command.ts';
import type { StoreErrorCode } from '../../store-error.ts';
import type { StoreResult } from './store-operation.ts';
import { type StoreResponse, toStoreResult } from './store-protocol.ts';

/** The reply to a command, with the parts about keys in the form of the model. */
export type ModelReply =
  | StoreResult
  | Exclude<CommandResponse, StoreResponse | { $case: 'putWithTtl' | 'writeBatch' | 'putMany' }>
  | { readonly $case: 'putWithTtl'; readonly put: StoreResult; readonly lease: bigint; readonly ttl: number }
  | { readonly $case: 'writeBatch'; readonly outcomes: readonly ModelOutcome[] }
  /** The revision of each put, or the code of its refusal. */
  | { readonly $case: 'putMany'; readonly outcomes: readonly (number | null | StoreErrorCode)[] };

/** A reply, or the code of the refusal. */
export type ModelOutcome = ModelReply | StoreErrorCode;

/** Translates an outcome of the store, so that it can be compared with the outcome of the model. */
export function toModelOutcome(outcome: CommandOutcome): ModelOutcome {
  return outcome.ok ? toModelReply(outcome.response) : outcome.error.code;
}

function toModelReply(response: CommandResponse): ModelReply {
  switch (response.$case) {
    case 'put':
    case 'deleteRange':
    case 'txn':
    case 'compaction':
      return toStoreResult(response);
    case 'putWithTtl': {
      const { putWithTtl, lease, ttl } = response;
      return { $case: 'putWithTtl', put: toStoreResult({ $case: 'put', put: putWithTtl }), lease, ttl };
    }
    case 'publishMember':
    case 'leaseGrant':
    case 'leaseRevoke':
    case 'leaseCheckpoint':
    case 'expireLeases':
    case 'openSession':
    case 'closeSession':
    case 'advanceSessionClock':
    case 'raiseVersion':
    case 'switchNilext':
    case 'quotaChange':
    case 'startTerm':
    case 'reportStale':
    case 'markTimes':
    case 'authChange':
    case 'alarm':
      return response;
    case 'writeBatch':
      return { $case: 'writeBatch', outcomes: response.outcomes.map(toModelOutcome) };
    case 'putMany':
      return {
        $case: 'putMany',
        outcomes: response.outcomes.map((each) => (typeof each === 'number' ? each : each.code)),
      };
  }
}
