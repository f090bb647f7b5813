import type { LogIndex, MemberId, Message } from '@quorate/raft';

/**
 * The events of one member. Timers have no durations here: a timeout is an event that may come at any moment, which
 * covers every behaviour of real clocks.
 */
export type MemberEvent =
  /** `impatient`: the receiver has a leader, but has received no heartbeat for an election timeout. */
  | { readonly type: 'deliver'; readonly message: Message; readonly impatient?: true }
  /** The oldest write is durable, and the member is told. */
  | { readonly type: 'persist' }
  /**
   * The member crashes. The oldest `kept` of its unfinished writes are on disk. `applied` is the applied index that
   * remains.
   */
  | { readonly type: 'crash'; readonly kept: number; readonly applied: LogIndex }
  /** The member campaigns, because of the election timeout or for another reason. */
  | { readonly type: 'campaign' }
  /** A follower is told that its leader has been silent for unusually long. */
  | { readonly type: 'leader-silent' }
  | { readonly type: 'heartbeat' }
  /** A leader checks whether a quorum still answers. */
  | { readonly type: 'check-quorum' }
  | { readonly type: 'propose'; readonly command: number }
  /** A leader is asked to replace the voters by these members. */
  | { readonly type: 'configure'; readonly voters: readonly MemberId[] }
  | { readonly type: 'read'; readonly id: number }
  | { readonly type: 'transfer'; readonly to: MemberId }
  | { readonly type: 'transfer-timeout' }
  | { readonly type: 'unreachable'; readonly peer: MemberId };

/** The time since the bootstrap of the cluster, in half election timeouts. */
export type Time = number;

/** Describes an event in a few words. */
export function describeEvent(member: MemberId, event: MemberEvent): string {
  const name = `n${member}`;
  switch (event.type) {
    case 'deliver':
      return `${name}${event.impatient === true ? ', which has not heard its leader for long,' : ''} receives ${describeMessage(event.message)}`;
    case 'persist':
      return `${name}'s oldest write is on disk`;
    case 'crash':
      return `${name} crashes and restarts: ${event.kept} of its pending writes reached the disk, its state machine is at ${event.applied}`;
    case 'campaign':
      return `${name}'s election timeout runs out`;
    case 'leader-silent':
      return `${name} takes its leader for silent`;
    case 'heartbeat':
      return `${name} sends heartbeats`;
    case 'check-quorum':
      return `${name} looks whether it still hears a quorum`;
    case 'propose':
      return `a client gives ${name} command ${event.command}`;
    case 'configure':
      return `${name} is asked for the voters ${event.voters.map((id) => `n${id}`).join(' ')}`;
    case 'read':
      return `a client asks ${name} for read ${event.id}`;
    case 'transfer':
      return `${name} is told to hand over to n${event.to}`;
    case 'transfer-timeout':
      return `${name} gives up the transfer`;
    case 'unreachable':
      return `${name} is told that n${event.peer} is unreachable`;
  }
}

export function describeMessage(message: Message): string {
  const { type, from, to, term, ...rest } = message;
  const details = Object.entries(rest)
    .map(([name, value]: [string, unknown]) => `${name} ${describeValue(value)}`)
    .join(', ');
  return `${type} n${from} -> n${to} of term ${term}${details === '' ? '' : ` (${details})`}`;
}

function describeValue(value: unknown): string {
  return JSON.stringify(value, (_name, inner: unknown) => {
    if (typeof inner === 'bigint') return `n${inner}`;
    return inner instanceof Uint8Array ? `command ${inner.join(' ')}` : inner;
  });
}
