import assert from 'node:assert/strict';
import {
  highestLevel,
  operationsOf,
  RangeResponse,
  type RequestOp,
  type ResponseOp,
  toReserveLevel,
  type TxnRequest,
  type TxnResponse,
} from '@quorate/protocol';
import type { CommandAnswer } from './command-answer.ts';
import { executeIncrement, type Sum, sumOf } from './increment.ts';
import { isSingleKey, toKey } from '../key-range.ts';
import { levelOfOperations } from '../quotas/coordination.ts';
import { checkQuotas, type NewSizes } from '../quotas/quota-rules.ts';
import { holds } from '../reads/comparison.ts';
import { executeRange } from '../reads/range.ts';
import type { Reader } from '../reads/reader.ts';
import { responseHeader } from '../response-header.ts';
import { readAtOnce, type SlicedRead } from '../sliced-read.ts';
import { StoreError } from '../store-error.ts';
import type { VersionedMap } from '../mvcc/versioned-map.ts';
import { putOf } from '../commands/extension-operations.ts';
import { checkPut, checkPutTo, executeDeleteRange, executePut } from './write.ts';

/**
 * Executes a valid transaction atomically. It evaluates all comparisons and checks all operations before it executes
 * the first one, so a transaction that throws a StoreError has changed nothing.
 */
export function* executeTransaction(
  map: VersionedMap,
  request: TxnRequest,
  answer: CommandAnswer,
  clusterVersion: number,
): SlicedRead<TxnResponse> {
  const plan = readAtOnce(decide(answer.reader, request));
  const checked: Checked = { sums: [], newLeases: [], latest: null };
  try {
    check(map, plan, checked);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    throw new StoreError(
      error.code,
      operationsOf(request).findIndex((each) => each === checked.latest),
    );
  }
  if (map.quotas.size > 0) checkQuotasOfPlan(map, request, plan, checked.sums, clusterVersion);
  const response = yield* execute(map, plan, checked.sums, answer);
  count(map, plan);
  return { ...response, header: responseHeader(map.revision) };
}

/** Executes a read-only transaction. Throws a StoreError. */
export function* readTransaction(reader: Reader, request: TxnRequest): SlicedRead<TxnResponse> {
  const plan = yield* decide(reader, request);
  count(reader.map, plan);
  const response = yield* read(reader, plan);
  return { ...response, header: responseHeader(reader.revision) };
}

/** As in etcd, a transaction with a single operation counts as that operation. */
function count(map: VersionedMap, plan: Plan): void {
  if (plan.steps.length > 1) map.operations.transactions += 1;
}

/** One operation that will be executed. */
type Step =
  | Exclude<NonNullable<TxnRequest['success'][number]['request']>, { $case: 'requestTxn' }>
  | { readonly $case: 'plan'; readonly plan: Plan };

/** A transaction after its comparisons, and those of nested transactions, were evaluated. */
type Plan = { readonly succeeded: boolean; readonly steps: readonly Step[] };

/** All comparisons see the state before the transaction, even in nested transactions that follow a put. */
function* decide(reader: Reader, request: TxnRequest): SlicedRead<Plan> {
  let succeeded = request.turn?.yields !== true;
  for (const compare of request.compare) {
    if (!succeeded) break;
    yield* reader.pause();
    succeeded = yield* holds(reader, compare);
  }
  const steps: Step[] = [];
  for (const { request: operation } of succeeded ? request.success : request.failure) {
    if (operation === undefined) throw new StoreError('key-not-found');
    steps.push(
      operation.$case === 'requestTxn'
        ? { $case: 'plan', plan: yield* decide(reader, operation.requestTxn) }
        : operation,
    );
  }
  return { succeeded, steps };
}

/** The sums of the increments, in their order, the leases that will be granted, and the step that was checked last. */
type Checked = { readonly sums: Sum[]; readonly newLeases: bigint[]; latest: Step | null };

/** Sums can be computed up front: a transaction changes a key only once, so no earlier operation affects them. */
function check(map: VersionedMap, plan: Plan, checked: Checked): void {
  for (const step of plan.steps) {
    checked.latest = step;
    switch (step.$case) {
      case 'requestRange':
        map.resolveRevision(step.requestRange.revision);
        break;
      case 'requestPut':
        checkPut(map, step.requestPut);
        break;
      case 'requestPutWithTtl':
        checkNewLease(map, step.requestPutWithTtl.lease, checked);
        checkPutTo(map, putOf(step.requestPutWithTtl));
        break;
      case 'requestIncrement': {
        const sum = sumOf(map, step.requestIncrement);
        if (sum.grantsLease) checkNewLease(map, sum.lease, checked);
        checked.sums.push(sum);
        break;
      }
      case 'requestDeleteRange':
        break;
      case 'plan':
        check(map, step.plan, checked);
        break;
    }
  }
}

