import { type RandomStream, seededRandom } from '@quorate/raft/testing';
import { type FileDamage, fileDamages } from '../system/harness/file-damage.ts';

/** A member by its position, or the leader at the start of the fault. */
export type Target = number | 'leader';

/**
 * What happens to data during a partition.
 *
 * - `late`: the data arrives when the fault ends.
 * - `lost`: the data is lost, and the connections break when the fault ends.
 * - `refused`: the connections break at once, and new ones fail.
 */
export type Cut = 'late' | 'lost' | 'refused';

export type Fault = {
  /** The time since the start of the faults. */
  readonly atMs: number;
} & FaultBody;

export type FaultBody =
  /** SIGKILL, and a start after a while. */
  | { readonly kind: 'kill'; readonly target: Target; readonly downMs: number }
  | { readonly kind: 'kill-all'; readonly downMs: number }
  /** SIGTERM and a start, like a restart by an operator. */
  | { readonly kind: 'restart'; readonly target: Target; readonly downMs: number }
  /** Restarts one member after the other, each when the one before it serves requests again. */
  | { readonly kind: 'rolling-restart' }
  /** SIGSTOP, and later SIGCONT. */
  | { readonly kind: 'pause'; readonly target: Target; readonly forMs: number }
  /** Data between these members and all others is blocked. */
  | {
      readonly kind: 'partition';
      readonly group: readonly number[];
      readonly cut: Cut;
      readonly forMs: number;
    }
  /** The leader is cut off with a minority, while clients still reach them. */
  | { readonly kind: 'isolate-leader'; readonly cut: Cut; readonly forMs: number }
  /** Data from one member to the others (`out`) or from them to it (`in`) is blocked. */
  | {
      readonly kind: 'one-way';
      readonly target: Target;
      readonly direction: 'in' | 'out';
      readonly cut: 'late' | 'lost';
      readonly forMs: number;
    }
  /** Data between two members is blocked. */
  | {
      readonly kind: 'broken-link';
      readonly pair: readonly [number, number];
      readonly cut: Cut;
      readonly forMs: number;
    }
  /** Data from one member to the others arrives late. */
  | { readonly kind: 'delay'; readonly target: Target; readonly delayMs: number; readonly forMs: number }
  /** The rate from one member to the others is limited. */
  | {
      readonly kind: 'slow';
      readonly target: Target;
      readonly bytesPerSecond: number;
      readonly forMs: number;
    }
  /** All connections of one member break, including those of clients. */
  | { readonly kind: 'reset'; readonly target: Target }
  /** Answers of one member to clients are blocked. */
  | {
      readonly kind: 'lost-answers';
      readonly target: Target;
      readonly cut: 'late' | 'lost';
      readonly forMs: number;
    }
  /** SIGKILL, and a start with a damaged index file. */
  | {
      readonly kind: 'damage-index';
      readonly target: Target;
      readonly damage: FileDamage;
      readonly percent: number;
    }
  /** A follower falls behind. The leader is killed when it has offered a half-written snapshot. */
  | { readonly kind: 'kill-source'; readonly downMs: number }
  /** The same, but the worker threads of all members are killed instead, and again during the installation. */
  | { readonly kind: 'kill-threads' };

export type FaultKind = Fault['kind'];

export const faultKinds = [
  'kill',
  'kill-all',
  'restart',
  'rolling-restart',
  'pause',
  'partition',
  'isolate-leader',
  'one-way',
  'broken-link',
  'delay',
  'slow',
  'reset',
  'lost-answers',
  'damage-index',
  'kill-source',
  'kill-threads',
] as const satisfies readonly FaultKind[];

/** The kinds of faults that need at least two members. */
const needOthers: ReadonlySet<FaultKind> = new Set<FaultKind>([
  'partition',
  'isolate-leader',
  'one-way',
  'broken-link',
  'delay',
  'slow',
  'kill-source',
  'kill-threads',
]);

