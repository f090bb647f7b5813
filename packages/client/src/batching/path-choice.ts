import type { Clock } from '../clock.ts';

/**
 * The two paths for a write without a result: to all voters in one round trip, or to the leader like any other write.
 */
export type Path = 'voters' | 'leader';

/** A trial takes each path for at least this long, and for at least this many writes. */
const sampleMs = 120;
const sampleWrites = 4;
/** Writes at the start of a sample do not count, because the cluster still works on the other path's writes. */
const settlingMs = 40;
/**
 * After `intervalMinWrites` writes, the first trial begins at the next multiple of `intervalMinMs`. With each trial,
 * both grow by the factor `growth`, up to `spacingMax` times these values.
 */
const intervalMinMs = 250;
const intervalMinWrites = 8;
const growth = 4;
const spacingMax = 16;
/**
 * The voters' path costs the cluster more, so the client leaves it when its latency is close to the leader's. The
 * client returns only when it is clearly faster. This hysteresis keeps noisy trials from flipping the path.
 */
const leaveRatio = 0.95;
const returnRatio = 0.85;
/** A process pause or an election distorts a trial, so the measured ratio is clamped to this factor. */
const ratioMax = 2;

/** The durations of the writes that a trial sends on one path. */
export class Sample {
  readonly path: Path;
  readonly #beginMs: number;
  #begun = 0;
  #ended = 0;
  #totalMs = 0;

  constructor(path: Path, beginMs: number) {
    this.path = path;
    this.#beginMs = beginMs;
  }

  get hasOpenWrites(): boolean {
    return this.#ended < this.#begun;
  }

  get meanMs(): number {
    return this.#totalMs / this.#ended;
  }

  needsWrites(nowMs: number): boolean {
    return nowMs < this.#beginMs + sampleMs || this.#begun < sampleWrites;
  }

  isSettling(nowMs: number): boolean {
    return nowMs < this.#beginMs + settlingMs;
  }

  begin(): void {
    this.#begun += 1;
  }

  /** Call it once for each `begin`. */
  end(durationMs: number): void {
    this.#ended += 1;
    this.#totalMs += durationMs;
  }
}

/**
 * Chooses the quicker path. Now and then a trial sends all writes to the leader for a moment, and then all to the
 * voters.
 *
 * Trials begin at round times of day, so that all clients of a cluster make them together. If CPU is the bottleneck, a
 * client that tried the voters alone would overtake the other clients and find that path quicker, although all are
 * slower when all take it. A wrong clock can only make the choice worse.
 */
export class PathChoice {
  readonly #clock: Clock;
  #chosen: Path = 'voters';
  /** The duration of a write to the voters, divided by that of a write to the leader. The last trial counts half. */
  #ratio: number | null = null;
  #spacing = 1;
  #writesSinceTrial = 0;
  #trialAtMs = Infinity;
  #trial: { readonly leader: Sample; readonly voters: Sample } | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The path for the next write. If the result is a `Sample`, the write should take its path and be recorded in it. */
  next(): Path | Sample {
    const nowMs = this.#clock.nowMs();
    if (this.#trial === null && !this.#isTrialDue(nowMs)) return this.#chosen;
    const { leader, voters } = (this.#trial ??= {
      leader: new Sample('leader', this.#trialAtMs),
      voters: new Sample('voters', this.#trialAtMs + sampleMs),
    });
    const sample = leader.needsWrites(nowMs) ? leader : voters;
    if (sample.needsWrites(nowMs)) return sample.isSettling(nowMs) ? sample.path : sample;
    if (!leader.hasOpenWrites && !voters.hasOpenWrites) this.#endTrial(voters.meanMs, leader.meanMs);
    return this.#chosen;
  }

  #isTrialDue(nowMs: number): boolean {
    this.#writesSinceTrial += 1;
    if (this.#writesSinceTrial === intervalMinWrites * this.#spacing) {
      const intervalMs = intervalMinMs * this.#spacing;
      this.#trialAtMs = nowMs + intervalMs - (this.#clock.dateMs() % intervalMs);
    }
    return nowMs >= this.#trialAtMs;
  }

  #endTrial(votersMs: number, leaderMs: number): void {
    // Both are 0 on a clock that stands still.
    const measured = votersMs === leaderMs ? 1 : votersMs / leaderMs;
    const bounded = Math.min(Math.max(measured, 1 / ratioMax), ratioMax);
    this.#ratio = Math.sqrt(bounded * (this.#ratio ?? bounded));
    if (this.#ratio > leaveRatio) this.#chosen = 'leader';
    if (this.#ratio < returnRatio) this.#chosen = 'voters';
    this.#spacing = Math.min(this.#spacing * growth, spacingMax);
    this.#writesSinceTrial = 0;
    this.#trialAtMs = Infinity;
    this.#trial = null;
  }
}