/**
 * Judges the executed operations together. The deletion of a range makes no room for the same transaction, because it
 * would have to be measured without pauses. Coordination may use the reserve without a mark.
 */
function checkQuotasOfPlan(
  map: VersionedMap,
  request: TxnRequest,
  plan: Plan,
  sums: readonly Sum[],
  clusterVersion: number,
): void {
  const sizes: NewSizes = new Map();
  const executed: RequestOp['request'][] = [];
  let increments = 0;
  const add = (step: Step): void => {
    if (step.$case !== 'plan') executed.push(step);
    if (step.$case === 'plan') step.plan.steps.forEach(add);
    else if (step.$case === 'requestDeleteRange') {
      if (isSingleKey(step.requestDeleteRange.rangeEnd)) sizes.set(toKey(step.requestDeleteRange.key), null);
    } else if (step.$case === 'requestIncrement') {
      sizes.set(toKey(step.requestIncrement.key), String((sums[increments++] as Sum).value).length);
    } else if (step.$case !== 'requestRange') {
      const put = step.$case === 'requestPut' ? step.requestPut : step.requestPutWithTtl;
      if (put.ignoreValue !== true) sizes.set(toKey(put.key), put.value.length);
    }
  };
  plan.steps.forEach(add);
  const coordination = levelOfOperations({ leases: map.leases, clusterVersion }, request, executed);
  checkQuotas(map, sizes, highestLevel(coordination, toReserveLevel(request.reserveLevel)));
}

function checkNewLease(map: VersionedMap, id: bigint, { newLeases }: Checked): void {
  if (map.leases.exists(id) || newLeases.includes(id)) throw new StoreError('lease-exists');
  newLeases.push(id);
}

/** Executes the operations. Each one sees the changes of the earlier ones. */
function* execute(
  map: VersionedMap,
  plan: Plan,
  sums: Sum[],
  answer: CommandAnswer,
): SlicedRead<TxnResponse> {
  /** The answer to all puts that return no previous version. They have the same revision. */
  let plainPut: ResponseOp | null = null;
  const responses: ResponseOp[] = [];
  for (const step of plan.steps) {
    switch (step.$case) {
      case 'requestRange': {
        const responseRange = answer.part(RangeResponse.create(), (reader) =>
          readAtOnce(executeRange(reader, step.requestRange)),
        );
        responses.push(respond({ $case: 'responseRange', responseRange }));
        break;
      }
      case 'requestPut': {
        const responsePut = executePut(map, step.requestPut, answer);
        if (responsePut.prevKv !== undefined) responses.push(respond({ $case: 'responsePut', responsePut }));
        else responses.push((plainPut ??= respond({ $case: 'responsePut', responsePut })));
        break;
      }
      case 'requestPutWithTtl': {
        const { ttl, lease } = step.requestPutWithTtl;
        map.leases.grant(lease, ttl, 'key');
        const responsePut = executePut(map, putOf(step.requestPutWithTtl), answer);
        responses.push(respond({ $case: 'responsePut', responsePut }));
        break;
      }
      case 'requestIncrement': {
        const responseIncrement = executeIncrement(map, step.requestIncrement, sums.shift() as Sum);
        responses.push(respond({ $case: 'responseIncrement', responseIncrement }));
        break;
      }
      case 'requestDeleteRange': {
        const responseDeleteRange = yield* executeDeleteRange(map, step.requestDeleteRange, answer);
        responses.push(respond({ $case: 'responseDeleteRange', responseDeleteRange }));
        break;
      }
      case 'plan':
        responses.push(
          respond({ $case: 'responseTxn', responseTxn: yield* execute(map, step.plan, sums, answer) }),
        );
        break;
    }
  }
  return toResponse(plan, responses);
}

function* read(reader: Reader, plan: Plan): SlicedRead<TxnResponse> {
  const responses: ResponseOp[] = [];
  for (const step of plan.steps) {
    yield* reader.pause();
    if (step.$case === 'requestRange') {
      const responseRange = yield* executeRange(reader, step.requestRange);
      responses.push(respond({ $case: 'responseRange', responseRange }));
    } else {
      assert(step.$case === 'plan', 'a transaction that writes must go through the log');
      responses.push(respond({ $case: 'responseTxn', responseTxn: yield* read(reader, step.plan) }));
    }
  }
  return toResponse(plan, responses);
}

/** As in etcd, the header of a nested transaction's answer has no revision. */
function toResponse({ succeeded }: Plan, responses: ResponseOp[]): TxnResponse {
  return { header: responseHeader(0), succeeded, responses };
}

function respond(response: NonNullable<ResponseOp['response']>): ResponseOp {
  return { response };
}
