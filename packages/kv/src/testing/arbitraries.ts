import {
  type Author,
  type Compare,
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type SessionStamp,
  type TxnRequest,
} from '@quorate/protocol';
import fc from 'fast-check';
import type { CommandBody } from '../commands/command.ts';
import { bytes } from './store-driver.ts';

/** Few keys, so that commands often collide. They cover the bytes and lengths that expose sorting bugs. */
export const key = fc
  .constantFrom('a', 'b', 'c', 'aa', 'ab', 'a\x00', '\x00', '\x00\x00', '\x7f', '\x80', '\xff', '\xff\xff')
  .map(bytes);
const maybeEmptyKey = fc.oneof(
  { weight: 40, arbitrary: key },
  { weight: 1, arbitrary: fc.constant(bytes('')) },
);
export const rangeEnd = fc.oneof(
  { weight: 3, arbitrary: fc.constant(bytes('')) },
  { weight: 1, arbitrary: fc.constant(bytes('\x00')) },
  { weight: 3, arbitrary: key },
);
const value = fc.constantFrom('', 'x', 'y', 'xy', '\x00', '\xff', '7', '-02', '9007199254740991').map(bytes);
/** The revisions of short histories, and some that are always too old or too new. */
const revision = fc.oneof(
  { weight: 4, arbitrary: fc.constant(0) },
  { weight: 6, arbitrary: fc.integer({ min: 1, max: 30 }) },
  { weight: 1, arbitrary: fc.constantFrom(-1, 1000) },
);
const bound = fc.oneof(
  { weight: 3, arbitrary: fc.constant(0) },
  { weight: 1, arbitrary: fc.integer({ min: 1, max: 30 }) },
);
/** Few ids, so that commands often concern the same ones. A client may also choose a negative one. */
export const leaseIds: readonly bigint[] = [7n, 8n, -9n];
const leaseId = fc.constantFrom(...leaseIds);
const ttl = fc.constantFrom(1, 60, 9_000_000_000, 9_000_000_001);
/** Entries have term 1 in these histories, so decisions of other terms must be ignored. */
const decisionTerm = fc.constantFrom(1, 1, 2);
const seldom = fc.integer({ min: 0, max: 9 }).map((chance) => chance === 0);

export const rangeRequest: fc.Arbitrary<RangeRequest> = fc.record({
  key: maybeEmptyKey,
  rangeEnd,
  limit: fc.oneof(fc.constant(0), fc.integer({ min: -1, max: 5 })),
  revision,
  sortOrder: fc.constantFrom(0, 1, 2),
  sortTarget: fc.constantFrom(0, 0, 1, 2, 3, 4),
  serializable: fc.boolean(),
  keysOnly: seldom,
  countOnly: seldom,
  minModRevision: bound,
  maxModRevision: bound,
  minCreateRevision: bound,
  maxCreateRevision: bound,
});

const putRequest: fc.Arbitrary<PutRequest> = fc.record({
  key: maybeEmptyKey,
  value,
  lease: fc.oneof({ weight: 5, arbitrary: fc.constant(0n) }, { weight: 2, arbitrary: leaseId }),
  prevKv: fc.boolean(),
  ignoreValue: seldom,
  ignoreLease: seldom,
});

const deleteRequest: fc.Arbitrary<DeleteRangeRequest> = fc.record({
  key: maybeEmptyKey,
  rangeEnd,
  prevKv: fc.boolean(),
});

const limit = fc.constantFrom(undefined, undefined, undefined, 0, 2);
const increment: fc.Arbitrary<RequestOp['request']> = fc
  .record({
    key: maybeEmptyKey,
    by: fc.constantFrom(1, 1, 2, 0, -1, Number.MAX_SAFE_INTEGER),
    min: limit,
    max: limit,
    ttl: fc.oneof(fc.constant(0), ttl),
    lease: leaseId,
  })
  .map((requestIncrement) => ({ $case: 'requestIncrement', requestIncrement }));

const putWithTtlOperation: fc.Arbitrary<RequestOp['request']> = fc
  .record({
    key: maybeEmptyKey,
    value,
    ttl,
    lease: leaseId,
    prevKv: fc.boolean(),
    ignoreValue: fc.constantFrom(undefined, undefined, true),
  })
  .map((requestPutWithTtl) => ({ $case: 'requestPutWithTtl', requestPutWithTtl }));

const comparison: fc.Arbitrary<Compare> = fc.record({
  result: fc.constantFrom(0, 1, 2, 3),
  target: fc.constantFrom(0, 1, 2, 3, 4),
  key: maybeEmptyKey,
  targetUnion: fc.oneof(
    fc.constant(undefined),
    bound.map((version) => ({ $case: 'version', version }) as const),
    bound.map((createRevision) => ({ $case: 'createRevision', createRevision }) as const),
    bound.map((modRevision) => ({ $case: 'modRevision', modRevision }) as const),
    value.map((data) => ({ $case: 'value', value: data }) as const),
    fc.constantFrom(0n, 7n, 8n).map((lease) => ({ $case: 'lease', lease }) as const),
  ),
  rangeEnd,
  count: fc.constantFrom(undefined, undefined, undefined, undefined, 0, 1, 2),
});

