import {
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmType,
  Compare,
  Compare_CompareResult as Result,
  Compare_CompareTarget as Target,
  ownershipLeaseId,
  PutManyRequest,
  QuotaChange,
  type RequestOp,
  TxnRequest,
} from '@quorate/protocol';
import fc from 'fast-check';
import type { CommandBody } from '../commands/command.ts';
import { type HistoryCommand, leaseIds, sessionCommand } from './arbitraries.ts';
import { bytes, deleteRequest, putRequest } from './store-driver.ts';

/** The session of the batches of puts. */
const session = 23n;

/** Keys below nested prefixes. Two are named after a lease, as the keys of locks are. */
const key = fc.constantFrom('a', 'aa', 'ab', 'ac', 'a/7', 'a/8', 'a/9', 'b', 'b/1');
/** The sizes lie on both sides of the largest overwrite that may use the reserve. */
const value = fc.constantFrom('', '', '9', '99', 'xyz', 'x'.repeat(12), 'x'.repeat(64), 'x'.repeat(65));
const lease = fc.constantFrom(...leaseIds);
const put = fc
  .tuple(key, value, fc.oneof(fc.constant(0n), fc.constant(0n), lease))
  .map(([name, content, id]) => putRequest(name, content, { lease: id }));
const deletion = fc
  .tuple(key, fc.constantFrom('', '', '', 'ac', 'c'))
  .map((range) => deleteRequest(...range));

/** The limits of bytes are small enough to be reached, and most are large enough to have a reserve. */
const quotaChange: fc.Arbitrary<CommandBody> = fc
  .record({
    prefix: fc.constantFrom('a', 'a', 'a', 'a/', 'a/7', 'b', '\xff', '').map(bytes),
    maxBytes: fc.option(fc.oneof(fc.nat(40), fc.integer({ min: 62, max: 80 })), { nil: undefined }),
    maxKeys: fc.option(fc.nat(6), { nil: undefined, freq: 2 }),
    removes: fc.constantFrom(false, false, false, false, true),
    onlyCounts: fc.constantFrom(false, false, true),
  })
  .map((change) => ({ $case: 'quotaChange', quotaChange: QuotaChange.create(change) }));

function transaction(depth: number): fc.Arbitrary<TxnRequest> {
  const requests: fc.Arbitrary<RequestOp['request']>[] = [
    put.map((requestPut) => ({ $case: 'requestPut', requestPut })),
    value.map((content) => ({ $case: 'requestPut', requestPut: putRequest('a/7', content, { lease: 7n }) })),
    deletion.map((requestDeleteRange) => ({ $case: 'requestDeleteRange', requestDeleteRange })),
    fc
      .record({ key: key.map(bytes), by: fc.constantFrom(1, -90), ttl: fc.constantFrom(0, 60), lease })
      .map((requestIncrement) => ({ $case: 'requestIncrement', requestIncrement })),
    fc
      .record({
        key: key.map(bytes),
        value: value.map(bytes),
        ttl: fc.constant(60),
        lease,
        prevKv: fc.boolean(),
      })
      .map((requestPutWithTtl) => ({ $case: 'requestPutWithTtl', requestPutWithTtl })),
  ];
  if (depth > 0)
    requests.push(transaction(depth - 1).map((requestTxn) => ({ $case: 'requestTxn', requestTxn })));
  const operation = fc.oneof(...requests).map((request) => ({ request }));
  return fc
    .record({
      // A comparison with only a key holds if that key is missing.
      compare: fc.array(fc.record({ key: key.map(bytes) }), { maxLength: 1 }),
      success: fc.array(operation, { minLength: 1, maxLength: 3 }),
      failure: fc.array(operation, { maxLength: 1 }),
      reserveLevel: fc.constantFrom(undefined, undefined, 1, 2, 3),
    })
    .map((request) => TxnRequest.create(request));
}

