import {
  batchedWritesOf,
  type CommandBody,
  type CommandOutcome,
  type DecodedCommand,
  decodeCommand,
  encodeCommand,
  isAccessRefusal,
  MemoryEngine,
  Store,
  thisMember,
} from '@quorate/kv';
import type { Entry } from '@quorate/raft';
import { FixedLockOwners } from '../checkers/fixed-lock-owners.ts';
import { GuardedWrites } from '../checkers/guarded-writes.ts';
import { checkLeaseKeys } from '../checkers/lease-keys.ts';
import { PermissionHistory } from '../checkers/permission-history.ts';
import { QuotaDecisions } from '../checkers/quota-decisions.ts';
import { WatchTruth } from '../checkers/watch-truth.ts';
import type { Violation } from '../cluster/run-observer.ts';
import type { Answer } from '../workload/call.ts';
import { toOperation, toResult } from '../workload/call-translation.ts';
import { commandKey } from '../workload/requests.ts';
import { keysAtStake, type UnrecordedOperation, unrecordedOperation } from './unrecorded-operations.ts';

/** Replays the committed log of a run with another state machine. */
export class LogReplay {
  /** The state machine after the last entry. */
  readonly store: Store;
  /** The requests in the order of the log, without those of sessions, which may be retried. */
  readonly requests: { readonly member: bigint; readonly sequence: number; readonly index: number }[] = [];
  /** The revision after each entry. */
  readonly revisions: number[] = [];
  /** The true changes, for the checks of watches. */
  readonly truth = new WatchTruth();
  /** The writes of the guarded key. */
  readonly guardedWrites = new GuardedWrites();
  readonly fixedLockOwners = new FixedLockOwners();
  /** What users might do at each index. */
  readonly permissions = new PermissionHistory();
  readonly quotas: QuotaDecisions;
  /** The changes that are in no history of a client. */
  readonly unrecorded: UnrecordedOperation[] = [];
  /** The first violation of the rules for leases and their keys, or null. */
  leaseViolation: Violation | null = null;
  /** Executes the writes of a batch one by one, so that each change can be seen. */
  readonly #single: Store;
  #singleIndex = 0;
  /** The value of `#singleIndex` after each entry. */
  readonly #singleIndexAt = new Map<number, number>();
  readonly #answers = new Map<string, Answer | 'ambiguous'>();
  /** The first answers to the writes of sessions, by session and sequence. */
  readonly #sessionAnswers = new Map<string, Answer>();