function transaction(depth: number, writes: boolean): fc.Arbitrary<TxnRequest> {
  const operation = requestOperation(depth, writes);
  const operations = fc.array(operation, { maxLength: 4 });
  return fc.record({
    compare: fc.array(comparison, { maxLength: 2 }),
    success: operations,
    failure: operations,
  });
}

function requestOperation(depth: number, writes: boolean): fc.Arbitrary<RequestOp> {
  const range = rangeRequest.map((request) => ({ $case: 'requestRange', requestRange: request }) as const);
  const put = putRequest.map((request) => ({ $case: 'requestPut', requestPut: request }) as const);
  const remove = deleteRequest.map(
    (request) => ({ $case: 'requestDeleteRange', requestDeleteRange: request }) as const,
  );
  const choices: fc.WeightedArbitrary<RequestOp['request']>[] = [{ weight: 6, arbitrary: range }];
  if (writes) {
    choices.push({ weight: 12, arbitrary: put }, { weight: 6, arbitrary: remove });
    choices.push({ weight: 5, arbitrary: increment }, { weight: 2, arbitrary: putWithTtlOperation });
    choices.push({ weight: 1, arbitrary: fc.constant(undefined) });
  }
  if (depth > 0) {
    const nested = transaction(depth - 1, writes);
    choices.push({
      weight: 6,
      arbitrary: nested.map((request) => ({ $case: 'requestTxn', requestTxn: request }) as const),
    });
  }
  return fc.oneof(...choices).map((request) => ({ request }));
}

export const readOnlyTransaction: fc.Arbitrary<TxnRequest> = transaction(2, false);

export const transactionRequest: fc.Arbitrary<TxnRequest> = transaction(2, true);

/** Any command, valid or not. */
export const commandBody: fc.Arbitrary<CommandBody> = fc.oneof(
  { weight: 6, arbitrary: putRequest.map((put) => ({ $case: 'put', put }) as const) },
  {
    weight: 3,
    arbitrary: deleteRequest.map((deleteRange) => ({ $case: 'deleteRange', deleteRange }) as const),
  },
  {
    weight: 3,
    arbitrary: increment.map(
      (request): CommandBody => ({ $case: 'txn', txn: { compare: [], success: [{ request }], failure: [] } }),
    ),
  },
  { weight: 6, arbitrary: transactionRequest.map((txn) => ({ $case: 'txn', txn }) as const) },
  {
    weight: 1,
    arbitrary: revision.map(
      (at) => ({ $case: 'compaction', compaction: { revision: at, physical: false } }) as const,
    ),
  },
  {
    weight: 1,
    arbitrary: fc
      .record({
        memberId: fc.bigInt({ min: 1n, max: 3n }),
        name: fc.string(),
        clientUrls: fc.array(fc.string()),
      })
      .map((publishMember) => ({ $case: 'publishMember', publishMember }) as const),
  },
  {
    weight: 3,
    arbitrary: fc
      .record({ ID: leaseId, TTL: ttl, forKeys: fc.constantFrom(undefined, true) })
      .map((leaseGrant) => ({ $case: 'leaseGrant', leaseGrant }) as const),
  },
  {
    weight: 2,
    arbitrary: fc
      .record({ id: leaseId, expiredInTerm: fc.oneof(fc.constant(0), decisionTerm) })
      .map((leaseRevoke) => ({ $case: 'leaseRevoke', leaseRevoke }) as const),
  },
  {
    weight: 1,
    arbitrary: fc
      .record({ term: decisionTerm, ids: fc.array(leaseId) })
      .map((expireLeases) => ({ $case: 'expireLeases', expireLeases }) as const),
  },
  {
    weight: 1,
    arbitrary: fc
      .record({
        term: decisionTerm,
        leases: fc.array(fc.record({ id: leaseId, remainingMs: fc.constantFrom(0, 500, 1e13) })),
      })
      .map((leaseCheckpoint) => ({ $case: 'leaseCheckpoint', leaseCheckpoint }) as const),
  },
  {
    weight: 2,
    arbitrary: fc
      .record({ put: fc.tuple(putRequest, leaseId).map(([put, lease]) => ({ ...put, lease })), ttl })
      .map((putWithTtl) => ({ $case: 'putWithTtl', putWithTtl }) as const),
  },
  // An alarm is cleared more often than raised, because most commands are refused without space.
  {
    weight: 1,
    arbitrary: fc
      .record({
        action: fc.constantFrom(0, 1, 2, 2, 2),
        memberID: fc.constantFrom(0n, 0n, 1n, 2n),
        alarm: fc.constantFrom(0, 1, 2),
      })
      .map((alarm) => ({ $case: 'alarm', alarm }) as const),
  },
);

