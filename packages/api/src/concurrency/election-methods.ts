import {
  type CampaignRequest,
  type CampaignResponse,
  electionService,
  Event_EventType as EventType,
  type LeaderKey,
  type LeaderResponse,
} from '@quorate/protocol';
import { serverStream, unary, type Method } from '../method.ts';
import { changesData, readsData } from '../rules.ts';
import { concurrencyFailure } from '../errors/error-table.ts';
import { headerAt, type Member } from '../member.ts';
import type { StreamContext } from '../calls/stream-context.ts';
import { waitForOwnership, leaseOrNew } from './wait-for-ownership.ts';
import { keyChanges } from './key-changes.ts';
import { type TakenTicket, OwnershipQueue, type Ticket } from './ownership-queue.ts';
import { type WaitingCall, type WaitingParts } from './waiting-call.ts';

const { methods } = electionService;

/** etcd's Election service. A call that waits when the member stops fails with `stopped`, and its key stays in the queue. */
export const electionMethods: readonly Method<WaitingParts>[] = [
  unary({
    rpc: methods.campaign,
    ...changesData,
    pool: 'waiting',
    slowness: 'expected',
    routes: ['/v3/election/campaign'],
    handle: async ({ member, waitingCalls }, request, context) =>
      campaign(member, request, waitingCalls.begin(context)),
  }),
  unary({
    rpc: methods.proclaim,
    ...changesData,
    routes: ['/v3/election/proclaim'],
    handle: async ({ member }, { leader, value }, context) => {
      const { name, ticket, lease } = ticketOf(leader);
      const answer = await queueOf(member, name).setValue(ticket, lease, value, context);
      if (!answer.succeeded) throw concurrencyFailure('not-elected');
      return { header: answer.header };
    },
  }),
  unary({
    rpc: methods.leader,
    ...readsData,
    routes: ['/v3/election/leader'],
    handle: async ({ member }, { name }, context) => {
      const { header, kv } = await queueOf(member, name).owner(context);
      if (kv === undefined) throw concurrencyFailure('nobody-elected');
      return { header, kv };
    },
  }),
  serverStream({
    rpc: methods.observe,
    ...readsData,
    pool: 'streams',
    routes: ['/v3/election/observe'],
    handle: ({ member }, { name }, context) => observe(member, queueOf(member, name), context),
  }),
  unary({
    rpc: methods.resign,
    ...changesData,
    routes: ['/v3/election/resign'],
    handle: async ({ member }, { leader }, context) => {
      const { name, ticket } = ticketOf(leader);
      return { header: (await queueOf(member, name).leave(ticket, context)).header };
    },
  }),
];

function queueOf(member: Member, name: Uint8Array): OwnershipQueue {
  return new OwnershipQueue(member, name, 'not-elected');
}

async function campaign(
  member: Member,
  { name, lease, value }: CampaignRequest,
  waiting: WaitingCall,
): Promise<CampaignResponse> {
  try {
    const queue = queueOf(member, name);
    const owner = await leaseOrNew(member, lease, waiting);
    const ticket = await queue.enter(owner, value, waiting.uninterruptibleCall());
    await bringValue(queue, ticket, owner, value, waiting);
    const header = await waitForOwnership(queue, ticket, waiting);
    return { header, leader: { name, key: ticket.key, rev: ticket.revision, lease: owner } };
  } finally {
    waiting.close();
  }
}

/** Updates the value if a candidate retries its campaign with a different value. */
async function bringValue(
  queue: OwnershipQueue,
  ticket: TakenTicket,
  lease: bigint,
  value: Uint8Array,
  waiting: WaitingCall,
): Promise<void> {
  if (ticket.earlier !== null && Buffer.compare(ticket.earlier.value, value) !== 0) {
    const { succeeded } = await queue.setValue(ticket, lease, value, waiting.uninterruptibleCall());
    if (!succeeded) throw concurrencyFailure('not-elected');
  }
}

/** Yields each leader and each value that it proclaims, in order. */
async function* observe(
  member: Member,
  queue: OwnershipQueue,
  context: StreamContext,
): AsyncGenerator<LeaderResponse> {
  // Compare the create revision too: a new leader's value may be older than the last value of the previous leader.
  let told = { createRevision: 0, modRevision: 0 };
  while (!context.signal.aborted) {
    const { header, kv } = await queue.owner(context.call());
    if (
      kv !== undefined &&
      (kv.createRevision !== told.createRevision || kv.modRevision > told.modRevision)
    ) {
      told = kv;
      yield { header, kv };
    }
    const watched = kv === undefined ? queue.range : { key: kv.key, rangeEnd: new Uint8Array(0) };
    const changes = keyChanges(member, [watched], header?.revision ?? 0, context);
    proclamations: for await (const events of changes) {
      for (const event of events) {
        // Look up the leader again when its key is gone, and after any change if there was no leader.
        if (kv === undefined || event.type === EventType.DELETE || event.kv === undefined)
          break proclamations;
        told = event.kv;
        yield { header: headerAt(member, event.kv.modRevision), kv: event.kv };
      }
    }
  }
}

function ticketOf(leader: LeaderKey | undefined): {
  readonly name: Uint8Array;
  readonly ticket: Ticket;
  readonly lease: bigint;
} {
  if (leader === undefined) throw concurrencyFailure('leader-not-provided');
  return { name: leader.name, ticket: { key: leader.key, revision: leader.rev }, lease: leader.lease };
}
