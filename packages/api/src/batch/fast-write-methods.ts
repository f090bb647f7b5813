import {
  type Author,
  type DescribeFastWritesResponse,
  type DurableWrite,
  type FastWrite,
  fastWritesService,
  type RecordRequest,
  type RecordResponse,
} from '@quorate/protocol';
import { toMemberId } from '@quorate/raft';
import { fastQuorum } from '@quorate/replica';
import { mapInOrder } from '../calls/map-in-order.ts';
import { stampOf } from '../calls/session-metadata.ts';
import type { StreamContext } from '../calls/stream-context.ts';
import { ApiError } from '../errors/api-error.ts';
import { deleteRange, put } from '../kv/kv-methods.ts';
import type { Member } from '../member.ts';
import { bidiStream, unary, type Method } from '../method.ts';
import { readsData, user } from '../rules.ts';
import { type BatchParts, checkCount } from './batch-parts.ts';

/** The maximum number of messages per stream whose writes are being made durable at the same time. */
const messagesMax = 64;

const { methods } = fastWritesService;

/** Quorate's own FastWrites service, for writes that are durable after one round trip. */
export const fastWriteMethods: readonly Method<BatchParts>[] = [
  unary({
    rpc: methods.describe,
    ...readsData,
    routes: [],
    handle: async ({ member }) => describe(member),
  }),
  bidiStream({
    rpc: methods.record,
    ...readsData,
    access: { ...user, endsWithToken: true },
    pool: 'streams',
    routes: [],
    handle: (parts, requests, context) =>
      mapInOrder(requests, messagesMax, (request) => record(parts, request, context)),
  }),
];

function describe(member: Member): DescribeFastWritesResponse {
  const { voters, outgoingVoters } = member.status().configuration;
  const attributes = member.store.memberAttributes();
  const described = voters.map((id) => ({ id, clientUrls: [...(attributes.get(id)?.clientUrls ?? [])] }));
  const isReachable = described.every(({ clientUrls }) => clientUrls.length > 0);
  const isOffered = member.fastWrites.isOffered && outgoingVoters.length === 0 && isReachable;
  return isOffered
    ? { isOffered, voters: described, acknowledgements: fastQuorum(voters.length) }
    : { isOffered, voters: [], acknowledgements: 0 };
}

/**
 * Records a message's writes on this member. Each member audits the writes that it has recorded. Only the leader counts
 * them in the metrics, so that the sum over all members has each write once. The client sends unrecorded writes to the
 * leader as operations, and they are counted then.
 */
async function record(
  { member, pipeline, slowRequests }: BatchParts,
  request: RecordRequest,
  context: StreamContext,
): Promise<RecordResponse> {
  if (!member.fastWrites.isOffered) {
    const message =
      'quorate: this cluster takes no one-round-trip writes; its members need --replication nilext';
    throw new ApiError('failed-precondition', message, 'none');
  }
  checkCount(request.writes, 'writes');
  const startedMs = member.clock.monotonicMs();
  const stages = slowRequests?.begin(startedMs, context.connection);
  stages?.enter('flush');
  const writes = request.writes.flatMap((write) => toDurableWrite(request, write, context.author) ?? []);
  const { term, leads, acknowledged, mayHaveOthers } = await member.fastWrites.record(
    request.voters.map(toMemberId),
    writes,
  );
  // Every member times the message, because the client waits for every member's disk.
  const { connection, author } = context;
  slowRequests?.end(
    methods.record.path,
    'ok',
    { startedMs, stages, connection, author },
    member.clock.monotonicMs(),
  );
  if (leads || pipeline.isAudited) {
    const recorded = new Set(acknowledged);
    for (const { sequence, operation } of request.writes) {
      if (operation === undefined || !recorded.has(sequence)) continue;
      const method = operation.$case === 'put' ? put : deleteRange;
      const write = operation.$case === 'put' ? operation.put : operation.deleteRange;
      const requestBytes = write.key.length + ('value' in write ? write.value.length : 0);
      if (leads)
        pipeline.count(method, null, { startedMs, stages: undefined, connection, author, requestBytes }, 1);
      pipeline.audit(method, context, write, 'ok');
    }
  }
  return { term, leads, acknowledged: [...acknowledged], member: member.status().memberId, mayHaveOthers };
}

/** Returns null for a malformed write. The leader tells the client the reason. */
function toDurableWrite(
  request: RecordRequest,
  write: FastWrite,
  author: Author | undefined,
): DurableWrite | null {
  const { operation, timestamp } = write;
  try {
    return operation === undefined
      ? null
      : { write: { session: stampOf(request, write), operation, author }, timestamp };
  } catch (error) {
    if (error instanceof ApiError) return null;
    throw error;
  }
}
