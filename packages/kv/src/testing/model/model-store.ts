import {
  type AlarmMember,
  type AlarmRequest,
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmType,
  type Author,
  PutRequest,
  type Quota,
  type RangeRequest,
  type ResponseHeader,
  type SessionStamp,
  type RequestOp,
  TxnRequest,
} from '@quorate/protocol';
import { thisMember } from '../../commands/this-member.ts';
import type { CommandBody } from '../../commands/command.ts';
import { StoreError, type StoreErrorCode } from '../../store-error.ts';
import { ModelAuth } from './model-auth.ts';
import type { ModelOutcome, ModelReply } from './model-outcome.ts';
import { ModelQuotas } from './model-quotas.ts';
import { type ReserveFacts, type ReserveHalves, reserveOf } from './model-reserve.ts';
import { ModelSessions } from './model-sessions.ts';
import { execute } from './store-execution.ts';
import type { KeyRecord, StoreResult } from './store-operation.ts';
import { type StoreRequest, text, toStoreOperation } from './store-protocol.ts';
import { emptyStore, stateAt, type StoreState, withRecords } from './store-state.ts';
import { changesKeyTwice } from './transaction-rules.ts';

/**
 * The semantics of the whole state machine in the simplest form: keys, leases, alarms, quotas, members and the validation of
 * requests.
 */
export class ModelStore {
  readonly leases = new Map<bigint, { ttlSeconds: number; remainingMs: number }>();
  /** The users of the leases that record one. */
  readonly leaseUsers = new Map<bigint, string>();
  /** The leases that only carry the time to live of keys. */
  readonly wallClockEnds = new Map<bigint, { endDateMs: number; isShared: boolean }>();
  /**
   * The wall-clock leases that have lost their keys. Compaction removes them only when there are thousands, which no
   * test history reaches.
   */
  readonly emptied = new Map<bigint, { ttlSeconds: number; endDateMs: number }>();
  readonly members = new Map<bigint, { name: string; clientUrls: readonly string[] }>();
  readonly auth = new ModelAuth();
  readonly #alarms = new Set<string>();
  readonly #sessions = new ModelSessions();
  #state = emptyStore;
  /** Set during writes that are already durable, and so must not be refused for lack of space. */
  #isAcknowledged = false;
  #dateMs: number | undefined;
  #version = 1;
  readonly #quotas: ModelQuotas;

  /** See `StoreOptions.countStepKeys`. */
  constructor(countStepKeys?: number) {
    this.#quotas = new ModelQuotas(countStepKeys);
  }

  get quotas(): Quota[] {
    return this.#quotas.list(this.#state.records);
  }

