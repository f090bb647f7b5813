/** The target of a fault: a host by its number from 0, or the leader at that time. */
export type Target = number | 'leader';

/** The disk operation at which a member crashes. */
export type CrashPoint = 'now' | 'write' | 'sync' | 'sync-directory' | 'create' | 'rename';

/** A fault at one time of a run. Times are simulated milliseconds since its start. */
export type Fault = { readonly atMs: number } & FaultBody;

type FaultBody =
  /** The process dies at `point`, or after two seconds if it does not reach that, and starts again. */
  | {
      readonly kind: 'crash';
      readonly target: Target;
      readonly point: CrashPoint;
      readonly downMs: number;
    }
  /** The host loses power: unsynced data is lost, and the peers are not told. */
  | {
      readonly kind: 'power-loss';
      readonly target: Target;
      readonly point: CrashPoint;
      readonly downMs: number;
    }
  /** All members crash at once. */
  | { readonly kind: 'crash-all'; readonly power: boolean; readonly downMs: number }
  /** Each member stops cleanly and starts again, one after the other. */
  | { readonly kind: 'rolling-restart'; readonly downMs: number; readonly gapMs: number }
  /** SIGSTOP and SIGCONT. */
  | { readonly kind: 'pause'; readonly target: Target; readonly forMs: number }
  /** Messages between two groups of hosts are blocked. */
  | { readonly kind: 'partition'; readonly group: readonly number[]; readonly forMs: number }
  /** Messages from these hosts (`out`) or to them (`in`) are blocked. */
  | {
      readonly kind: 'one-way';
      readonly target: Target;
      readonly direction: 'in' | 'out';
      readonly forMs: number;
    }
  /** Messages between two hosts are blocked. */
  | { readonly kind: 'broken-link'; readonly hosts: readonly [number, number]; readonly forMs: number }
  /** Messages from a host to all others (`out`), to one of them (`out-to-one`), or to the host (`in`) take longer. */
  | {
      readonly kind: 'slow-link';
      readonly target: Target;
      readonly direction: 'in' | 'out' | 'out-to-one';
      readonly delayMs: number;
      readonly forMs: number;
    }
  /** All connections of a host break. */
  | { readonly kind: 'reset'; readonly target: Target }
  | { readonly kind: 'disk-stall'; readonly target: Target; readonly forMs: number }
  /** Each flush takes `syncMs` longer. */
  | { readonly kind: 'slow-disk'; readonly target: Target; readonly syncMs: number; readonly forMs: number }
  /** The process is paused for `stopMs` of every `everyMs`, as by a CPU quota. */
  | {
      readonly kind: 'stutter';
      readonly target: Target;
      readonly stopMs: number;
      readonly everyMs: number;
      readonly forMs: number;
    }
  /** Messages between the leader and one of its followers are blocked. */
  | { readonly kind: 'leader-link'; readonly forMs: number }
  | { readonly kind: 'disk-full'; readonly target: Target; readonly forMs: number }
  | { readonly kind: 'sync-failure'; readonly target: Target }
  | { readonly kind: 'write-failure'; readonly target: Target }
  | { readonly kind: 'misdirected-read'; readonly target: Target }
  /**
   * A bit of acknowledged data changes on the disk, and the member must notice that. With `inSnapshot` the damage is in
   * a snapshot, and the member must repair itself. Otherwise it is in the log, and the member is lost for good.
   */
  | { readonly kind: 'bit-flip'; readonly target: number; readonly inSnapshot?: true }
  /** A commit of the state machine's engine fails. */
  | { readonly kind: 'engine-failure'; readonly target: Target }
  /**
   * The data of the state machine can no longer be read. The member must restore it from its log and from other
   * members. Has no effect while another member has no state machine or is down, because the data might then be lost.
   */
  | { readonly kind: 'state-damage'; readonly target: Target }
  /** The monotonic clock leaps forward. */
  | { readonly kind: 'clock-leap'; readonly target: Target; readonly byMs: number }
  | { readonly kind: 'wall-clock-jump'; readonly target: Target; readonly byMs: number }
  /**
   * Not a fault, but as disturbing: a leadership transfer. The invitation to campaign arrives after `lateMs`. The old
   * leader then receives no messages for `deafMs`.
   */
  | { readonly kind: 'transfer'; readonly to: number; readonly lateMs: number; readonly deafMs: number }
  /** Leadership is transferred from member to member, `rounds` times. */
  | { readonly kind: 'ping-pong'; readonly rounds: number; readonly gapMs: number }
  /**
   * Each leader that is elected within `forMs` fails after about `afterMs`, for `lastsMs`. So leaders change while each
   * has replicated only a part of its entries (Raft, figure 8).
   */
  | {
      readonly kind: 'coup';
      readonly forMs: number;
      readonly strike: Strike;
      readonly afterMs: number;
      readonly lastsMs: number;
    }
  /**
   * Messages to the leader are late by `delayMs`. Then its own messages are blocked, while old answers still arrive.
   */
  | { readonly kind: 'fade'; readonly delayMs: number; readonly muteAfterMs: number; readonly muteMs: number }
  /**
   * One member receives no heartbeats and wants to be elected. Its possible voters receive them, but their disks write
   * nothing, so that its log stays up to date. After `afterMs` the voters restart and lose the memory of the
   * heartbeats, while the leader is cut off for `forMs`.
   */
  | { readonly kind: 'usurp'; readonly afterMs: number; readonly downMs: number; readonly forMs: number }
  /**
   * Messages between the leader and other members are blocked for `forMs`. The second member that then wants to lead
   * receives heartbeats again after `afterMs`. Meanwhile all disks take `stallMs`, so that the first candidate asks for
   * votes late if it wins its pre-vote.
   */
  | { readonly kind: 'waver'; readonly afterMs: number; readonly stallMs: number; readonly forMs: number }
  /**
   * Not a fault: a client raises the alarm CORRUPT for these members, or for the whole cluster if the list is empty,
   * although their data is correct.
   */
  | { readonly kind: 'accusation'; readonly accused: readonly number[] }
  /** Not a fault: an operator changes the membership. */
  | { readonly kind: 'membership'; readonly change: (typeof membershipChanges)[number] }
  /**
   * Not a fault: an operator restarts a member with another release, but never with the old one after the raise. With
   * `afterAnswer` that happens right after the member's next answer to a ping.
   */
  | {
      readonly kind: 'release';
      readonly target: number;
      readonly to: Release;
      readonly downMs: number;
      readonly afterAnswer: boolean;
    }
  /** Not a fault: an operator kills a member that has the cluster version 3, and starts it with or without the mode nilext. */
  | { readonly kind: 'mode'; readonly target: Target; readonly isNilext: boolean; readonly downMs: number }
  /** Not a fault: an operator asks for the raise of the cluster version. */
  | { readonly kind: 'raise' };

