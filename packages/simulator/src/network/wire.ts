import type { LogIndex, MemberId, Message } from '@quorate/raft';
import type { RandomStream } from '@quorate/raft/testing';
import type { Clock, Peer, PeerAnswer, PeerEvents, PeerRequest } from '@quorate/replica';
import type { Life } from '../host/life.ts';
import type { Kernel } from '../kernel/kernel.ts';
import type { NetworkProfile, Paths } from './paths.ts';
import type { VersionTalk } from './version-talk.ts';

/** A process in the network. */
export type Endpoint = {
  /** The number of its host, from 0. */
  readonly host: number;
  readonly id: MemberId;
  readonly life: Life;
  readonly clock: Clock;
  readonly events: PeerEvents;
  /** Only in runs with several releases. */
  readonly talk?: VersionTalk | undefined;
  /** Default: all processes have one cluster id, and none has run with another directory. */
  readonly introduction?: Introduction | undefined;
};

/** What a process says and believes when a connection opens, beside its claim of a timeline. */
export type Introduction = {
  readonly clusterId: bigint;
  /** Whether no peer can know yet that the member has run with this directory. */
  isUnpublished(): boolean;
  /** Whether the process knows that this member has run. */
  hasRun(id: MemberId): boolean;
};

/** A call from one process to another, and its answer. */
export type CallParcel = {
  readonly type: 'call';
  readonly to: MemberId;
  readonly id: number;
  readonly request: PeerRequest;
};

export type AnswerParcel = {
  readonly type: 'answer';
  readonly to: MemberId;
  readonly id: number;
  readonly answer: PeerAnswer;
  /** The calling process. A later process on the same host must not receive the answer. */
  readonly caller: Endpoint;
};

/** The transport of a process, as other processes use it. */
export interface WireEnd {
  /** The log index of the last configuration that the process knows as committed. */
  readonly asOf: LogIndex;
  /** Whether the process accepts a caller that knows the configuration at index `asOf`. */
  recognises(caller: Peer, asOf: LogIndex): boolean;
  receiveCall(parcel: CallParcel, caller: Endpoint): void;
  receiveAnswer(parcel: AnswerParcel, from: MemberId): void;
  /** Fails the open calls to this peer, because their answers may be lost. */
  callsLost(peer: MemberId): void;
}

/** A message or a call on a connection. */
export type Parcel = Message | CallParcel | AnswerParcel;

/** Counts messages by what happened to them, for the figures of a run. */
export type NetworkCounts = { sent: number; delivered: number; lost: number; duplicated: number };

/** What happens to a message, as text between the names of sender and receiver. */
export type Fate = 'sends to' | 'reaches' | 'repeats to' | 'lost to' | 'cannot send to';

/** The parts of the network that all connections use. */
export type Wire = {
  readonly kernel: Kernel;
  readonly random: RandomStream;
  /** Replaced when the faults of the network end. */
  profile: NetworkProfile;
  readonly paths: Paths;
  readonly counts: NetworkCounts;
  /** The running process on a host, or null. */
  readonly endpointAt: (host: number) => Endpoint | null;
  /** The transport of a process, or null if it has left the network. */
  readonly sideOf: (endpoint: Endpoint) => WireEnd | null;
  /** Called when a process has connected to a member. */
  readonly reached: (from: Endpoint, to: MemberId) => void;
  /** Called with every parcel that a member sends, even if it gets lost. */
  readonly watch: (parcels: readonly Parcel[]) => void;
  readonly tell: (from: Endpoint, fate: Fate, parcels: readonly Parcel[]) => void;
};
