import { randomBytes } from 'node:crypto';
import { clusterVersionMax } from '@quorate/kv';
import { type Advice, advice, setting, type Wording } from '@quorate/text';
import { peerProblemPhrases } from '@quorate/text/findings';
import * as wire from '@quorate/protocol/peer';
import { formatMemberId, type LogIndex, type MemberId, toLogIndex } from '@quorate/raft';
import { areOfOtherTimelines, type HistoryClaim, type TimelineHandshake } from '@quorate/replica';
import { decodePayload } from './frame.ts';

/** The version of the peer protocol. Both sides must have the same one. */
export const peerProtocolVersion = 1;

/**
 * The lowest cluster version that a peer must understand, whatever version its cluster has. Release 2.0.0 announces it in
 * every handshake, also while it holds a raise back. Earlier releases announce less or nothing.
 */
export const peerVersionMin = 7;

/** What a member says about itself when a connection opens. */
export type MemberIntroduction = {
  readonly clusterId: bigint;
  readonly self: MemberId;
  /** Only members without data use this URL to connect to this member. */
  readonly peerUrl: string;
  /** The log index of the member's last committed configuration. */
  readonly asOf: LogIndex;
  /**
   * Whether no peer can know yet that this member has run with this data directory. If a peer then says that the member
   * has run before, the member ran with another directory. Call this after the reply has arrived, because the result
   * may have become false since the Hello.
   */
  readonly isUnpublished: () => boolean;
  /** The cluster version that a peer must understand. At least `peerVersionMin`. */
  readonly requiredVersion: () => number;
  /** Default: timelines are not compared. */
  readonly history?: Pick<TimelineHandshake, 'claim' | 'summary'> | undefined;
};

/** The caller's id and the log index of its last committed configuration, from its Hello. */
export type Caller = { readonly id: bigint; readonly asOf: LogIndex };

/** Why a caller was refused. */
export type Refusal =
  | 'wrong-cluster'
  /** The caller has the same cluster id, and the data of another timeline. */
  | 'other-history'
  | 'wrong-member'
  | 'unsupported-version'
  /** The caller does not understand the cluster version. */
  | 'too-old'
  | 'unknown-sender'
  /** Another process with the caller's id is running. */
  | 'already-connected'
  /** Nobody answers at the caller's known address, so the caller's identity is not confirmed. */
  | 'unconfirmed'
  /** The caller's certificate is not for the member that the caller claims to be, or is for no member at all. */
  | 'foreign-certificate';

/** The result of checking a Hello. */
export type CheckedHello =
  | { readonly accepted: true; readonly from: MemberId; readonly greeting: bigint }
  | { readonly accepted: false; readonly refusal: Refusal; readonly explanation: Wording };

/**
 * A secret random nonce for one Hello. The called member sends it to the caller's known address, to ask whether the
 * connection is genuine.
 */
export function newGreeting(): bigint {
  return randomBytes(8).readBigUInt64BE();
}

/** The first frame of a connection. */
export function encodeHello(own: MemberIntroduction, to: MemberId, greeting: bigint): Uint8Array {
  const { clusterId, self: from, peerUrl, asOf: configurationIndex } = own;
  return wire.Hello.encode({
    protocolVersion: peerProtocolVersion,
    clusterId,
    from,
    to,
    peerUrl,
    configurationIndex,
    greeting,
    clusterVersionMax,
    history: own.history?.claim(),
  }).finish();
}

/** Reads the caller's configuration index and peer URL from a Hello, without checking it. Throws `MalformedFrame`. */
export function claimsOfHello(payload: Uint8Array): Pick<MemberIntroduction, 'asOf' | 'peerUrl'> {
  return decodePayload('hello', payload, (bytes) => {
    const { configurationIndex, peerUrl } = wire.Hello.decode(bytes);
    return { asOf: toLogIndex(configurationIndex), peerUrl };
  });
}

