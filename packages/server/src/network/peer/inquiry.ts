import { clusterVersionMax } from '@quorate/kv';
import { carryAdvice } from '@quorate/text';
import { peerProblemPhrases } from '@quorate/text/findings';
import * as wire from '@quorate/protocol/peer';
import { type MemberId, toLogIndex, toMemberId } from '@quorate/raft';
import type { Admission, Clock, Description } from '@quorate/replica';
import { decodePayload, MalformedFrame } from './frame.ts';
import { FramedSocket } from './framed-socket.ts';
import { explainForeignCertificate, explainOldSelf, peerProtocolVersion } from './greeting.ts';
import { configurationFromWire, configurationToWire } from './message-codec.ts';
import { type PeerLinks, whenConnected } from './peer-links.ts';

/** An admission request. `applicant` is the `memberId` with which the waiting process answers inquiries. */
export type Application = Admission & { readonly applicant: MemberId };

/** The answer to an admission request. */
export type Verdict = { readonly admittedAs?: MemberId | undefined; readonly refusal?: string | undefined };

/** A member's reply to an inquiry. */
export type ClusterDescription = Description &
  Verdict & {
    /** The member that replies. */
    readonly memberId: MemberId;
    /**
     * Whether the replying member has sent the greeting that the inquiry asks about. Null if the inquiry had no such
     * question.
     */
    readonly isOwnGreeting: boolean | null;
  };

/** The largest description in bytes. */
const descriptionMaxBytes = 256 * 1024;

/** Asks a member whether it has sent this greeting to the member `from`. */
export type GreetingQuestion = { readonly from: MemberId; readonly greeting: bigint };

type Question = GreetingQuestion | { readonly application: Application } | null;

function encodeInquiry(question: Question): Uint8Array {
  const application = question !== null && 'application' in question ? question.application : undefined;
  return wire.Inquiry.encode({
    protocolVersion: peerProtocolVersion,
    clusterVersionMax,
    ...question,
    application: application && { ...application, replaces: application.replaces ?? undefined },
  }).finish();
}

export type Inquiry = {
  /** Null if the inquiry does not ask about a greeting. */
  readonly question: GreetingQuestion | null;
  /** The highest cluster version that the asking member understands. 0 if it announces none. */
  readonly versionMax: number;
  readonly application: Application | undefined;
};

/** Throws `MalformedFrame`. */
export function decodeInquiry(payload: Uint8Array): Inquiry {
  return decodePayload('inquiry', payload, (bytes) => {
    const {
      from,
      greeting,
      application: applied,
      clusterVersionMax: versionMax = 0,
    } = wire.Inquiry.decode(bytes);
    const question =
      from === undefined || greeting === undefined ? null : { from: toMemberId(from), greeting };
    const application = applied && {
      ...applied,
      replaces: applied.replaces === undefined ? null : toMemberId(applied.replaces),
      applicant: toMemberId(applied.applicant),
    };
    return { question, versionMax, application };
  });
}

/** The reply to a member that is too old for the cluster. Every release rejects this reply with a version error. */
export function encodeTooOld(requiredVersion: number): Uint8Array {
  return wire.InquiryReply.encode(
    wire.InquiryReply.create({ protocolVersion: requiredVersion, requiredVersion }),
  ).finish();
}

export function encodeDescription(description: ClusterDescription): Uint8Array {
  const { clusterId, memberId, committed, started, isOwnGreeting, isIncomplete } = description;
  return wire.InquiryReply.encode({
    protocolVersion: peerProtocolVersion,
    clusterId,
    memberId,
    configurationIndex: committed?.index ?? 0,
    configuration: committed === null ? undefined : configurationToWire(committed.configuration),
    started: [...started],
    ownGreeting: isOwnGreeting ?? undefined,
    incomplete: isIncomplete,
    admittedAs: description.admittedAs,
    refusal: description.refusal,
    restored: description.restoredFrom && {
      sources: [...description.restoredFrom],
      ...description.restoredRevisions,
    },
    history: description.history,
    tokenHash: description.tokenHash,
  }).finish();
}

/** Throws `MalformedFrame`. */
function decodeDescription(payload: Uint8Array): ClusterDescription {
  return decodePayload('inquiry-reply', payload, (bytes) => {
    const reply = wire.InquiryReply.decode(bytes);
    const { requiredVersion = 0 } = reply;
    if (requiredVersion > clusterVersionMax) throw new MalformedFrame(explainOldSelf(requiredVersion));
    if (reply.protocolVersion !== peerProtocolVersion) {
      throw new MalformedFrame(
        `it speaks version ${reply.protocolVersion} of the peer protocol, this member speaks version ${peerProtocolVersion}; run the same release`,
      );
    }
    const { clusterId, configuration, history, tokenHash } = reply;
    const { sourceRevision, startRevision } = reply.restored ?? {};
    const committed =
      configuration === undefined
        ? null
        : {
            index: toLogIndex(reply.configurationIndex),
            configuration: configurationFromWire(configuration),
          };
    return {
      clusterId,
      memberId: toMemberId(reply.memberId),
      committed,
      started: reply.started.map(toMemberId),
      isOwnGreeting: reply.ownGreeting ?? null,
      isIncomplete: reply.incomplete,
      ...(reply.restored && { restoredFrom: reply.restored.sources }),
      ...(sourceRevision !== undefined &&
        startRevision !== undefined && { restoredRevisions: { sourceRevision, startRevision } }),
      ...(history && { history }),
      ...(tokenHash !== undefined && { tokenHash }),
      ...(reply.admittedAs !== undefined && { admittedAs: toMemberId(reply.admittedAs) }),
      ...(reply.refusal !== undefined && { refusal: reply.refusal }),
    };
  });
}

export type InquiryOptions = {
  readonly links: PeerLinks;
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
};

/** This member's certificate matches no member that the asked member knows. */
export class ForeignCertificate extends Error {
  override readonly name = 'ForeignCertificate';
}

/**
 * Asks the member at a peer URL to describe its cluster. Rejects with an Error that explains why there is no reply,
 * after `timeoutMs` at the latest, or when `signal` is aborted.
 */
export async function inquire(
  url: string,
  { links, clock, timeoutMs, signal }: InquiryOptions,
  question: Question = null,
): Promise<ClusterDescription> {
  signal?.throwIfAborted();
  const { promise, resolve, reject } = Promise.withResolvers<ClusterDescription>();
  const connection = links.dial(url);
  const socket = new FramedSocket(connection, clock, {
    receive: ({ type, payload }) => {
      if (type === 'inquiry-reply') resolve(decodeDescription(payload));
      else if (type === 'hello-reply')
        reject(
          carryAdvice(new ForeignCertificate(String(explainForeignCertificate)), explainForeignCertificate),
        );
      else throw new MalformedFrame(`a ${type} frame out of turn`);
    },
    drained: () => undefined,
    ended: (reason) => {
      const message = 'message' in reason ? reason.message : peerProblemPhrases.hungUp;
      reject(carryAdvice(new Error(String(message)), message));
    },
  });
  const timer = clock.setTimer(timeoutMs, () => reject(new Error(`no answer within ${timeoutMs} ms`)));
  const giveUp = (): void => reject(new Error('it was cancelled'));
  signal?.addEventListener('abort', giveUp, { once: true });
  try {
    socket.start();
    socket.acceptPayloads(descriptionMaxBytes);
    whenConnected(connection, () => socket.write('inquiry', encodeInquiry(question)));
    return await promise;
  } finally {
    timer.cancel();
    signal?.removeEventListener('abort', giveUp);
    socket.close();
  }
}
