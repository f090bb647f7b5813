import { replaces, type ChainId, objectName } from '@quorate/backup';
import type { MonotonicMs } from '@quorate/raft';
import type { Driver } from '../driver/driver.ts';
import type { BackupOptions } from '../options/backup-options.ts';
import type { ClusterClock } from '../time/cluster-clock.ts';
import { removalTimeMs } from '../time/clock-policies.ts';
import type { ChainTimelines } from './chain-timelines.ts';
import { allOf, listChains, listObjects, type Stored } from './chain-names.ts';
import type { Attempt } from './job.ts';
import { Succession } from './succession.ts';

/** History is removed at most so many times as fast as time passes. That leaves time to notice a wrong clock. */
const speedMax = 4;
/** A snapshot with its segments counts as at most this much history, so that a long idle period does not delay the removal. */
const generationMaxMs = 24 * 3_600_000;

type Listed = { readonly id: ChainId; readonly snapshots: readonly Stored[] };

/** Removes what no moment of the retention period needs, and only from chains of this cluster's timeline. */
export class Retention {
  readonly #driver: Driver;
  readonly #wallClock: ClusterClock;
  readonly #options: BackupOptions;
  readonly #timelines: ChainTimelines;
  /** How much history may be removed now. */
  #creditMs = 0;
  #creditedAtMs: MonotonicMs;

  constructor(driver: Driver, wallClock: ClusterClock, options: BackupOptions, timelines: ChainTimelines) {
    this.#driver = driver;
    this.#wallClock = wallClock;
    this.#options = options;
    this.#timelines = timelines;
    this.#creditedAtMs = driver.clock.monotonicMs();
  }

  /**
   * `own` are chains that are known to be of this timeline. The caller runs this every `everyMs`. Resolves with the
   * snapshots that `current` keeps.
   */
  async run(
    current: ChainId,
    own: ReadonlySet<string>,
    everyMs: number,
    attempt: Attempt,
  ): Promise<readonly Stored[]> {
    const nowMs = this.#driver.clock.monotonicMs();
    this.#creditMs = Math.min(this.#creditMs + speedMax * (nowMs - this.#creditedAtMs), speedMax * everyMs);
    this.#creditedAtMs = nowMs;
    // This comes first, because a bucket that refuses removals makes the rest fail.
    await new Succession(this.#driver, this.#options).disputeClaims(attempt);
    const chains = await this.#ownChains(current, own, attempt);
    const cutoffMs = removalTimeMs(await this.#wallClock.measure()) - this.#options.retentionMs;
    let kept: readonly Stored[] = [];
    for (const [at, chain] of chains.entries()) {
      const bases = chains
        .slice(at + 1)
        .flatMap(({ snapshots }) => snapshots.filter(({ wallMs }) => wallMs <= cutoffMs));
      kept = await this.#trim(chain, cutoffMs, attempt);
      if (bases.length > 0 && kept.length <= 1)
        await this.#removeRest({ ...chain, snapshots: kept }, bases, attempt);
    }
    return kept;
  }

  /** The oldest first, and `current` last. */
  async #ownChains(current: ChainId, known: ReadonlySet<string>, attempt: Attempt): Promise<Listed[]> {
    const { bucket } = this.#options;
    const own = [current.chain];
    const listed = await listChains(bucket, current.clusterId, attempt);
    if (listed.length > 1) await this.#timelines.refresh(attempt);
    for (const chain of listed.toReversed()) {
      if (this.#timelines.isOfOther(chain)) continue;
      const isOwn = known.has(chain) || own.some((later) => replaces(later, chain));
      if (isOwn && chain !== current.chain) own.unshift(chain);
    }
    const chains: Listed[] = [];
    for (const chain of own) {
      const id = { clusterId: current.clusterId, chain };
      chains.push({ id, snapshots: await allOf(listObjects(bucket, id, { kind: 'snapshot' }, attempt)) });
    }
    return chains;
  }

  /** Removes the objects that precede the newest snapshot older than the cutoff. Returns the remaining snapshots. */
  async #trim({ id, snapshots }: Listed, cutoffMs: number, attempt: Attempt): Promise<readonly Stored[]> {
    const nowMs = cutoffMs + this.#options.retentionMs;
    let kept = snapshots;
    for (;;) {
      const [oldest, ...later] = kept;
      if (oldest === undefined) return kept;
      // Timestamps in the future, and timestamps that go back, are from wrong clocks. Use the next snapshot with a
      // plausible timestamp instead.
      const fromMs = oldest.wallMs <= nowMs ? oldest.wallMs : 0;
      const next = later.find(({ wallMs }) => wallMs >= fromMs && wallMs <= nowMs);
      if (next === undefined || next.wallMs > cutoffMs || !this.#spend(next.wallMs - oldest.wallMs)) {
        // The segment that ends with the snapshot stays, because a new leader may need it to recognize the chain.
        await this.#removeSegmentsBefore(id, oldest.index, attempt);
        return kept;
      }
      await this.#remove(oldest, attempt);
      kept = kept.slice(1);
    }
  }

  /** Removes the rest of a given-up chain, if a later chain has a snapshot from after its end and before the cutoff. */
  async #removeRest({ id, snapshots }: Listed, bases: readonly Stored[], attempt: Attempt): Promise<void> {
    const [snapshot] = snapshots;
    let end = snapshot;
    const fromIndex = snapshot?.index ?? 0;
    for await (const segment of listObjects(
      this.#options.bucket,
      id,
      { kind: 'segment', fromIndex },
      attempt,
    ))
      end = segment;
    if (end === undefined || !bases.some(({ index }) => index >= end.index)) return;
    if (!this.#spend(end.wallMs - (snapshot ?? end).wallMs)) return;
    if (snapshot !== undefined) await this.#remove(snapshot, attempt);
    await this.#removeSegmentsBefore(id, end.index + 1, attempt);
    await this.#timelines.remove(id.chain, attempt);
  }

  #spend(historyMs: number): boolean {
    if (this.#creditMs <= 0) return false;
    this.#creditMs -= Math.min(Math.max(0, historyMs), generationMaxMs);
    return true;
  }

  async #removeSegmentsBefore(id: ChainId, index: number, attempt: Attempt): Promise<void> {
    for await (const segment of listObjects(this.#options.bucket, id, { kind: 'segment' }, attempt)) {
      if (segment.index >= index) return;
      await this.#remove(segment, attempt);
    }
  }

  async #remove(object: Stored, attempt: Attempt): Promise<void> {
    attempt.progressed();
    await this.#options.bucket.remove(objectName(object), attempt.signal);
  }
}
