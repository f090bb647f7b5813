import * as wire from '@quorate/protocol/peer';
import { toMemberId } from '@quorate/raft';
import {
  type HistoryClaim,
  type MembershipChange,
  type PeerAnswer,
  type PeerRequest,
  type PeerResponse,
  refuse,
  type StampedRequest,
} from '@quorate/replica';
import { changeOf, ReceivedClaims } from './claim-codec.ts';
import { decodePayload, MalformedFrame } from './frame.ts';
import { checkedUrls, configurationFromWire, configurationToWire } from './message-codec.ts';

/** A received call. `request` is null if this release does not know its type. */
export type ReceivedCall = { readonly id: number; readonly request: StampedRequest | null };

export function encodeCall(id: number, request: StampedRequest, known?: HistoryClaim): Uint8Array {
  const history = changeOf(request.history, known);
  return wire.Call.encode({ id, request: requestToWire(request), history }).finish();
}

/** The byte arrays in the result are views of `payload`. Throws `MalformedFrame`. */
export function decodeCall(payload: Uint8Array, claims: ReceivedClaims = new ReceivedClaims()): ReceivedCall {
  return decodePayload('call', payload, (bytes) => {
    const { id, request: encoded, history: change } = wire.Call.decode(bytes);
    const history = claims.complete(change);
    const request = requestFromWire(encoded);
    return { id, request: request && history ? { ...request, history } : request };
  });
}

export function encodeAnswer(id: number, answer: PeerAnswer): Uint8Array {
  const response = answer.ok
    ? responseToWire(answer.response)
    : ({ $case: 'refusal', refusal: answer.refusal } as const);
  return wire.Answer.encode({ id, response }).finish();
}

/** The byte arrays in the result are views of `payload`. Throws `MalformedFrame`. */
export function decodeAnswer(payload: Uint8Array): { readonly id: number; readonly answer: PeerAnswer } {
  return decodePayload('answer', payload, (bytes) => {
    const { id, response } = wire.Answer.decode(bytes);
    return { id, answer: answerFromWire(response) };
  });
}

function requestToWire(request: PeerRequest): wire.Call['request'] {
  switch (request.type) {
    case 'ping':
      return { $case: 'ping', ping: {} };
    case 'digest':
      return { $case: 'digest', digest: request };
    case 'change-membership':
      return {
        $case: 'changeMembership',
        changeMembership: { changes: request.changes.map(changeToWire) },
      };
    case 'transfer-leadership':
      return { $case: 'transferLeadership', transferLeadership: { to: request.to } };
    case 'condition':
      return { $case: 'condition', condition: {} };
    case 'raise-version':
      return { $case: 'raiseVersion', raiseVersion: { onlyIfNew: request.onlyIfNew } };
    case 'renew-lease':
      return { $case: 'renewLease', renewLease: { id: request.id } };
    case 'lease-remaining':
      return { $case: 'leaseRemaining', leaseRemaining: { id: request.id } };
    case 'lease-times':
      return { $case: 'leaseTimes', leaseTimes: { ids: [...request.ids], soonest: request.soonest } };
    case 'durability-log':
      return { $case: 'durabilityLog', durabilityLog: request };
    case 'report':
      return { $case: 'report', report: { samples: request.samples } };
    case 'clients':
      return { $case: 'clients', clients: request.request };
    case 'snapshot-open':
      return {
        $case: 'snapshotOpen',
        snapshotOpen: { index: request.index, takesDraft: true },
      };
    case 'snapshot-read': {
      const { digest, draft, offset, maxBytes } = request;
      return { $case: 'snapshotRead', snapshotRead: { digest, draft, offset, maxBytes } };
    }
  }
}

function requestFromWire(request: wire.Call['request']): PeerRequest | null {
  switch (request?.$case) {
    case 'ping':
      return { type: 'ping' };
    case 'digest': {
      const { appliedIndex, ...slice } = request.digest;
      return { type: 'digest', ...slice, ...(appliedIndex === undefined ? {} : { appliedIndex }) };
    }
    case 'changeMembership':
      return { type: 'change-membership', changes: request.changeMembership.changes.map(changeFromWire) };
    case 'transferLeadership':
      return { type: 'transfer-leadership', to: toMemberId(request.transferLeadership.to) };
    case 'condition':
      return { type: 'condition' };
    case 'raiseVersion':
      return { type: 'raise-version', onlyIfNew: request.raiseVersion.onlyIfNew };
    case 'renewLease':
      return { type: 'renew-lease', id: request.renewLease.id };
    case 'leaseRemaining':
      return { type: 'lease-remaining', id: request.leaseRemaining.id };
    case 'leaseTimes':
      return { type: 'lease-times', ...request.leaseTimes };
    case 'durabilityLog':
      return { type: 'durability-log', ...request.durabilityLog };
    case 'report':
      return { type: 'report', samples: request.report.samples };
    case 'clients':
      return { type: 'clients', request: request.clients };
    case 'snapshotOpen':
      return { type: 'snapshot-open', index: request.snapshotOpen.index };
    case 'snapshotRead':
      return { type: 'snapshot-read', ...request.snapshotRead };
    case undefined:
      return null;
  }
}

