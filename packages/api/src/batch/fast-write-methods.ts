import {
  type Author,
  type DescribeFastWritesResponse,
  type DurableWrite,
  fastWritesService,
  type FastWrite,
  kvService,
  type RecordRequest,
  type RecordResponse,
} from '@quorate/protocol';
import { toMemberId } from '@quorate/raft';
import { fastQuorum } from '@quorate/replica';
import type { Auditor } from '../audit/audit-event.ts';
import { ApiError } from '../errors/api-error.ts';
import { bidiStream, type HandledMethod, unary } from '../method.ts';
import { toApiError } from '../errors/error-table.ts';
import type { Member } from '../member.ts';
import { pipeline } from '../calls/map-in-order.ts';
import { checkStamp } from '../calls/session-metadata.ts';
import type { StreamContext } from '../calls/stream-context.ts';

/** The most messages of one stream whose writes are being made durable. */
const messagesMax = 64;
const writesMax = 4096;

/**
 * Quorate's own FastWrites service, for writes that are durable after one round trip. Each member writes down in its audit
 * log what it has recorded.
 */
export function fastWriteMethods(member: Member, audit: Auditor | undefined): readonly HandledMethod[] {
  const { methods } = fastWritesService;
  return [
    unary(methods.describe, async () => describe(member)),
    bidiStream(methods.record, (requests, context) =>
      pipeline(requests, messagesMax, async (request) => {
        const response = await record(member, request, context.author);
        if (audit !== undefined) writeDown(audit, request, response, context);
        return response;
      }),
    ),
  ];
}

/** Adds the writes that this member has recorded to the audit log. */
function writeDown(
  audit: Auditor,
  { writes }: RecordRequest,
  { acknowledged }: RecordResponse,
  { author, connection }: StreamContext,
): void {
  const recorded = new Set(acknowledged);
  for (const { sequence, operation } of writes) {
    if (operation === undefined || !recorded.has(sequence)) continue;
    const [method, request] =
      operation.$case === 'put'
        ? [kvService.methods.put, operation.put]
        : [kvService.methods.deleteRange, operation.deleteRange];
    const { remoteAddress: address } = connection;
    audit.record({ user: author?.user ?? null, address, method: method.path, request, status: 'ok' });
  }
}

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

async function record(
  member: Member,
  request: RecordRequest,
  author: Author | undefined,
): Promise<RecordResponse> {
  if (!member.fastWrites.isOffered) {
    const message =
      'quorate: this cluster takes no one-round-trip writes; its members need --replication nilext';
    throw new ApiError('failed-precondition', message, 'none');
  }
  if (request.writes.length > writesMax) {
    const message = `a message has ${request.writes.length} writes, and at most ${writesMax} are allowed`;
    throw new ApiError('invalid-argument', message, 'none');
  }
  const writes = request.writes.flatMap((write) => toDurableWrite(request, write, author) ?? []);
  const { term, leads, acknowledged, mayHaveOthers } = await member.fastWrites.record(
    request.voters.map(toMemberId),
    writes,
  );
  return { term, leads, acknowledged: [...acknowledged], member: member.status().memberId, mayHaveOthers };
}

/** Returns null for a write that makes no sense. The leader tells the client why. */
function toDurableWrite(
  { session, firstIncomplete }: RecordRequest,
  { sequence, nonce, timestamp, operation }: FastWrite,
  author: Author | undefined,
): DurableWrite | null {
  if (operation === undefined) return null;
  const stamp = { session, sequence, firstIncomplete: Math.min(firstIncomplete, sequence), nonce };
  try {
    checkStamp(stamp);
  } catch (error) {
    if (toApiError(error) === null) throw error;
    return null;
  }
  return { write: { session: stamp, operation, author }, timestamp };
}