/** A lock with a fixed name, and transactions that differ from one in their comparison. */
const fixedNameLock: fc.Arbitrary<TxnRequest> = fc
  .tuple(
    put,
    lease,
    fc.constantFrom(Target.CREATE, Target.VERSION, Target.MOD, Target.LEASE),
    fc.constantFrom(Result.EQUAL, Result.EQUAL, Result.LESS, Result.GREATER),
    fc.constantFrom(undefined, undefined, 1),
    fc.option(key.map(bytes), { freq: 2 }),
  )
  .map(([request, id, target, result, version, otherKey]) => {
    const isVersion = version !== undefined && target === Target.VERSION;
    const targetUnion = isVersion ? ({ $case: 'version', version } as const) : undefined;
    return TxnRequest.create({
      compare: [Compare.create({ key: otherKey ?? request.key, target, result, targetUnion })],
      success: [{ request: { $case: 'requestPut', requestPut: { ...request, lease: id } } }],
    });
  });

/** The sequence numbers rarely repeat, so that most batches can take the fast path. */
const putMany: fc.Arbitrary<CommandBody> = fc
  .array(fc.tuple(put, fc.integer({ min: 1, max: 1000 })), { minLength: 1, maxLength: 4 })
  .map((puts) => ({
    $case: 'putMany',
    putMany: PutManyRequest.create({
      session,
      firstIncomplete: 1,
      keys: puts.map(([each]) => each.key),
      values: puts.map(([each]) => each.value),
      sequences: puts.map(([, sequence]) => sequence).sort((one, other) => one - other),
      nonces: puts.map(() => 1),
    }),
  }));

const txn = fc
  .oneof(transaction(1), transaction(1), fixedNameLock)
  .map((request) => ({ $case: 'txn', txn: request }) as const);
const lonePut = put.map((request) => ({ $case: 'put', put: request }) as const);

const body: fc.Arbitrary<CommandBody> = fc.oneof(
  { weight: 4, arbitrary: quotaChange },
  { weight: 5, arbitrary: lonePut },
  { weight: 8, arbitrary: txn },
  { weight: 2, arbitrary: putMany },
  deletion.map((deleteRange): CommandBody => ({ $case: 'deleteRange', deleteRange })),
  fc.tuple(put, lease).map(([request, id]): CommandBody => {
    return { $case: 'putWithTtl', putWithTtl: { put: { ...request, lease: id }, ttl: 60 } };
  }),
  fc
    .record({
      ID: fc.constantFrom(7n, 7n, 8n, ownershipLeaseId(1n)),
      TTL: fc.constantFrom(300, 301),
      forKeys: fc.constantFrom(undefined, true),
    })
    .map((leaseGrant): CommandBody => ({ $case: 'leaseGrant', leaseGrant })),
  fc.oneof(
    lease.map((id): CommandBody => ({ $case: 'leaseRevoke', leaseRevoke: { id, expiredInTerm: 0 } })),
    lease.map((id): CommandBody => ({ $case: 'expireLeases', expireLeases: { term: 1, ids: [id] } })),
  ),
  fc.constantFrom(AlarmAction.ACTIVATE, AlarmAction.DEACTIVATE).map((action): CommandBody => {
    return { $case: 'alarm', alarm: { action, memberID: 1n, alarm: AlarmType.NOSPACE } };
  }),
  fc.tuple(fc.array(fc.oneof(lonePut, txn), { maxLength: 3 }), fc.boolean()).map(
    ([operations, isAcknowledged]): CommandBody => ({
      $case: 'writeBatch',
      writeBatch: {
        writes: operations.map((operation) => ({ operation, session: undefined, author: undefined })),
        isAcknowledged,
      },
    }),
  ),
);

/** Mostly valid writes that meet quotas and the alarm NOSPACE, and now and then any other command. */
export const quotaCommand: fc.Arbitrary<HistoryCommand> = fc.oneof(
  { weight: 5, arbitrary: fc.record({ body, session: fc.constant(undefined) }) },
  sessionCommand,
);

/** What a history of `quotaCommand` begins with. */
export const quotaPrelude: readonly HistoryCommand[] = [
  { body: { $case: 'openSession', openSession: { id: session, idleMs: 1e6 } }, session: undefined },
];