function responseToWire(response: PeerResponse): wire.Answer['response'] {
  switch (response.type) {
    case 'ping': {
      const { wallMs, version, clusterVersionMax, holdsClusterVersion } = response;
      return { $case: 'ping', ping: { wallMs, version, clusterVersionMax, holdsClusterVersion } };
    }
    case 'digest':
      return {
        $case: 'digest',
        digest: { digest: response.digest ?? undefined, counters: response.counters },
      };
    case 'change-membership': {
      const { added, configuration } = response.outcome;
      return {
        $case: 'changeMembership',
        changeMembership: { added: [...added], configuration: configurationToWire(configuration) },
      };
    }
    case 'transfer-leadership':
      return { $case: 'transferLeadership', transferLeadership: {} };
    case 'condition':
      return { $case: 'condition', condition: response };
    case 'raise-version':
      return { $case: 'raiseVersion', raiseVersion: {} };
    case 'renew-lease':
      return { $case: 'renewLease', renewLease: { ttl: response.ttlSeconds } };
    case 'lease-remaining': {
      const { remainingMs } = response;
      const exists = remainingMs !== null;
      return {
        $case: 'leaseRemaining',
        leaseRemaining: { exists, remainingMs: Math.ceil(remainingMs ?? 0) },
      };
    }
    case 'lease-times':
      return { $case: 'leaseTimes', leaseTimes: { times: [...response.times] } };
    case 'durability-log':
      return {
        $case: 'durabilityLog',
        durabilityLog: { writes: [...response.writes], hasMore: response.hasMore },
      };
    case 'report':
      return { $case: 'report', report: response.state };
    case 'clients':
      return { $case: 'clients', clients: response.report };
    case 'snapshot-open': {
      const { index, term, sizeBytes, digest, draft } = response;
      return { $case: 'snapshotOpen', snapshotOpen: { index, term, sizeBytes, digest, draft } };
    }
    case 'snapshot-read':
      return { $case: 'snapshotRead', snapshotRead: { data: response.bytes } };
  }
}

function answerFromWire(response: wire.Answer['response']): PeerAnswer {
  switch (response?.$case) {
    case 'refusal':
      return { ok: false, refusal: response.refusal };
    case 'ping':
      return { ok: true, response: { type: 'ping', ...response.ping } };
    case 'digest': {
      const { digest = null, counters } = response.digest;
      return {
        ok: true,
        response: { type: 'digest', digest, ...(counters === undefined ? {} : { counters }) },
      };
    }
    case 'changeMembership': {
      const { added, configuration } = response.changeMembership;
      if (configuration === undefined) {
        throw new MalformedFrame('the answer to a change of membership has no configuration');
      }
      const outcome = {
        added: added.map(toMemberId),
        configuration: configurationFromWire(configuration),
      };
      return { ok: true, response: { type: 'change-membership', outcome } };
    }
    case 'transferLeadership':
      return { ok: true, response: { type: 'transfer-leadership' } };
    case 'condition':
      return { ok: true, response: { type: 'condition', ...response.condition } };
    case 'raiseVersion':
      return { ok: true, response: { type: 'raise-version' } };
    case 'renewLease':
      return { ok: true, response: { type: 'renew-lease', ttlSeconds: response.renewLease.ttl } };
    case 'leaseRemaining': {
      const { exists, remainingMs } = response.leaseRemaining;
      return { ok: true, response: { type: 'lease-remaining', remainingMs: exists ? remainingMs : null } };
    }
    case 'leaseTimes':
      return { ok: true, response: { type: 'lease-times', times: response.leaseTimes.times } };
    case 'durabilityLog':
      return { ok: true, response: { type: 'durability-log', ...response.durabilityLog } };
    case 'report':
      return { ok: true, response: { type: 'report', state: response.report } };
    case 'clients':
      return { ok: true, response: { type: 'clients', report: response.clients } };
    case 'snapshotOpen':
      return { ok: true, response: { type: 'snapshot-open', ...response.snapshotOpen } };
    case 'snapshotRead':
      return { ok: true, response: { type: 'snapshot-read', bytes: response.snapshotRead.data } };
    case undefined:
      return refuse('internal', 'the peer answered with something that this release does not know');
  }
}

function changeToWire(change: MembershipChange): wire.MembershipChange {
  switch (change.kind) {
    case 'add': {
      const { name, peerUrls, becomesVoter } = change;
      return { kind: { $case: 'add', add: { name, peerUrls: [...peerUrls], becomesVoter } } };
    }
    case 'remove':
      return { kind: { $case: 'remove', remove: change.id } };
    case 'update-peer-urls': {
      const { id, peerUrls } = change;
      return { kind: { $case: 'updatePeerUrls', updatePeerUrls: { id, peerUrls: [...peerUrls] } } };
    }
    case 'promote':
      return { kind: { $case: 'promote', promote: change.id } };
  }
}

function changeFromWire({ kind }: wire.MembershipChange): MembershipChange {
  switch (kind?.$case) {
    case 'add':
      return { kind: 'add', ...kind.add, peerUrls: checkedUrls(kind.add.peerUrls) };
    case 'remove':
      return { kind: 'remove', id: toMemberId(kind.remove) };
    case 'updatePeerUrls': {
      const { id, peerUrls } = kind.updatePeerUrls;
      return { kind: 'update-peer-urls', id: toMemberId(id), peerUrls: checkedUrls(peerUrls) };
    }
    case 'promote':
      return { kind: 'promote', id: toMemberId(kind.promote) };
    case undefined:
      throw new MalformedFrame('a change of membership has no kind that this release knows');
  }
}
