import type { Input, MemberId, Message, Output, RaftCore, SnapshotDescription } from '@quorate/raft';
import type { Replica } from '@quorate/replica';
import type { RecoveredLog } from '@quorate/storage';

/** Identifies a member for observers. */
export type MemberIdentity = { readonly host: number; readonly id: MemberId; readonly name: string };

/** The events that checkers can observe. Each checker implements the methods that it needs. */
export interface RunObserver {
  /** A process has opened its log, as its first action. */
  logRecovered?(member: MemberIdentity, recovered: RecoveredLog): void;
  /** A process will empty its log before its core starts, because a snapshot contains all entries. */
  logReplacing?(member: MemberIdentity, snapshot: SnapshotDescription): void;
  /** A process has restored its core, before the first step. */
  coreRestored?(member: MemberIdentity, core: RaftCore): void;
  /** A process has completed its start. */
  memberStarted?(member: MemberIdentity, replica: Replica): void;
  /** A core has taken a step. Its output has not been executed yet. */
  coreStepped?(member: MemberIdentity, core: RaftCore, input: Input, output: Output): void;
  /** A member has refused an invalid message from another member. */
  messageRefused?(member: MemberIdentity, message: Message, fault: string): void;
  /** A member has sent a message, which may get lost. */
  messageSent?(message: Message): void;
  /** A member has received a request to renew a lease, or has finished it in any way. */
  renewalSeen?(lease: bigint): void;
  /** A process has ended, for any reason. */
  processDied?(member: MemberIdentity): void;
}

/**
 * Passes events to observers. It has a list for each method, because steps are many and few observers need all of them.
 */
export class Audience implements Required<RunObserver> {
  readonly #recovered: readonly RunObserver[];
  readonly #replacing: readonly RunObserver[];
  readonly #restored: readonly RunObserver[];
  readonly #started: readonly RunObserver[];
  readonly #stepped: readonly RunObserver[];
  readonly #refused: readonly RunObserver[];
  readonly #sent: readonly RunObserver[];
  readonly #renewing: readonly RunObserver[];
  readonly #died: readonly RunObserver[];

  constructor(observers: readonly RunObserver[]) {
    this.#recovered = observers.filter((observer) => observer.logRecovered !== undefined);
    this.#replacing = observers.filter((observer) => observer.logReplacing !== undefined);
    this.#restored = observers.filter((observer) => observer.coreRestored !== undefined);
    this.#started = observers.filter((observer) => observer.memberStarted !== undefined);
    this.#stepped = observers.filter((observer) => observer.coreStepped !== undefined);
    this.#refused = observers.filter((observer) => observer.messageRefused !== undefined);
    this.#sent = observers.filter((observer) => observer.messageSent !== undefined);
    this.#renewing = observers.filter((observer) => observer.renewalSeen !== undefined);
    this.#died = observers.filter((observer) => observer.processDied !== undefined);
  }

  logRecovered(member: MemberIdentity, recovered: RecoveredLog): void {
    for (const observer of this.#recovered) {
      observer.logRecovered?.(member, recovered);
    }
  }

  logReplacing(member: MemberIdentity, snapshot: SnapshotDescription): void {
    for (const observer of this.#replacing) {
      observer.logReplacing?.(member, snapshot);
    }
  }

  coreRestored(member: MemberIdentity, core: RaftCore): void {
    for (const observer of this.#restored) {
      observer.coreRestored?.(member, core);
    }
  }

  memberStarted(member: MemberIdentity, replica: Replica): void {
    for (const observer of this.#started) {
      observer.memberStarted?.(member, replica);
    }
  }

  coreStepped(member: MemberIdentity, core: RaftCore, input: Input, output: Output): void {
    for (const observer of this.#stepped) {
      observer.coreStepped?.(member, core, input, output);
    }
  }

  messageRefused(member: MemberIdentity, message: Message, fault: string): void {
    for (const observer of this.#refused) {
      observer.messageRefused?.(member, message, fault);
    }
  }

  messageSent(message: Message): void {
    for (const observer of this.#sent) {
      observer.messageSent?.(message);
    }
  }

  renewalSeen(lease: bigint): void {
    for (const observer of this.#renewing) {
      observer.renewalSeen?.(lease);
    }
  }

  processDied(member: MemberIdentity): void {
    for (const observer of this.#died) {
      observer.processDied?.(member);
    }
  }
}

/** A broken property. */
export type Violation = {
  /** The name of the checker, such as `election-safety`. */
  readonly property: string;
  readonly explanation: string;
};

/** Reports a violation. The first one ends the run after the current event. */
export type Report = (violation: Violation) => void;
