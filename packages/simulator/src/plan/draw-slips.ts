import type { RandomStream } from '@quorate/raft/testing';

/** How a timeline begins: on empty volumes, or from a snapshot that is restored on every host or on the first one. */
export type Beginning = 'bootstrap' | 'restore-each' | 'restore-one';

/** Some hosts run with other volumes for a while, and then get their own back. Hosts are numbered from 0. */
export type Swap = {
  /** The hosts that get other volumes, in the order in which they start. */
  readonly hosts: readonly number[];
  /** Whether the other hosts stay down meanwhile. */
  readonly areOthersDown: boolean;
  /** Whether a member of the second cluster is wiped and replaced, so that the two clusters have different member ids. */
  readonly replacesMember: boolean;
  /** The hosts that then start with their first volumes, in this order. */
  readonly back: readonly number[];
  /** Whether the first of these volumes has lost its log. */
  readonly losesLog: boolean;
};

/** Some hosts run on old copies of their volumes for a while. Then real volumes come back, and the operator keeps one side. */
export type OldCopies = {
  /** The hosts that are set back, in the order in which they start. */
  readonly hosts: readonly number[];
  /** When the copies are taken: while all hosts are stopped, at one moment while they run, or one after the other. */
  readonly taken: 'stopped' | 'together' | 'apart';
  /** What the other hosts do meanwhile: they keep running, start again, or stay down until their turn in `back`. */
  readonly others: 'run' | 'restart' | 'down';
  /** The hosts that then start with their real volumes, in this order. */
  readonly back: readonly number[];
  readonly keeps: 'real' | 'copies';
};

/** Staging and production have the same options, and so one cluster id and one backup URL. Staging starts first. */
export type SharedBackup = {
  /** When staging takes writes, as seen from production's bootstrap. Earlier ones are out of sight at that moment. */
  readonly writes: 'before' | 'after';
  readonly isDownAtStart: boolean;
};

export type Slip =
  | ({ readonly kind: 'shared-backup-url' } & SharedBackup)
  | ({ readonly kind: 'old-copies' } & OldCopies)
  | ({ readonly kind: 'missing-volumes' } & Swap)
  /** All hosts stop when one of those that come back has so many entries on its disk. */
  | ({ readonly kind: 'interrupted-bootstrap'; readonly entries: number } & Swap)
  | ({ readonly kind: 'second-restore'; readonly first: Beginning; readonly second: Beginning } & Swap)
  /** The second cluster has only the swapped hosts, other member ids, and maybe another cluster id and token. */
  | ({ readonly kind: 'reused-addresses'; readonly hasSameClusterId: boolean } & Swap)
  | { readonly kind: 'rollback'; readonly host: number };

export const slipKinds = [
  'missing-volumes',
  'interrupted-bootstrap',
  'second-restore',
  'reused-addresses',
  'rollback',
  'old-copies',
  'shared-backup-url',
] as const satisfies readonly Slip['kind'][];

export const slipTroubles = [
  'partition',
  'one-way',
  'disk-stall',
  'slow-disk',
  'disk-full',
  'sync-failure',
  'write-failure',
] as const;
export type SlipTrouble = (typeof slipTroubles)[number];

/** A mistake of the operator, and how the members are configured. */
export type SlipPlan = Slip & {
  /** Whether members without data believe that their cluster is new. Otherwise they find out, as with a cluster secret. */
  readonly isToldNew: boolean;
  /** Whether a member that cannot run with its data asks the cluster to replace it. */
  readonly replacesItself: boolean;
  /** The kinds of faults that happen meanwhile. Default: none. */
  readonly troubles?: readonly SlipTrouble[];
  /** Whether all members keep a continuous backup in one bucket. Default false. */
  readonly hasBackup?: boolean;
  /** Whether that bucket is a folder. Default false. */
  readonly isFolder?: boolean;
  /** Whether a process without the backup's options runs first on each empty volume. Default false. */
  readonly addsBackupLater?: boolean;
  /** The disk operation of a self-replacement, from 1, before which its host crashes. Only tests set it. */
  readonly replacementCrashStep?: number;
  /** Whether a second cluster has `--start-empty` at once. Default: it gets that when a member has refused to start. */
  readonly startsEmpty?: boolean;
};

/** What happens beside the slip. Partitions, faults of disks and a backup are drawn independently. */
export function drawSlipTroubles(random: RandomStream): Pick<SlipPlan, 'troubles' | 'hasBackup'> {
  const [ofLinks, ofDisks] = [random.chance(0.5), random.chance(0.5)];
  const disks = slipTroubles.slice(2).filter(() => ofDisks && random.chance(0.5));
  const links = ofLinks ? (['partition', 'partition', 'one-way'] as const) : [];
  return {
    troubles: [...links, ...disks],
    hasBackup: random.chance(0.4),
  };
}

