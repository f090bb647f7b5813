import { toKeyRange } from '@quorate/kv';
import {
  Compare,
  Compare_CompareResult as Result,
  Compare_CompareTarget as Target,
  Event_EventType as EventType,
  type KeyValue,
  PutRequest,
  RangeRequest,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
  type RequestOp,
  reserveLevels,
  type ResponseHeader,
  TxnRequest,
  type TxnResponse,
} from '@quorate/protocol';
import type { Call } from '@quorate/replica';
import { concurrencyFailure, type ConcurrencyErrorCode } from '../errors/error-table.ts';
import { execute } from '../execute.ts';
import { normalizeReserveMark } from '../kv/reserve-mark.ts';
import { completeHeader, type Member } from '../member.ts';
import { keyChanges, type Watching } from './key-changes.ts';
import type { WaitingCall } from './waiting-call.ts';

/** A ticket in a queue: a key that exists until its owner deletes it or its lease ends. */
export type Ticket = {
  readonly key: Uint8Array;
  /** The revision that created the key. A later owner has a larger one, so it can serve as a fencing token. */
  readonly revision: number;
};

/** A ticket. `earlier` is the existing key if the lease already had this ticket. */
export type TakenTicket = Ticket & { readonly earlier: KeyValue | null };

const noBytes = new Uint8Array(0);

/**
 * A queue for the ownership of a name, such as a lock. Each candidate has a key `name/lease`, and the oldest key
 * belongs to the owner. A candidate waits only for its predecessor, so deleting a key wakes only one candidate. etcd's
 * client libraries use the same keys, so their candidates can wait in the same queue.
 */
export class OwnershipQueue {
  readonly #member: Member;
  readonly #prefix: Uint8Array;
  readonly #lostTicket: ConcurrencyErrorCode;

  /**
   * `lostTicket` is the error for a candidate whose key is gone, because its lease has ended or a client has deleted the
   * key.
   */
  constructor(member: Member, name: Uint8Array, lostTicket: ConcurrencyErrorCode) {
    this.#member = member;
    this.#prefix = Buffer.concat([name, Buffer.from('/')]);
    this.#lostTicket = lostTicket;
  }

  /** The range of the queue's keys. */
  get range(): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
    const rangeEnd = Uint8Array.from(this.#prefix);
    rangeEnd[rangeEnd.length - 1] = '/'.charCodeAt(0) + 1;
    return { key: this.#prefix, rangeEnd };
  }

  /** Takes a ticket at the end of the queue, or returns the lease's existing ticket. Rejects with `lease-not-found`. */
  async enter(lease: bigint, value: Uint8Array, call: Call): Promise<TakenTicket> {
    const key = Buffer.concat([this.#prefix, Buffer.from(lease.toString(16))]);
    const put = PutRequest.create({ key, value, lease });
    const answer = await this.#transact(
      {
        compare: [createdAt(key, 0)],
        success: [{ request: { $case: 'requestPut', requestPut: put } }],
        failure: [{ request: { $case: 'requestRange', requestRange: RangeRequest.create({ key }) } }],
      },
      call,
    );
    const [found] = answer.responses;
    const earlier =
      found?.response?.$case === 'responseRange' ? (found.response.responseRange.kvs[0] ?? null) : null;
    return { key, revision: earlier?.createRevision ?? answer.header?.revision ?? 0, earlier };
  }

  /**
   * Resolves when the ticket is first in the queue, with the header of the read that showed it. Rejects if `waiting`
   * has a failure, if the ticket is lost, or if the user may no longer read the queue and write the ticket's key.
   */
  async waitUntilFirst(ticket: Ticket, waiting: WaitingCall): Promise<ResponseHeader | undefined> {
    const { key, rangeEnd } = this.range;
    waiting.requirePermission(
      (rights) =>
        rights.mayRead(toKeyRange(key, rangeEnd)) && rights.mayWrite(toKeyRange(ticket.key, noBytes)),
    );
    for (;;) {
      if (waiting.failure !== null) throw waiting.failure;
      await this.#member.linearize(waiting.call());
      waiting.checkPermission();
      const { header, kvs } = this.#member.store.range(
        RangeRequest.create({
          ...this.range,
          maxCreateRevision: ticket.revision,
          sortTarget: SortTarget.CREATE,
          sortOrder: SortOrder.DESCEND,
          limit: 2,
        }),
        waiting.author,
      );
      const [own, before] = kvs;
      if (own?.createRevision !== ticket.revision) throw concurrencyFailure(this.#lostTicket);
      if (before === undefined) return completeHeader(this.#member, { header }).header;
      await this.#deletionOf([before.key, ticket.key], header?.revision ?? 0, waiting);
    }
  }

  /** Gives up the ticket. Does nothing if the key is gone or has been created again. */
  async leave(ticket: Ticket, call: Call): Promise<TxnResponse> {
    const requestDeleteRange = { key: ticket.key, rangeEnd: noBytes, prevKv: false };
    return this.#ifHeld(ticket, { request: { $case: 'requestDeleteRange', requestDeleteRange } }, call);
  }

  /** Replaces the value of a ticket. `succeeded` is false if the ticket was lost. */
  async setValue(ticket: Ticket, lease: bigint, value: Uint8Array, call: Call): Promise<TxnResponse> {
    const put = PutRequest.create({ key: ticket.key, value, lease });
    return this.#ifHeld(ticket, { request: { $case: 'requestPut', requestPut: put } }, call);
  }

  /** Returns the first key, and the header of the read that found it. */
  async owner(call: Call): Promise<{ header: ResponseHeader | undefined; kv: KeyValue | undefined }> {
    await this.#member.linearize(call);
    const response = this.#member.store.range(
      RangeRequest.create({
        ...this.range,
        sortTarget: SortTarget.CREATE,
        sortOrder: SortOrder.ASCEND,
        limit: 1,
      }),
      call.author,
    );
    const { header, kvs } = completeHeader(this.#member, response);
    return { header, kv: kvs[0] };
  }

  async #ifHeld(ticket: Ticket, operation: RequestOp, call: Call): Promise<TxnResponse> {
    return this.#transact(
      { compare: [createdAt(ticket.key, ticket.revision)], success: [operation], failure: [] },
      call,
    );
  }

  /** Locks and elections may use the whole reserve, so that they work in a full store. */
  async #transact(request: TxnRequest, call: Call): Promise<TxnResponse> {
    const txn = { ...request, reserveLevel: reserveLevels.whole };
    normalizeReserveMark(this.#member, txn);
    return completeHeader(this.#member, (await execute(this.#member, { $case: 'txn', txn }, call)).txn);
  }

  async #deletionOf(keys: readonly Uint8Array[], afterRevision: number, watching: Watching): Promise<void> {
    const ranges = keys.map((key) => ({ key, rangeEnd: noBytes }));
    for await (const events of keyChanges(this.#member, ranges, afterRevision, watching)) {
      if (events.some(({ type }) => type === EventType.DELETE)) return;
    }
  }
}

function createdAt(key: Uint8Array, createRevision: number): Compare {
  return Compare.create({
    key,
    target: Target.CREATE,
    result: Result.EQUAL,
    targetUnion: { $case: 'createRevision', createRevision },
  });
}
