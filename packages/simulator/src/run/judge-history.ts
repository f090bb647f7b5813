import type { StoreOperation, StoreResult } from '@quorate/kv/testing';
import type { History, OperationRecord } from '../linearizability/history.ts';
import type { SearchLimits } from '../linearizability/search.ts';
import { checkStore } from '../linearizability/store-model.ts';
import type { LogReplay } from './log-replay.ts';
import type { Answer, CallRecord } from '../workload/call.ts';
import { toOperation, toResult } from '../workload/call-translation.ts';
import { commandKey } from '../workload/requests.ts';

export type HistoryVerdict =
  | { readonly kind: 'linearizable' }
  | { readonly kind: 'violation'; readonly explanation: string }
  /** The search reached a limit, so the history may be correct or not. */
  | { readonly kind: 'undecided'; readonly reason: string };

/** The methods of the log's replay that `judgeHistory` uses. */
type LogAnswers = Pick<LogReplay, 'unrecorded' | 'answerTo'>;

/** The client number for operations that no client recorded. */
const nobody = -1;

/** At most about a second. A history that needs more time counts as undecided. */
const searchLimits: SearchLimits = { stepsMax: 1_000_000, configurationsMax: 200_000 };

/**
 * Checks the history of a run's clients with a model of the whole store (Herlihy and Wing, 1990).
 *
 * The search cannot handle many commands without an answer, so the log completes the history. A command in the log gets
 * the answer of the replay, and may have taken effect at any time after its invocation. A command that is not in the
 * log had no effect. A valid order of the completed history is also valid for the clients' history. If there is none,
 * the store is wrong: either the clients' history has no valid order, or the log contradicts it.
 *
 * The log also adds operations that no client recorded: the ends of leases, the writes of clients with leases, and the
 * compactions by members. Their revisions are known, and they may have happened at any time.
 */
export function judgeHistory(records: readonly CallRecord[], replay: LogAnswers): HistoryVerdict {
  const unfounded = records.find((record) => isUnfoundedRefusal(record, replay));
  if (unfounded !== undefined) {
    const explanation = `client ${unfounded.client} was refused for a quota, and the log has no such refusal`;
    return { kind: 'violation', explanation };
  }
  const end = records.length * 2 + 1_000_000;
  const callCounts = countCalls(records);
  const recorded = records
    .flatMap((record, position) => complete(record, replay, callCounts, end + position))
    .flatMap((record) => toOperationRecord(record));
  const unrecorded = replay.unrecorded.map(({ operation, result }, position) => {
    return { client: nobody, invoke: 0, return: end + records.length + position, operation, result };
  });
  const history: History<StoreOperation, StoreResult> = [...recorded, ...unrecorded];
  const verdict = checkStore(history, searchLimits);
  switch (verdict.kind) {
    case 'linearizable':
      return { kind: 'linearizable' };
    case 'violation':
      return { kind: 'violation', explanation: verdict.violation.text };
    case 'undecided':
      return { kind: 'undecided', reason: verdict.reason };
  }
}

/** The search leaves out a write that a quota has refused. The log must have that refusal, which `QuotaDecisions` judges. */
function isUnfoundedRefusal(
  { call, answer, writeId, isTranslated }: CallRecord,
  replay: LogAnswers,
): boolean {
  const isRefusal = (each: Answer | null): boolean =>
    each?.kind === 'refused' && each.code === 'quota-exceeded';
  if (call.kind !== 'command' || isTranslated === true || !isRefusal(answer)) return false;
  const logged = replay.answerTo(call.body, writeId);
  return logged !== 'ambiguous' && !isRefusal(logged);
}

function complete(
  record: CallRecord,
  replay: LogAnswers,
  callCounts: ReadonlyMap<string, number>,
  returned: number,
): CallRecord[] {
  if (record.call.kind !== 'command' || record.isTranslated === true) return [record];
  const { body } = record.call;
  if (record.answer !== null) {
    // The client does not tell the revision at which it compacted, and the search is much shorter with it.
    const isCompaction = body.$case === 'compaction' && record.answer.kind === 'command';
    const logged = isCompaction ? replay.answerTo(body, record.writeId) : null;
    return logged !== null && logged !== 'ambiguous' && logged.kind === 'command'
      ? [{ ...record, answer: logged }]
      : [record];
  }
  const answer = replay.answerTo(body, record.writeId);
  if (answer === null) {
    return [];
  }
  // If several calls are equal, it is not known which of them is in the log.
  const isUnique = record.writeId !== null || callCounts.get(commandKey(body)) === 1;
  const isAmbiguous = answer === 'ambiguous' || !isUnique;
  return isAmbiguous ? [record] : [{ ...record, return: returned, answer }];
}

function countCalls(records: readonly CallRecord[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { call } of records) {
    if (call.kind === 'command') {
      const key = commandKey(call.body);
      counts.set(key, (counts.get(key) ?? 0) + 1);
    }
  }
  return counts;
}

/** Empty for a call that the API refuses in every state, because it proves nothing. */
function toOperationRecord(record: CallRecord): OperationRecord<StoreOperation, StoreResult>[] {
  const { client, invoke, call, answer } = record;
  const operation = toOperation(call);
  if (answer === null) {
    return [{ client, invoke, return: null, operation, result: null }];
  }
  const result = toResult(answer);
  return result === null ? [] : [{ client, invoke, return: record.return, operation, result }];
}