/** Old copies have more variants than any other slip. */
const oldCopiesChance = 0.4;
const sharedBackupChance = 0.12;

export function drawSlips(random: RandomStream, members: number): SlipPlan {
  const slip = drawSlipOfVolumes(random, members);
  const options = {
    isFolder: random.chance(0.4),
    addsBackupLater: random.chance(0.5),
    startsEmpty: random.chance(0.5),
  };
  if (!random.chance(sharedBackupChance)) return { ...slip, ...options };
  const { isToldNew, replacesItself } = slip;
  const shared = { writes: random.pick(['before', 'after'] as const), isDownAtStart: random.chance(0.3) };
  return { kind: 'shared-backup-url', isToldNew, replacesItself, ...options, ...shared };
}

function drawSlipOfVolumes(random: RandomStream, members: number): SlipPlan {
  const isToldNew = random.chance(0.5);
  const replacesItself = random.chance(0.5) || !isToldNew;
  const settings = { isToldNew, replacesItself };
  // A rollback needs a peer that notices it.
  const kinds = slipKinds
    .filter((kind) => kind !== 'old-copies' && kind !== 'shared-backup-url')
    .filter((kind) => members > 1 || kind !== 'rollback');
  const other = random.pick([...kinds, 'missing-volumes'] as const);
  const swap = drawSwap(random, members, replacesItself);
  const kind = random.chance(oldCopiesChance) ? 'old-copies' : other;
  switch (kind) {
    case 'old-copies':
      return { kind, ...settings, ...drawOldCopies(random, members) };
    case 'missing-volumes':
      return { kind, ...settings, ...swap };
    case 'interrupted-bootstrap':
      return { kind, ...settings, ...drawSwapOfFewEntries(random, members, isToldNew) };
    case 'second-restore': {
      const restores = ['restore-each', 'restore-one'] as const;
      const [first, second] = [random.pick(restores), random.pick(restores)];
      // A wiped host that is told that it is new takes the cluster id of its options, and no restored member ever talks to it.
      return { kind, ...settings, ...swap, first, second, replacesMember: swap.replacesMember && !isToldNew };
    }
    case 'reused-addresses':
      return { kind, ...settings, ...swap, hasSameClusterId: random.chance(0.5) };
    case 'rollback':
      return { kind, ...settings, host: random.integer(members) };
  }
}

function drawOldCopies(random: RandomStream, members: number): OldCopies {
  const all = hostsOf(members);
  return {
    hosts: random.chance(0.4) ? random.shuffled(all) : someOf(random, all),
    taken: random.pick(['stopped', 'together', 'apart'] as const),
    others: random.pick(['run', 'restart', 'down'] as const),
    back: random.chance(0.4) ? random.shuffled(all) : someOf(random, all),
    keeps: random.pick(['real', 'copies'] as const),
  };
}

function drawSwap(random: RandomStream, members: number, replacesItself: boolean): Swap {
  const all = hostsOf(members);
  const hosts = random.chance(0.5) ? random.shuffled(all) : someOf(random, all);
  const areOthersDown = random.chance(0.4);
  const canReplace = replacesItself && hosts.length === members && members > 1;
  return {
    hosts,
    areOthersDown,
    replacesMember: random.chance(0.3) && canReplace,
    back: someOf(random, areOthersDown ? all : hosts),
    losesLog: random.chance(0.3) && canReplace,
  };
}

/**
 * Nobody may know yet who has run in the first cluster. An empty volume could then continue it under an old member id, which
 * is a rollback that no peer can notice. So its volumes return only to a second cluster that serves, and a host that was not
 * part of that one never returns together with one that was.
 */
function drawSwapOfFewEntries(
  random: RandomStream,
  members: number,
  isToldNew: boolean,
): Swap & { readonly entries: number } {
  const all = random.shuffled(hostsOf(members));
  const hosts = isToldNew && random.chance(0.7) ? all.slice(0, (members + 1) / 2) : all;
  const back = someOf(random, hosts.length < members ? all.slice(hosts.length) : all);
  const entries = random.pick([2, 3, 3, 3, 4, 6]);
  return { hosts, areOthersDown: true, replacesMember: false, back, losesLog: false, entries };
}

function hostsOf(members: number): readonly number[] {
  return Array.from({ length: members }, (_, host) => host);
}

/** At least one of the hosts, in any order. */
function someOf(random: RandomStream, hosts: readonly number[]): readonly number[] {
  return random.shuffled(hosts).slice(0, 1 + random.integer(hosts.length));
}
