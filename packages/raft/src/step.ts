import type { Entry, HardState, SnapshotDescription } from './entry.ts';
import type { LogRead } from './input.ts';
import type { MemberId, MonotonicMs } from './identifiers.ts';
import type { Message } from './message.ts';
import type { RaftOptions } from './options.ts';
import type { Output, RaftEvent, ReadReady, Refusal } from './output.ts';
import type { State } from './state.ts';

/** The current step: the state that its functions change, and the output that they collect. */
export type Step = {
  readonly options: RaftOptions;
  readonly state: State;
  nowMs: MonotonicMs;
  /** The output's lists are created on demand, because most steps need only a few of them. */
  pending: PendingOutput;
};

type PendingOutput = {
  messages: Message[] | null;
  messagesAfterPersist: Message[] | null;
  /** Entries that this step appended to the log, contiguous. */
  entries: Entry[] | null;
  entriesToApply: readonly Entry[] | null;
  readsReady: ReadReady[] | null;
  readsRefused: Refusal[] | null;
  proposalsRefused: Refusal[] | null;
  logReads: LogRead[] | null;
  snapshotToInstall: { from: MemberId; snapshot: SnapshotDescription } | null;
  events: RaftEvent[] | null;
};

export function emptyPendingOutput(): PendingOutput {
  return {
    messages: null,
    messagesAfterPersist: null,
    entries: null,
    entriesToApply: null,
    readsReady: null,
    readsRefused: null,
    proposalsRefused: null,
    logReads: null,
    snapshotToInstall: null,
    events: null,
  };
}

/** Sends a message at once. What the message says must stay true if this member crashes before its next write. */
export function send(step: Step, message: Message): void {
  step.pending.messages = appended(step.pending.messages, message);
}

/** Sends a message when everything that this member has in memory is durable. Votes and acknowledgements need that. */
export function sendAfterPersist(step: Step, message: Message): void {
  step.pending.messagesAfterPersist = appended(step.pending.messagesAfterPersist, message);
}

export function emit(step: Step, event: RaftEvent): void {
  step.pending.events = appended(step.pending.events, event);
}

export function readyRead(step: Step, read: ReadReady): void {
  step.pending.readsReady = appended(step.pending.readsReady, read);
}

export function refuseRead(step: Step, refusal: Refusal): void {
  step.pending.readsRefused = appended(step.pending.readsRefused, refusal);
}

export function refuseProposal(step: Step, refusal: Refusal): void {
  step.pending.proposalsRefused = appended(step.pending.proposalsRefused, refusal);
}

export function askForEntries(step: Step, read: LogRead): void {
  step.pending.logReads = appended(step.pending.logReads, read);
}

export function finishOutput(
  pending: PendingOutput,
  batch: number | null,
  hardState: HardState | null,
  sync: boolean,
): Output {
  return {
    messages: pending.messages ?? none,
    persist: batch === null ? null : { batch, hardState, entries: pending.entries ?? none, sync },
    messagesAfterPersist: pending.messagesAfterPersist ?? none,
    entriesToApply: pending.entriesToApply ?? none,
    readsReady: pending.readsReady ?? none,
    readsRefused: pending.readsRefused ?? none,
    proposalsRefused: pending.proposalsRefused ?? none,
    logReads: pending.logReads ?? none,
    snapshotToInstall: pending.snapshotToInstall,
    events: pending.events ?? none,
  };
}

/**
 * All outputs share this empty list. It is not frozen, because V8 does not optimize a loop that has met a frozen array.
 */
const none: readonly never[] = [];

function appended<T>(list: T[] | null, item: T): T[] {
  if (list === null) {
    return [item];
  }
  list.push(item);
  return list;
}