  private constructor(countStepKeys: number | undefined) {
    const options = countStepKeys === undefined ? {} : { countStepKeys };
    this.store = Store.open(new MemoryEngine(), options);
    this.#single = Store.open(new MemoryEngine(), options);
    this.quotas = new QuotaDecisions(this.#single, countStepKeys);
  }

  /** `entries` are all applied entries from index 1 on. `countStepKeys` is that of the members. */
  static run(entries: readonly Entry[], countStepKeys?: number): LogReplay {
    const replay = new LogReplay(countStepKeys);
    for (const entry of entries) {
      replay.#apply(entry);
      replay.revisions.push(replay.store.revision);
      replay.#singleIndexAt.set(entry.index, replay.#singleIndex);
    }
    replay.leaseViolation ??= checkLeaseKeys(replay.#single);
    return replay;
  }

  /**
   * The answer to a command, even if its client did not receive it. Null if the log does not have the command,
   * `ambiguous` if it has several equal ones. `writeId` is the session and the sequence, if the command has them.
   */
  answerTo(body: CommandBody, writeId: string | null): Answer | 'ambiguous' | null {
    if (writeId !== null) return this.#sessionAnswers.get(writeId) ?? null;
    return this.#answers.get(commandKey(body)) ?? null;
  }

  /** The number of commands in the entries up to this index, which count at least one each. */
  commandsUpTo(index: number): number {
    return this.#singleIndexAt.get(index) ?? 0;
  }

  /** The revision of the store after a write of a session. Null if the log does not have it, or it was refused. */
  revisionOf(writeId: string): number | null {
    const answer = this.#sessionAnswers.get(writeId);
    if (answer?.kind !== 'command') return null;
    const { response } = answer;
    if (response.$case === 'put') return response.put.header?.revision ?? null;
    return response.$case === 'deleteRange' ? (response.deleteRange.header?.revision ?? null) : null;
  }

  #apply({ index, term, ...entry }: Entry): void {
    const data = entry.kind === 'command' ? entry.data : null;
    this.store.apply([{ index, term, data }]);
    if (data === null) {
      this.#execute(term, null);
      return;
    }
    const command = decodeCommand(data);
    const isBatch = command.body.$case === 'writeBatch' || command.body.$case === 'putMany';
    if (command.requestId !== null && command.session === null && !isBatch) {
      this.requests.push({ ...command.requestId, index });
    }
    for (const single of singleCommands(command)) this.#observe(index, term, single);
    this.quotas.compareBatched(index, this.store);
  }

  #observe(index: number, term: number, command: SingleCommand): void {
    const { body, session } = command;
    const atStake = keysAtStake(this.#single, body);
    const { revision } = this.#single;
    const writeId = session === null ? null : `${session.session} ${session.sequence}`;
    const isRetry = writeId !== null && this.#isAnswered(writeId);
    const outcome = this.permissions.observe(index, command, this.#single, () =>
      this.quotas.observe(index, { ...command, isRetry }, () => this.#execute(term, command)),
    );
    this.truth.observe(this.#single);
    this.guardedWrites.observe(this.#single);
    this.fixedLockOwners.observe(index, body, this.#single);
    if (outcome === null) return;
    const answer: Answer = outcome.ok
      ? { kind: 'command', response: outcome.response }
      : { kind: 'refused', code: outcome.error.code };
    if (body.$case === 'leaseRevoke') this.leaseViolation ??= checkLeaseKeys(this.#single);
    // The expiry comes from a deposed leader and has no effect: the lease still has its keys.
    const endedKeys = keysAtStake(this.#single, body).length > 0 ? [] : atStake;
    const byNobody = unrecordedOperation(body, answer, endedKeys);
    // A retry in a session gets the first answer, and must change nothing.
    if (byNobody !== null && this.#single.revision > revision) this.unrecorded.push(byNobody);
    if (body.$case === 'compaction' && command.author === thisMember) {
      this.#noteCompaction(body, answer);
      return;
    }
    if (writeId !== null) {
      if (!isRetry) this.#sessionAnswers.set(writeId, answer);
      return;
    }
    const key = commandKey(body);
    this.#answers.set(key, this.#answers.has(key) ? 'ambiguous' : answer);
  }

  /** A member has compacted for its quota or its retention. */
  #noteCompaction(body: CommandBody, answer: Answer): void {
    const result = toResult(answer);
    if (result?.type !== 'compaction') return;
    this.unrecorded.push({ operation: toOperation({ kind: 'command', body }), result });
  }

  /** Only the first answer counts, unless the write was tried again after it lacked a permission or its predecessor. */
  #isAnswered(writeId: string): boolean {
    const first = this.#sessionAnswers.get(writeId);
    const mayRepeat =
      first?.kind === 'refused' && (first.code === 'out-of-order' || isAccessRefusal(first.code));
    return first !== undefined && !mayRepeat;
  }

  #execute(term: number, command: SingleCommand | null): CommandOutcome | null {
    this.#singleIndex += 1;
    const data = command === null ? null : encodeSingle(command);
    const [result] = this.#single.apply([{ index: this.#singleIndex, term, data }]);
    const outcome = result?.outcome ?? null;
    const isBatch = outcome?.ok === true && outcome.response.$case === 'writeBatch';
    return isBatch ? (outcome.response.outcomes[0] ?? null) : outcome;
  }
}

/** A command that is no batch. */
type SingleCommand = DecodedCommand & {
  /** Whether it is a write of a batch whose clients know already that it is durable. */
  readonly isAcknowledged: boolean;
};

/** The writes of a batch as commands of their own, or the command itself. */
function singleCommands(command: DecodedCommand): readonly SingleCommand[] {
  const { requestId, body, dateMs } = command;
  if (body.$case === 'expireLeases') {
    return body.expireLeases.ids.map((id) => {
      const leaseRevoke = { id, expiredInTerm: body.expireLeases.term };
      return { ...command, body: { $case: 'leaseRevoke', leaseRevoke }, isAcknowledged: false };
    });
  }
  if (body.$case !== 'writeBatch' && body.$case !== 'putMany') return [{ ...command, isAcknowledged: false }];
  const { writes, isAcknowledged } =
    body.$case === 'writeBatch'
      ? body.writeBatch
      : { writes: batchedWritesOf(body.putMany, command.author ?? undefined), isAcknowledged: false };
  return writes.flatMap(({ operation, session = null, author = null }) => {
    return operation === undefined
      ? []
      : [{ requestId, body: operation, session, author, dateMs, isAcknowledged }];
  });
}

function encodeSingle({ body, session, author, dateMs, isAcknowledged }: SingleCommand): Uint8Array {
  const stamped = { session: session ?? undefined, author: author ?? undefined };
  if (!isAcknowledged || (body.$case !== 'put' && body.$case !== 'deleteRange' && body.$case !== 'txn')) {
    return encodeCommand({ requestId: undefined, body, dateMs, ...stamped });
  }
  const writeBatch = { writes: [{ operation: body, ...stamped }], isAcknowledged };
  return encodeCommand({ requestId: undefined, body: { $case: 'writeBatch', writeBatch }, dateMs });
}
