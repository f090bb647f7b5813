import type { ApplyResult, CommandBody, KeyRange } from '@quorate/kv';
import type {
  Entry,
  Input,
  MemberId,
  Message,
  MonotonicMs,
  Output,
  Proposal,
  RaftEvent,
} from '@quorate/raft';
import type { Call } from '../call.ts';
import type { PeerRequest, ResponseTo } from '../peers/peer-call.ts';

/** The keys that a read is for. They are computed only on demand, because that takes time. */
export type ReadKeys = (() => readonly KeyRange[]) | 'everything';

/** For a read that only confirms the leader, or reads something else than keys. */
export const noKeys: ReadKeys = () => [];

/**
 * A plug-in of the driver, which knows it only by this interface. A feature is created with the driver, added to it,
 * and implements the hooks that it needs. All hooks except `close` are synchronous. All except `prepares`,
 * `wallTimeOf`, `admit`, `orders`, `holds`, `queued`, `stop` and `close` are called within an iteration.
 */
export interface Feature {
  /** The handlers of peers' requests, by type. A rejection becomes a refusal with the error's code. */
  readonly answers?: PeerAnswers;
  /** A promise to await before this command is proposed, or null. It rejects if the command must not be proposed. */
  prepares?(body: CommandBody, call: Call): Promise<void> | null;
  /** The wall-clock time with which this command is proposed, if it needs one. Only one feature has this hook. */
  wallTimeOf?(body: CommandBody): number | undefined;
  /** Throws if a client's command of this size must not be proposed now. */
  admit?(body: CommandBody, bytes: number): void;
  /** Like `prepares`, but after all checks, so that a write that is refused anyway does not wait. */
  orders?(body: CommandBody, call: Call): Promise<void> | null;
  /** Whether a write of this size must wait. The feature then releases or refuses it in `Driver.writes`. */
  holds?(body: CommandBody, bytes: number): boolean;
  /** Called when a write is queued for the log. `answer` settles when the write has left that queue, applied or not. */
  queued?(body: CommandBody, call: Call, answer: Promise<unknown>): void;
  /**
   * Whether this input must be delayed. A delayed input is offered again in every iteration. The feature may first step
   * the core with an input of its own. Only proposals and reads are offered, whether local or forwarded.
   */
  delays?(input: Input): boolean;
  /**
   * A promise to await before a linearizable read of these keys, or null. It rejects with a ReplicaError at the call's
   * deadline.
   */
  settles?(keys: ReadKeys, call: Call): Promise<void> | null;
  /** Whether the core must not get this message of a peer. Later features are not asked then. */
  drops?(message: Message): boolean;
  /** Called after each step of the core, before any of its output is written or sent. May add fields to its messages. */
  stamps?(input: Input, output: Output): void;
  /** The core has handled this message of a peer. Must not step the core. */
  received?(message: Message, output: Output): void;
  /** The core has learned that a peer is connected. Must not step the core. */
  connected?(peer: MemberId): void;
  /** Called with each event of a step, except `committed`, which every write causes. Must not step the core. */
  observed?(event: RaftEvent): void;
  /**
   * Called after each step of the core, and after `received`, `connected` and `observed`. Prefer those hooks, because
   * one write takes five steps on a leader. Must not step the core.
   */
  stepped?(input: Input, output: Output): void;
  /** Called when all inputs of the iteration are handled, before messages are sent. May step the core. */
  turn?(): void;
  /** Called with a message that has failed `MessageCheck`, and so does not reach the core. */
  refused?(message: Message): void;
  applied?(batch: AppliedBatch): void;
  /** Called with each tick of the core. */
  ticked?(nowMs: MonotonicMs): void;
  /** Answers waiting callers, because the member stops. The feature must not start anything new. */
  stop?(): void;
  /** Resolves when no work is left. Called after `stop`, and after the last write to the log. */
  close?(): Promise<void>;
}

/** The results of one batch of entries. */
export type AppliedBatch = { readonly results: readonly ApplyResult[]; readonly last: Entry };

export type PeerAnswers = {
  readonly [Type in PeerRequest['type']]?: (
    request: Extract<PeerRequest, { readonly type: Type }>,
    from: MemberId,
    call: Call,
  ) => Promise<ResponseTo<Extract<PeerRequest, { readonly type: Type }>>>;
};

/** Adds timestamps to the proposals that a leader appends. */
export interface Timestamper {
  /** False while this leader waits for the cluster's time. It must then append no command. */
  readonly isReady: boolean;
  /** Called just before the core appends these proposals, or refuses them. */
  stamp(proposals: readonly Proposal[]): readonly Proposal[];
}