/** Few ids and numbers, so that writes are often repeated, and sometimes belong to a session that does not exist. */
const sessionId = fc.constantFrom(21n, 22n);
const clientCommand = commandBody.filter(
  ({ $case }) => $case !== 'publishMember' && $case !== 'leaseCheckpoint' && $case !== 'expireLeases',
);
const sequenceNumber = fc.integer({ min: 1, max: 6 });
const sessionStamp = fc.record({
  session: sessionId,
  sequence: sequenceNumber,
  firstIncomplete: fc.constantFrom(1, 1, 1, 2, 4),
  nonce: fc.constantFrom(5, 5, 5, 6),
  predecessors: fc.oneof(
    { weight: 3, arbitrary: fc.constant(undefined) },
    {
      weight: 1,
      arbitrary: fc.record({ sequences: fc.array(sequenceNumber, { minLength: 1, maxLength: 2 }) }),
    },
  ),
});

const writeBatch = fc
  .array(
    fc.record({
      author: fc.constant(undefined),
      session: fc.option(sessionStamp, { nil: undefined }),
      operation: fc.oneof(
        putRequest.map((put) => ({ $case: 'put', put }) as const),
        deleteRequest.map((deleteRange) => ({ $case: 'deleteRange', deleteRange }) as const),
        transactionRequest.map((txn) => ({ $case: 'txn', txn }) as const),
        fc.constant(undefined),
      ),
    }),
    { maxLength: 4 },
  )
  .chain((writes) => fc.record({ writes: fc.constant(writes), isAcknowledged: fc.boolean() }))
  .map((batch) => ({ $case: 'writeBatch', writeBatch: batch }) as const);

const putMany = fc
  .tuple(sessionStamp, fc.array(fc.tuple(maybeEmptyKey, value, sessionStamp), { maxLength: 4 }))
  .map(([{ session, firstIncomplete }, puts]): CommandBody => {
    const lists = {
      keys: puts.map(([each]) => each),
      values: puts.map(([, each]) => each),
      sequences: puts.map(([, , { sequence }]) => sequence),
      nonces: puts.map(([, , { nonce }]) => nonce),
    };
    const sequences = puts.map(([, , stamp]) => stamp.predecessors?.sequences[0] ?? 0);
    const predecessors = sequences.some((each) => each > 0) ? { sequences } : undefined;
    return { $case: 'putMany', putMany: { session, firstIncomplete, ...lists, predecessors } };
  });

const sessionChange: fc.Arbitrary<CommandBody> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc
      .record({ id: sessionId, idleMs: fc.constantFrom(10, 100) })
      .map((openSession) => ({ $case: 'openSession', openSession }) as const),
  },
  {
    weight: 1,
    arbitrary: sessionId.map((id) => ({ $case: 'closeSession', closeSession: { id } }) as const),
  },
  {
    weight: 3,
    arbitrary: fc
      .record({ term: decisionTerm, toMs: fc.integer({ min: 0, max: 300 }) })
      .map((advanceSessionClock) => ({ $case: 'advanceSessionClock', advanceSessionClock }) as const),
  },
  {
    weight: 1,
    arbitrary: fc
      .array(fc.record({ revision: fc.nat(20), dateMs: fc.integer({ min: 0, max: 2 ** 45 }) }), {
        maxLength: 3,
      })
      .map((marks) => ({ $case: 'markTimes', markTimes: { marks } }) as const),
  },
);

/** A command, its sequence number in a client session, and its user, if it has them. */
export type HistoryCommand = {
  readonly body: CommandBody;
  readonly session: SessionStamp | undefined;
  readonly author?: Author | undefined;
  readonly dateMs?: number | undefined;
};

const dateMs = fc.constantFrom(undefined, 0, 0, 800, 1_767_225_600_000);

/** Any command, valid or not, often of a client with a session. */
export const sessionCommand: fc.Arbitrary<HistoryCommand> = fc.oneof(
  { weight: 6, arbitrary: fc.record({ body: commandBody, dateMs, session: fc.constant(undefined) }) },
  { weight: 6, arbitrary: fc.record({ body: clientCommand, dateMs, session: sessionStamp }) },
  { weight: 2, arbitrary: fc.record({ body: writeBatch, dateMs, session: fc.constant(undefined) }) },
  { weight: 1, arbitrary: fc.record({ body: putMany, session: fc.constant(undefined) }) },
  { weight: 3, arbitrary: fc.record({ body: sessionChange, session: fc.constant(undefined) }) },
);