/** Checks a caller's Hello. `recognises` returns whether the caller is a peer. Throws `MalformedFrame`. */
export function checkHello(
  payload: Uint8Array,
  own: MemberIntroduction,
  recognises: (caller: Caller) => boolean,
): CheckedHello {
  const hello = decodePayload('hello', payload, (bytes) => wire.Hello.decode(bytes));
  if (hello.protocolVersion !== peerProtocolVersion) {
    const explanation = `it speaks version ${hello.protocolVersion} of the peer protocol, this member speaks version ${peerProtocolVersion}`;
    return { accepted: false, refusal: 'unsupported-version', explanation };
  }
  if (hello.clusterId !== own.clusterId) {
    const explanation = advice`it belongs to cluster ${hello.clusterId.toString(16)}, this member to ${own.clusterId.toString(16)}; compare ${setting('initial-cluster')} and ${setting('initial-cluster-token')} of both`;
    return { accepted: false, refusal: 'wrong-cluster', explanation };
  }
  const tooOld = explainOldPeer(hello, own);
  if (tooOld !== null) return { accepted: false, refusal: 'too-old', explanation: tooOld };
  // The members of another timeline may have other ids, so check the timeline before the member ids.
  if (hello.history && own.history && areOfOtherTimelines(own.history.claim(), hello.history)) {
    return { accepted: false, refusal: 'other-history', explanation: explainOtherTimeline };
  }
  if (hello.to !== own.self) {
    const explanation = advice`it took this member for ${hello.to.toString(16)}, but this is ${formatMemberId(own.self)}; a peer URL in ${setting('initial-cluster')} belongs to the wrong member`;
    return { accepted: false, refusal: 'wrong-member', explanation };
  }
  if (hello.from === own.self) {
    const explanation =
      'it claims to be this member; two members run with one name, or with copies of one data directory';
    return { accepted: false, refusal: 'unknown-sender', explanation };
  }
  const asOf = toLogIndex(hello.configurationIndex);
  if (!recognises({ id: hello.from, asOf })) {
    const explanation = `${hello.from.toString(16)} is not a member of this cluster`;
    return { accepted: false, refusal: 'unknown-sender', explanation };
  }
  return { accepted: true, from: hello.from as MemberId, greeting: hello.greeting ?? 0n };
}

/** The reply to a Hello. `refusal` is null if the caller is accepted. */
export function encodeHelloReply(
  own: MemberIntroduction,
  refusal: Refusal | null,
  callerHasRun: boolean,
): Uint8Array {
  const status = refusal === null ? wire.HelloReply_Status.OK : statusOfRefusal[refusal];
  const { clusterId, self: memberId, asOf: configurationIndex } = own;
  const requiredVersion = own.requiredVersion();
  return wire.HelloReply.encode({
    status,
    protocolVersion: refusal === 'too-old' ? requiredVersion : peerProtocolVersion,
    clusterId,
    memberId,
    configurationIndex,
    callerHasRun,
    clusterVersionMax,
    requiredVersion,
    dataSummary: (refusal === 'other-history' ? own.history?.summary() : null) ?? undefined,
    history: refusal === 'foreign-certificate' || refusal === 'too-old' ? undefined : own.history?.claim(),
  }).finish();
}

/** Why a peer has refused this member, or why this member refuses the peer. */
export type HelloRefusal = {
  /** A human-readable explanation. */
  readonly message: Wording;
  readonly reason:
    | { readonly kind: 'incompatible' }
    /** The peer could not reach this member at its known address. The next attempt may succeed. */
    | { readonly kind: 'unconfirmed' }
    /** This member is not in the peer's last configuration, which is at this log index. */
    | { readonly kind: 'unknown-member'; readonly asOf: LogIndex }
    /** The peer has the data of another timeline. `summary` describes that data. */
    | { readonly kind: 'other-history'; readonly summary: string; readonly claim: HistoryClaim }
    /** The peer knows that this member has run before, with another data directory. */
    | { readonly kind: 'has-run-before' };
};

/** Checks the reply to this member's Hello. Returns null if the member was accepted. Throws `MalformedFrame`. */
export function checkHelloReply(
  payload: Uint8Array,
  own: MemberIntroduction,
  expected: MemberId,
): HelloRefusal | null {
  const reply = decodePayload('hello-reply', payload, (bytes) => wire.HelloReply.decode(bytes));
  const isOfCluster = reply.clusterId === own.clusterId;
  // An old peer's status would mislead: it cannot confirm the greeting, because this member refuses its inquiry.
  const tooOld = isOfCluster ? explainOldPeer(reply, own) : null;
  if (tooOld !== null) return { message: tooOld, reason: { kind: 'incompatible' } };
  // This member may have learned its history id since it sent the Hello. The reply then lacks the peer's summary, and
  // the next attempt gets it.
  if (
    isOfCluster &&
    reply.history &&
    own.history &&
    areOfOtherTimelines(own.history.claim(), reply.history)
  ) {
    const summary = reply.dataSummary?.replaceAll(/\p{Cc}/gu, ' ');
    if (summary === undefined) return { message: explainOtherTimeline, reason: { kind: 'unconfirmed' } };
    return {
      message: `${explainOtherTimeline}: ${summary}`,
      reason: { kind: 'other-history', summary, claim: reply.history },
    };
  }
  const message = explainReply(reply, own, expected);
  if (message === null) {
    if (!reply.callerHasRun || !own.isUnpublished()) return null;
    const known = 'it knows that this member has run before, and its data is not in this data directory';
    return { message: known, reason: { kind: 'has-run-before' } };
  }
  const isUnknown =
    reply.status === wire.HelloReply_Status.UNKNOWN_SENDER && isOfCluster && reply.memberId === expected;
  if (reply.status === wire.HelloReply_Status.UNCONFIRMED)
    return { message, reason: { kind: 'unconfirmed' } };
  if (!isUnknown) return { message, reason: { kind: 'incompatible' } };
  return { message, reason: { kind: 'unknown-member', asOf: toLogIndex(reply.configurationIndex) } };
}

