import type { StopSignals } from './stop-signals.ts';

/** A member of the cluster, whoever has started it. The id is hexadecimal, and `clientUrls` is empty until it has run. */
type ListedMember = { readonly id: string; readonly name: string; readonly clientUrls: readonly string[] };

/** The members of the cluster, as a member knows them when it has applied the log up to `index`. */
export type MemberList = { readonly members: readonly ListedMember[]; readonly index: number };

/** A message from a member to the `quorate up` that started it. */
export type MemberReport =
  /** The member cannot start yet. It repeats this report while it waits. */
  | { readonly kind: 'waiting'; readonly reason: string }
  /** The member listens. */
  | { readonly kind: 'up' }
  /** The member knows a new leader, by its id in hexadecimal, or null for none. */
  | { readonly kind: 'leader'; readonly leader: string | null; readonly term: number }
  | ({ readonly kind: 'members' } & MemberList)
  /** The member was removed from the cluster, and ends. */
  | { readonly kind: 'removed' }
  /** The member could not start. */
  | { readonly kind: 'refused'; readonly message: string }
  /** The member had to stop because of an error. */
  | { readonly kind: 'failed'; readonly message: string };

/**
 * Resolves when this member must stop: at SIGTERM, or when the supervisor closes their channel, as its end also does.
 * Only the supervisor handles Ctrl-C, and then stops its members.
 */
export function superviseMember(signals: StopSignals): Promise<void> {
  signals.leaveTerminalToSupervisor();
  if (process.send === undefined) return signals.first;
  // The channel may have been closed while this process loaded its code.
  if (!process.connected) return Promise.resolve();
  const dismissed = new Promise<void>((resolve) => {
    process.once('disconnect', resolve);
  });
  return Promise.race([dismissed, signals.first]);
}

/** Sends a report to the supervisor, if it still listens. */
export function reportToSupervisor(report: MemberReport): void {
  // Sending fails if the supervisor has just closed the channel. Without a callback, that would be an uncaught error.
  if (process.connected) process.send?.(report, () => undefined);
}

/** Closes the channel to the supervisor, because an open channel would keep this process from ending. */
export function leaveSupervisor(): void {
  if (process.connected) process.disconnect?.();
}

/** Returns the message if it is a report, else null. */
export function toMemberReport(message: unknown): MemberReport | null {
  if (typeof message !== 'object' || message === null || !('kind' in message)) return null;
  const { kind } = message;
  const kinds = ['waiting', 'up', 'leader', 'members', 'removed', 'refused', 'failed'];
  return kinds.some((each) => each === kind) ? (message as MemberReport) : null;
}