/** The kinds of faults that need a large store. A small one has no index file, and writes a snapshot at once. */
export const needKeys: ReadonlySet<FaultKind> = new Set<FaultKind>([
  'damage-index',
  'kill-source',
  'kill-threads',
]);
export const largeStoreMinKeys = 50_000;

/** The mean time between the starts of faults. Some faults then overlap, and others do not. */
const meanGapMs = 2_500;
const shortestGapMs = 100;
/** A large store needs longer to recover. At the pace of a small one, it would answer hardly any call. */
const gapMsPerKey = 0.03;

/** Draws faults of these kinds. The same arguments give the same schedule. */
export function drawSchedule(options: {
  readonly seed: number;
  readonly members: number;
  /** The size of the store. */
  readonly keys: number;
  readonly durationMs: number;
  readonly kinds: readonly FaultKind[];
}): readonly Fault[] {
  const kinds = options.kinds
    .filter((kind) => options.members > 1 || !needOthers.has(kind))
    .filter((kind) => options.keys >= largeStoreMinKeys || !needKeys.has(kind));
  if (kinds.length === 0) {
    return [];
  }
  const random = seededRandom(options.seed, 'chaos.faults');
  const gapMs = meanGapMs + options.keys * gapMsPerKey;
  const faults: Fault[] = [];
  for (;;) {
    const previousMs = faults.at(-1)?.atMs ?? 0;
    const atMs = previousMs + shortestGapMs + Math.round(random.exponential(gapMs - shortestGapMs));
    if (atMs >= options.durationMs) {
      return faults;
    }
    faults.push({ atMs, ...drawBody(random.pick(kinds), options.members, random) });
  }
}

function drawBody(kind: FaultKind, members: number, random: RandomStream): FaultBody {
  const target = random.chance(0.5) ? 'leader' : random.integer(members);
  const forMs = random.between(300, 4_000);
  const cut = random.pick(['late', 'lost', 'refused'] as const);
  const silentCut = random.pick(['late', 'lost'] as const);
  const downMs = random.pick([0, 200, 1_000, 3_000]);
  switch (kind) {
    case 'kill':
    case 'restart':
      return { kind, target, downMs };
    case 'kill-all':
    case 'kill-source':
      return { kind, downMs };
    case 'rolling-restart':
    case 'kill-threads':
      return { kind };
    case 'damage-index':
      return { kind, target, damage: random.pick(fileDamages), percent: random.integer(100) };
    case 'pause':
      return { kind, target, forMs };
    case 'partition': {
      const size = random.between(1, Math.max(1, Math.floor(members / 2)));
      const group = random.shuffled(positions(members)).slice(0, size);
      return { kind, group: group.toSorted((one, other) => one - other), cut, forMs };
    }
    case 'isolate-leader':
      return { kind, cut, forMs };
    case 'one-way':
      return { kind, target, direction: random.pick(['in', 'out'] as const), cut: silentCut, forMs };
    case 'broken-link': {
      const [one = 0, other = 0] = random.shuffled(positions(members));
      return { kind, pair: [one, other], cut, forMs };
    }
    case 'delay':
      return { kind, target, delayMs: random.pick([20, 100, 400]), forMs };
    case 'slow':
      return { kind, target, bytesPerSecond: random.pick([2_000, 20_000, 100_000]), forMs };
    case 'reset':
      return { kind, target };
    case 'lost-answers':
      return { kind, target, cut: silentCut, forMs };
  }
}

function positions(count: number): number[] {
  return Array.from({ length: count }, (_, position) => position);
}

/** Describes a fault in one line, with the names of members. */
export function faultText(fault: Fault): string {
  const { kind, atMs, ...rest } = fault;
  const details = Object.entries(rest).map(([name, value]) => `${name} ${detailText(name, value)}`);
  return `${(atMs / 1000).toFixed(1)} s: ${[kind, ...details].join(', ')}`;
}

function detailText(name: string, value: unknown): string {
  if (Array.isArray(value)) {
    return value.map(memberName).join('+');
  }
  return name === 'target' && typeof value === 'number' ? memberName(value) : String(value);
}

export function memberName(position: number): string {
  return `m${position + 1}`;
}