/** What a member runs: the earlier release of its run, this release, or this release while it holds the raise back. */
export type Release = 'old' | 'new' | 'held';

export type UpgradeFault = Extract<Fault, { kind: 'release' | 'raise' }>;

/**
 * - `add`, `add-learner`: a new member on an unused host.
 * - `promote`, `remove`, `remove-two`: changes of existing members.
 * - `swap`: a learner replaces a voter in one change, through a joint configuration, like `remove-two`.
 * - `lose`: a disk is lost for good, and its member is replaced by a new one.
 * - `wipe`: the data of a host is lost or damaged, and the host returns as a new member without the operator.
 */
export type MembershipFault = Extract<Fault, { kind: 'membership' }>;

export const membershipChanges = [
  'add',
  'add',
  'add-learner',
  'promote',
  'remove',
  'remove-two',
  'swap',
  'lose',
  'wipe',
  'wipe',
] as const;

/**
 * How a new leader fails. `isolate` blocks all its messages, `mute` those that it sends, `deafen` those that it
 * receives.
 */
export type Strike = 'crash' | 'power-loss' | 'pause' | 'isolate' | 'mute' | 'deafen';

/** Faults that happen at single times. */
export const scheduledFaultKinds = [
  'crash',
  'power-loss',
  'crash-all',
  'rolling-restart',
  'pause',
  'partition',
  'one-way',
  'broken-link',
  'slow-link',
  'reset',
  'disk-stall',
  'disk-full',
  'sync-failure',
  'write-failure',
  'misdirected-read',
  'bit-flip',
  'engine-failure',
  'state-damage',
  'clock-leap',
  'wall-clock-jump',
  'transfer',
  'ping-pong',
  'coup',
  'fade',
  'usurp',
  'waver',
  'membership',
  'accusation',
] as const satisfies readonly Fault['kind'][];

/** Faults that also happen at single times. They leave a member unhealthy, but at work. */
export const impairmentKinds = [
  'slow-disk',
  'stutter',
  'leader-link',
] as const satisfies readonly Fault['kind'][];

/** Faults that are on during the whole run. `clock-drift`: the hosts' clocks run at different rates. */
export const constantFaultKinds = [
  'loss',
  'duplication',
  'reordering',
  'retransmission',
  'flaky-connections',
  'clock-drift',
] as const;

export const faultKinds = [...scheduledFaultKinds, ...impairmentKinds, ...constantFaultKinds] as const;

export type FaultKind = (typeof faultKinds)[number];
export type ScheduledFaultKind = (typeof scheduledFaultKinds | typeof impairmentKinds)[number];

/** A fault in one line, for the story of a run. */
export function faultText(fault: Fault): string {
  const { kind, atMs: _atMs, ...rest } = fault;
  const details = Object.entries(rest).map(([name, value]) => `${name} ${detailText(name, value)}`);
  return [kind, ...details].join(', ');
}

function detailText(name: string, value: unknown): string {
  if (Array.isArray(value)) {
    return value.map((host) => `n${Number(host) + 1}`).join('+');
  }
  const isHost = typeof value === 'number' && (name === 'target' || name === 'to' || name === 'from');
  return isHost ? `n${value + 1}` : String(value);
}