  /** How much of the reserve a valid command may use. Null if it takes no space. */
  reserveOf(body: CommandBody): ReserveHalves | null {
    const halves = reserveOf(this.#state.records, body, this.#reserveFacts);
    return halves === null || this.#version >= 7 ? halves : 0;
  }

  get revision(): number {
    return this.#state.revision;
  }

  get compactedRevision(): number {
    return this.#state.compactedRevision;
  }

  /** Executes a command, optionally in a client session, as a user, and at a wall-clock time. */
  execute(body: CommandBody, session?: SessionStamp, author?: Author, dateMs?: number): ModelOutcome {
    this.#dateMs = dateMs;
    if (body.$case === 'writeBatch') {
      this.#isAcknowledged = body.writeBatch.isAcknowledged;
      const outcomes = body.writeBatch.writes.map(({ operation, session: stamp, author: user }) =>
        operation === undefined ? 'key-not-found' : this.execute(operation, stamp, user, dateMs),
      );
      this.#isAcknowledged = false;
      return { $case: 'writeBatch', outcomes };
    }
    if (body.$case === 'putMany') {
      const { session: id, firstIncomplete, keys, values, sequences, nonces, predecessors } = body.putMany;
      const outcomes = keys.map((key, index) => {
        const put = PutRequest.create({ key, value: values[index] as Uint8Array });
        const [sequence, nonce] = [sequences[index] as number, nonces[index] as number];
        const outcome = this.execute(
          { $case: 'put', put },
          {
            session: id,
            sequence,
            firstIncomplete,
            nonce,
            predecessors: { sequences: [predecessors?.sequences[index] ?? 0] },
          },
          author,
        );
        if (typeof outcome === 'string') return outcome;
        return 'type' in outcome && outcome.type === 'put' ? outcome.revision : 'session-shared';
      });
      return { $case: 'putMany', outcomes };
    }
    const refusal = this.auth.refusalOf(body, author, (lease) => this.keysOf(lease));
    const run = (): ModelOutcome => outcomeOf(() => this.#run(body, author));
    return session === undefined ? (refusal ?? run()) : this.#sessions.once(session, refusal, run);
  }

  /** Throws the StoreError with which a command is refused. All entries of the log have the term 1. */
  #run(body: CommandBody, author: Author | undefined, term = 1): ModelReply {
    switch (body.$case) {
      case 'put':
        checkPut(body.put);
        this.#checkSpace(body);
        return this.#executeKeys(body);
      case 'deleteRange':
        checkKey(body.deleteRange.key);
        return this.#executeKeys(body);
      case 'txn':
        return this.readTransaction(body.txn);
      case 'compaction':
        return this.#executeKeys(body);
      case 'publishMember': {
        const { memberId, name, clientUrls } = body.publishMember;
        this.members.set(memberId, { name, clientUrls });
        return { $case: 'publishMember' };
      }
      case 'leaseGrant': {
        const { ID, TTL } = body.leaseGrant;
        if (TTL > 9e9) throw new StoreError('lease-ttl-too-large');
        this.#checkSpace(body);
        this.#grant(ID, TTL);
        if (this.#version >= 8 && TTL > 300) this.leaseUsers.set(ID, author?.user ?? '');
        if (body.leaseGrant.forKeys === true) this.#setEndTime(ID, TTL * 1000, true);
        return { $case: 'leaseGrant', leaseGrant: { header: this.#header(), ID, TTL, error: '' } };
      }
      case 'leaseRevoke': {
        const { id, expiredInTerm } = body.leaseRevoke;
        if (expiredInTerm === 0 || expiredInTerm === term) this.#revokeAny(id);
        return { $case: 'leaseRevoke', leaseRevoke: { header: this.#header() } };
      }
      case 'expireLeases':
        if (body.expireLeases.term === term) for (const id of body.expireLeases.ids) this.#expire(id);
        return { $case: 'expireLeases' };
      case 'leaseCheckpoint':
        for (const { id, remainingMs } of body.leaseCheckpoint.leases) {
          if (body.leaseCheckpoint.term === term) this.#checkpoint(id, remainingMs);
        }
        return { $case: 'leaseCheckpoint' };
      case 'putWithTtl': {
        const { put = PutRequest.create({}), ttl } = body.putWithTtl;
        checkPut(put);
        return this.#putWithTtl(put, ttl);
      }
      case 'openSession':
        this.#sessions.open(body.openSession.id, body.openSession.idleMs);
        return { $case: 'openSession' };
      case 'closeSession':
        this.#sessions.close(body.closeSession.id);
        return { $case: 'closeSession' };
      case 'advanceSessionClock':
        if (body.advanceSessionClock.term === term) this.#sessions.advance(body.advanceSessionClock.toMs);
        return { $case: 'advanceSessionClock' };
      case 'authChange':
        if (body.authChange.change !== undefined) this.auth.change(body.authChange.change);
        return { $case: 'authChange' };
      case 'raiseVersion':
        this.#version = Math.max(this.#version, body.raiseVersion.version);
        return { $case: 'raiseVersion' };
      case 'quotaChange':
        return { $case: 'quotaChange', existed: this.#quotas.change(this.#state.records, body.quotaChange) };
      case 'switchNilext':
      case 'startTerm':
      case 'reportStale':
      case 'markTimes':
        return { $case: body.$case };
      case 'writeBatch':
      case 'putMany':
        throw new RangeError('a batch contains no other batch');
      case 'alarm':
        return { $case: 'alarm', alarm: { header: this.#header(), alarms: this.#alarm(body.alarm) } };
    }
  }

  #expire(id: bigint): void {
    if (this.leases.has(id)) this.#revoke(id);
    this.emptied.delete(id);
  }

  /** Reads in the name of a user. */
  range(request: RangeRequest, author: Author = thisMember): StoreResult {
    checkRange(request);
    const requestOp: RequestOp = { request: { $case: 'requestRange', requestRange: request } };
    this.#checkReader(TxnRequest.create({ success: [requestOp] }), author);
    return this.#executeKeys({ $case: 'range', range: request });
  }

  readTransaction(request: TxnRequest, author: Author = thisMember): StoreResult {
    checkTransaction(request);
    this.#checkReader(request, author);
    return this.#executeKeys({ $case: 'txn', txn: request });
  }

  #checkReader(txn: TxnRequest, author: Author): void {
    if (author === thisMember) return;
    const refusal = this.auth.refusalOf({ $case: 'txn', txn }, author, (lease) => this.keysOf(lease));
    if (refusal !== null) throw new StoreError(refusal);
  }

  /** The keys of a lease, in their order. Keys without a lease have the id 0, which names no lease. */
  keysOf(id: bigint): string[] {
    if (id === 0n) return [];
    return this.#state.records.filter(({ lease }) => lease === id).map(({ key }) => key);
  }

  /**
   * The changes that a store must keep, as `revision key` or `revision key deleted`: those that are visible at a
   * readable revision, and those that were made at one.
   */
  neededChanges(): Set<string> {
    const needed = new Set<string>();
    for (let revision = Math.max(2, this.compactedRevision); revision <= this.revision; revision++) {
      const after = recordsAt(this.#state, revision);
      for (const { key, modRevision } of after) needed.add(`${modRevision} ${key}`);
      for (const { key } of recordsAt(this.#state, revision - 1)) {
        if (!after.some((record) => record.key === key)) needed.add(`${revision} ${key} deleted`);
      }
    }
    return needed;
  }

  #executeKeys(request: StoreRequest): StoreResult {
    const operation = toStoreOperation(request);
    if (operation.type === 'transaction' && changesKeyTwice(operation)) throw new StoreError('duplicate-key');
    if (request.$case === 'txn') this.#checkSpace(request);
    const { state, result, granted = [] } = execute(this.#state, operation, (lease) => this.#exists(lease));
    if (result.type === 'refused') throw new StoreError(result.code);
    if (request.$case !== 'range') this.#checkQuotas(request);
    const hadKeys = new Set(this.#state.records.map(({ lease }) => lease));
    this.#state = state;
    for (const [id, ttlSeconds] of granted) {
      this.#grant(id, ttlSeconds);
      this.#setEndTime(id, ttlSeconds * 1000, false);
    }
    for (const [id, { ttlSeconds, endDateMs }] of this.emptied) {
      if (this.keysOf(id).length === 0) continue;
      this.leases.set(id, { ttlSeconds, remainingMs: Math.min(this.#leftMs(id), ttlSeconds * 1000) });
      this.wallClockEnds.set(id, { endDateMs, isShared: false });
      this.emptied.delete(id);
    }
    // If thousands of leases lose their keys at once, the store leaves them to the leader. No test history has so many.
    for (const [id, { isShared }] of this.wallClockEnds) {
      const leavesWithKeys = !isShared || (this.#version >= 5 && hadKeys.has(id));
      if (leavesWithKeys && this.keysOf(id).length === 0) this.#empty(id);
    }
    return result;
  }

  #putWithTtl(put: PutRequest, ttl: number): ModelReply {
    if (ttl > 9e9) throw new StoreError('lease-ttl-too-large');
    this.#checkSpace({ $case: 'putWithTtl', putWithTtl: { put, ttl } });
    const hasKey = recordsAt(this.#state, this.revision).some(({ key }) => key === text(put.key));
    if ((put.ignoreValue || put.ignoreLease) && !hasKey) throw new StoreError('key-not-found');
    // The lease is only the key's TTL, so the put gets no reserve, even if an ephemeral lease has that id.
    this.#checkQuotas({ $case: 'put', put: { ...put, lease: 0n } });
    this.#grant(put.lease, ttl);
    this.#setEndTime(put.lease, ttl * 1000, false);
    return { $case: 'putWithTtl', put: this.#executeKeys({ $case: 'put', put }), lease: put.lease, ttl };
  }

  /** Alarms are strings `type member`, which sort in the right order. */
  #alarm({ action, memberID, alarm }: AlarmRequest): AlarmMember[] {
    const asked = [...this.#alarms].sort().map((one) => {
      const [type = '', member = ''] = one.split(' ');
      return { alarm: Number(type) as AlarmType, memberID: BigInt(member) };
    });
    if (action === AlarmAction.GET) return asked.filter((one) => alarm === 0 || one.alarm === alarm);
    if (action === AlarmAction.ACTIVATE) {
      if (alarm === AlarmType.NONE) return [];
      this.#alarms.add(`${alarm} ${memberID}`);
      return [{ memberID, alarm }];
    }
    const cleared = asked.filter(
      (one) => one.alarm === alarm && (memberID === 0n || one.memberID === memberID),
    );
    for (const one of cleared) this.#alarms.delete(`${one.alarm} ${one.memberID}`);
    return cleared;
  }

  get #reserveFacts(): ReserveFacts {
    return {
      clusterVersion: this.#version,
      leaseOf: (id) => {
        const lease = this.leases.get(id);
        return lease === undefined ? this.emptied.get(id) : { ...lease, ...this.wallClockEnds.get(id) };
      },
    };
  }

  #checkSpace(body: CommandBody): void {
    const isFull = [...this.#alarms].some((one) => one.startsWith(`${AlarmType.NOSPACE} `));
    if (isFull && !this.#isAcknowledged && this.reserveOf(body) === 0) throw new StoreError('no-space');
  }

  #checkQuotas(body: CommandBody): void {
    if (this.#quotas.refuses(this.#state, body, this.#reserveFacts)) throw new StoreError('quota-exceeded');
  }

  #header(): ResponseHeader {
    return { clusterId: 0n, memberId: 0n, revision: this.revision, raftTerm: 0 };
  }

  #grant(id: bigint, ttlSeconds: number): void {
    if (this.#exists(id)) throw new StoreError('lease-exists');
    this.emptied.delete(id);
    this.leases.set(id, { ttlSeconds, remainingMs: ttlSeconds * 1000 });
  }

  #setEndTime(id: bigint, remainingMs: number, isShared: boolean): void {
    if (this.#dateMs !== undefined)
      this.wallClockEnds.set(id, { endDateMs: this.#dateMs + remainingMs, isShared });
  }

  #exists(id: bigint): boolean {
    return this.leases.has(id) || this.#leftMs(id) > 0;
  }

  /** The time that an emptied lease has left at the wall-clock time of the command. */
  #leftMs(id: bigint): number {
    const emptied = this.emptied.get(id);
    return emptied === undefined || this.#dateMs === undefined ? 0 : emptied.endDateMs - this.#dateMs;
  }

  #empty(id: bigint): void {
    const [{ ttlSeconds = 0 } = {}, { endDateMs = 0 } = {}] = [
      this.leases.get(id),
      this.wallClockEnds.get(id),
    ];
    if (this.#version >= 5) this.emptied.set(id, { ttlSeconds, endDateMs });
    this.#revoke(id);
  }

  #checkpoint(id: bigint, remainingMs: number): void {
    const emptied = this.emptied.get(id);
    if (emptied !== undefined && this.#dateMs !== undefined) {
      emptied.endDateMs = this.#dateMs + Math.min(remainingMs, emptied.ttlSeconds * 1000);
    }
    const lease = this.leases.get(id);
    if (lease === undefined) return;
    lease.remainingMs = Math.min(remainingMs, lease.ttlSeconds * 1000);
    const end = this.wallClockEnds.get(id);
    if (end === undefined) return;
    this.#setEndTime(id, lease.remainingMs, end.isShared);
    if (this.leaseUsers.has(id)) return;
    if (this.keysOf(id).length === 0 && remainingMs <= (lease.ttlSeconds - 60) * 1000) this.#empty(id);
  }

  #revokeAny(id: bigint): void {
    const isRevocable = this.#dateMs === undefined || this.#leftMs(id) > 0;
    if (!(isRevocable && this.emptied.delete(id))) this.#revoke(id);
  }

  #revoke(id: bigint): void {
    this.wallClockEnds.delete(id);
    this.leaseUsers.delete(id);
    if (!this.leases.delete(id)) throw new StoreError('lease-not-found');
    const { records } = this.#state;
    const left = records.filter(({ lease }) => lease !== id);
    if (left.length < records.length) this.#state = withRecords(this.#state, left);
  }
}

/** Runs `work`, and returns the code of the StoreError if it throws one. */
export function outcomeOf<Reply>(work: () => Reply): Reply | StoreErrorCode {
  try {
    return work();
  } catch (error) {
    if (error instanceof StoreError) return error.code;
    throw error;
  }
}

function recordsAt(state: StoreState, revision: number): readonly KeyRecord[] {
  return stateAt(state, revision)?.records ?? [];
}

function checkKey(key: Uint8Array): void {
  if (key.length === 0) throw new StoreError('key-not-provided');
}

function checkPut(request: PutRequest): void {
  checkKey(request.key);
  if (request.ignoreValue && request.value.length > 0) throw new StoreError('value-provided');
  if (request.ignoreLease && request.lease !== 0n) throw new StoreError('lease-provided');
}

function checkNewLease(
  { key, ttl, lease }: { key: Uint8Array; ttl: number; lease: bigint },
  isWanted: boolean,
): void {
  checkKey(key);
  if (ttl > 9e9) throw new StoreError('lease-ttl-too-large');
  if (isWanted && (ttl <= 0 || lease === 0n)) throw new StoreError('lease-not-found');
}

function checkRange(request: RangeRequest): void {
  checkKey(request.key);
  const { sortOrder, sortTarget }: { sortOrder: number; sortTarget: number } = request;
  if (sortOrder < 0 || sortOrder > 2 || sortTarget < 0 || sortTarget > 4) {
    throw new StoreError('invalid-sort-option');
  }
}

function checkTransaction(request: TxnRequest): void {
  request.compare.forEach((compare) => checkKey(compare.key));
  for (const { request: op } of [...request.success, ...request.failure]) {
    if (op === undefined) throw new StoreError('key-not-found');
    if (op.$case === 'requestRange') checkRange(op.requestRange);
    if (op.$case === 'requestPut') checkPut(op.requestPut);
    if (op.$case === 'requestDeleteRange') checkKey(op.requestDeleteRange.key);
    if (op.$case === 'requestIncrement') checkNewLease(op.requestIncrement, op.requestIncrement.ttl > 0);
    if (op.$case === 'requestPutWithTtl') {
      const { key, value, ignoreValue = false } = op.requestPutWithTtl;
      checkPut(PutRequest.create({ key, value, ignoreValue }));
      checkNewLease(op.requestPutWithTtl, true);
    }
    if (op.$case === 'requestTxn') checkTransaction(op.requestTxn);
  }
}