function explainReply(reply: wire.HelloReply, own: MemberIntroduction, expected: MemberId): Wording | null {
  const { requiredVersion = 0 } = reply;
  switch (reply.status) {
    case wire.HelloReply_Status.OK:
      if (reply.memberId === expected && reply.clusterId === own.clusterId) return null;
      return `it answered as member ${reply.memberId.toString(16)} of cluster ${reply.clusterId.toString(16)}, which is another member than expected`;
    case wire.HelloReply_Status.WRONG_CLUSTER:
      return advice`it belongs to another cluster (${reply.clusterId.toString(16)}, this one is ${own.clusterId.toString(16)}); compare ${setting('initial-cluster')} and ${setting('initial-cluster-token')} of both members`;
    case wire.HelloReply_Status.WRONG_MEMBER:
      return advice`it is another member (${reply.memberId.toString(16)}, expected was ${formatMemberId(expected)}); correct the peer URLs in ${setting('initial-cluster')}`;
    case wire.HelloReply_Status.UNSUPPORTED_VERSION:
      if (requiredVersion > clusterVersionMax) return explainOldSelf(requiredVersion);
      return `it speaks version ${reply.protocolVersion} of the peer protocol, this member speaks version ${peerProtocolVersion}; run the same release`;
    case wire.HelloReply_Status.UNKNOWN_SENDER:
      return advice`it does not know this member; it was removed from the cluster, or ${setting('initial-cluster')} differs`;
    case wire.HelloReply_Status.ALREADY_CONNECTED:
      return 'another process runs as this member; stop one of the two';
    case wire.HelloReply_Status.UNCONFIRMED:
      return advice`it cannot reach this member at its peer URL to confirm the connection; see ${{ kind: 'list-members' }} for the URL`;
    case wire.HelloReply_Status.FOREIGN_CERTIFICATE:
      return explainForeignCertificate;
    case wire.HelloReply_Status.OTHER_HISTORY:
      return explainOtherTimeline;
    case wire.HelloReply_Status.UNSPECIFIED:
      return 'it refused without a reason';
  }
}

const explainOtherTimeline = `it ${peerProblemPhrases.otherTimeline}`;

/** Null if the peer's release is new enough. */
function explainOldPeer(
  { clusterVersionMax: announced = 0 }: wire.Hello | wire.HelloReply,
  own: MemberIntroduction,
): string | null {
  if (announced < peerVersionMin)
    return 'it runs a release before 2.0.0, which cannot run beside this one; upgrade all members to 2.0.0 first, or stop all members and upgrade them together';
  const required = own.requiredVersion();
  return announced < required
    ? `its release is too old for this cluster, which has version ${required}; upgrade it`
    : null;
}

export function explainOldSelf(requiredVersion: number): string {
  return `its cluster has version ${requiredVersion}, and this release understands up to ${clusterVersionMax}; upgrade this member`;
}

export const explainForeignCertificate: Advice = advice`it knows no member for which the certificate of this one is: the certificate must name the peer URL that ${{ kind: 'list-members' }} has, or its host; or this member was removed, or not added yet`;

const statusOfRefusal: Readonly<Record<Refusal, wire.HelloReply_Status>> = {
  'wrong-cluster': wire.HelloReply_Status.WRONG_CLUSTER,
  'other-history': wire.HelloReply_Status.OTHER_HISTORY,
  'wrong-member': wire.HelloReply_Status.WRONG_MEMBER,
  'unsupported-version': wire.HelloReply_Status.UNSUPPORTED_VERSION,
  'too-old': wire.HelloReply_Status.UNSUPPORTED_VERSION,
  'unknown-sender': wire.HelloReply_Status.UNKNOWN_SENDER,
  'already-connected': wire.HelloReply_Status.ALREADY_CONNECTED,
  unconfirmed: wire.HelloReply_Status.UNCONFIRMED,
  'foreign-certificate': wire.HelloReply_Status.FOREIGN_CERTIFICATE,
};
