import {
  BackupError,
  type BackupObject,
  type ChainId,
  type ChainPoint,
  objectName,
  spansOf,
} from '@quorate/backup';
import type { Driver } from '../driver/driver.ts';
import type { BackupOptions } from '../options/backup-options.ts';
import { type AppliedLog, witnessMaxEntries } from './applied-log.ts';
import type { ChainTimelines } from './chain-timelines.ts';
import { allOf, listChains, listObjects, type Stored } from './chain-names.ts';
import type { Attempt } from './job.ts';

/** A chain of this member's timeline, as far as the member knows the chain. */
export type OwnChain = {
  readonly id: ChainId;
  /** The oldest snapshot, or null. */
  start: ChainPoint | null;
  end: ChainPoint;
  /** The end at the last listing. */
  readonly listedThrough: number;
  /** The first entry that another member needs to prove that the chain is its own. */
  proofIndex: number;
  /** The newest snapshot. Null if none leads to `end`, so that `end` cannot be restored. */
  snapshot: { readonly wallMs: number; readonly sizeBytes: number } | null;
  /** The segments since that snapshot. */
  segments: number;
  segmentBytes: number;
  /** Whether the chain goes on beyond what this member has applied. */
  readonly isAhead: boolean;
};

/**
 * The most chains that a search examines, at two listings each. Every copy of this cluster leaves a chain, and so does
 * every timeline without an id.
 */
export const examinedMax = 8;

/**
 * Finds the chain that this member may continue. A different history id rules a chain out, but only the log can prove
 * that a chain is this cluster's, because a copy of the cluster has the same id.
 */
export class ChainFinder {
  /** The chains that this member has begun, or has proved to be of its timeline. */
  readonly own = new Set<string>();
  /**
   * The end of a chain that this member could not judge, for example because a snapshot has replaced its log. Used only
   * for the status.
   */
  unproven: ChainPoint | null = null;
  /** The last chain of this cluster id at the last search, whatever its timeline. */
  newest: string | undefined;
  /** The chains that hold another timeline, or that this member's key does not decrypt. */
  readonly #refused = new Set<string>();
  readonly #driver: Driver;
  readonly #options: BackupOptions;
  readonly #log: AppliedLog;
  readonly #timelines: ChainTimelines;

  constructor(driver: Driver, options: BackupOptions, log: AppliedLog, timelines: ChainTimelines) {
    this.#driver = driver;
    this.#options = options;
    this.#log = log;
    this.#timelines = timelines;
  }

  /** The chain of this member's timeline that reaches farthest, or null. */
  async find(known: OwnChain | null, attempt: Attempt): Promise<OwnChain | null> {
    const { clusterId } = this.#driver.options;
    const listed = await listChains(this.#options.bucket, clusterId, attempt);
    this.newest = listed.at(-1);
    if (listed.length > 0) await this.#timelines.refresh(attempt);
    const chains = listed
      .filter((chain) => !this.#refused.has(chain) && !this.#timelines.isOfOther(chain))
      .filter((chain, at, all) => at >= all.length - examinedMax || chain === known?.id.chain);
    const results = await Promise.allSettled(
      chains.map(async (chain) => this.examine({ clusterId, chain }, known, attempt)),
    );
    let best: OwnChain | null = null;
    for (const result of results) {
      if (result.status === 'rejected') throw result.reason;
      if (result.value !== null && (best === null || isBetter(result.value, best))) best = result.value;
    }
    // The cluster has gone on in another chain, so this member will never prove the rest of a chain that is still
    // ahead.
    for (const result of results) {
      if (result.status === 'fulfilled' && result.value?.isAhead === true && result.value !== best)
        this.own.delete(result.value.id.chain);
    }
    return best;
  }

  /**
   * Updates a known chain with one listing from its known end. Returns null unless the chain is unchanged or has simply
   * grown. After null, the caller must use `examine`.
   */
  async follow(known: OwnChain, attempt: Attempt): Promise<OwnChain | null> {
    const range = { kind: 'segment', fromIndex: known.listedThrough } as const;
    const listed = await allOf(listObjects(this.#options.bucket, known.id, range, attempt));
    const segments = listed.filter((object) => object.kind === 'segment');
    const isLine = segments.every(({ firstIndex, previousLink }, at) => {
      const before = segments[at - 1];
      if (before === undefined) return firstIndex <= known.listedThrough + 1;
      return before.index + 1 === firstIndex && before.link === previousLink;
    });
    const end = segments.at(-1);
    if (!isLine || end === undefined || end.index > this.#driver.store.appliedIndex) return null;
    const added = segments.filter(({ index }) => index > known.end.index);
    const isOwn =
      added.length === 0 ? end.link === known.end.link : (await this.#log.judge(end, attempt)) === 'own';
    if (!isOwn) return null;
    return {
      ...known,
      end,
      listedThrough: end.index,
      proofIndex: end.firstIndex,
      segments: known.segments + added.length,
      segmentBytes: added.reduce((sum, { sizeBytes }) => sum + sizeBytes, known.segmentBytes),
      isAhead: false,
    };
  }

  /**
   * The state of a chain, or null if it cannot be proved to be of this member's timeline. The end of `known` needs no
   * proof.
   */
  async examine(id: ChainId, known: OwnChain | null, attempt: Attempt): Promise<OwnChain | null> {
    const { bucket } = this.#options;
    const snapshots = await allOf(listObjects(bucket, id, { kind: 'snapshot' }, attempt));
    const snapshot = snapshots.at(-1);
    const fromIndex = snapshot?.index ?? 0;
    const segments = await allOf(listObjects(bucket, id, { kind: 'segment', fromIndex }, attempt));
    const objects = snapshot === undefined ? segments : [snapshot, ...segments];
    const isAhead = await this.#isAhead(objects.at(-1)?.index ?? 0);
    attempt.progressed();
    const { appliedIndex } = this.#driver.store;
    const end = objects.findLast(({ index }) => index <= appliedIndex);
    if (isAhead === 'foreign')
      return this.refuse(id.chain, 'it has entries that this cluster has not committed');
    if (end === undefined) return null;
    const isKnown =
      known?.id.chain === id.chain && known.end.index === end.index && known.end.link === end.link;
    const verdict = isKnown ? 'own' : await this.#log.judge(end, attempt);
    if (verdict === 'unknown') {
      if (end.index > (this.unproven?.index ?? 0)) this.unproven = end;
      return null;
    }
    if (verdict === 'foreign' || (await this.#isForked(end, segments, attempt))) {
      return this.refuse(id.chain, 'another cluster with the same id has written to it');
    }
    if (!this.own.has(id.chain) && !(await this.#opens(end, attempt))) return null;
    this.own.add(id.chain);
    const later = segments.filter(({ index }) => index > fromIndex);
    const { stranded } = spansOf(
      objects.filter((object) => object.kind === 'snapshot'),
      later.filter((object) => object.kind === 'segment'),
    );
    return {
      id,
      start: snapshots[0] ?? null,
      end,
      listedThrough: end.index,
      proofIndex: end.kind === 'segment' ? end.firstIndex : end.index - witnessMaxEntries,
      snapshot: stranded.length === 0 ? (snapshot ?? null) : null,
      segments: later.length,
      segmentBytes: later.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
      isAhead: isAhead === 'yes',
    };
  }

  /** A leader that has caught up after the listing has applied all that its cluster can have uploaded. */
  async #isAhead(index: number): Promise<'no' | 'yes' | 'foreign'> {
    const { core, store, clock, electionTimeoutMs } = this.#driver;
    if (index <= store.appliedIndex) return 'no';
    if (core.role !== 'leader') return 'yes';
    await this.#driver.catchUp({ deadlineMs: clock.monotonicMs() + 5 * electionTimeoutMs });
    return index <= store.appliedIndex ? 'no' : 'foreign';
  }

  /**
   * A segment that does not lead to `end` is from a deposed leader, or from a copy of this cluster that has diverged.
   */
  async #isForked(end: BackupObject, segments: readonly Stored[], attempt: Attempt): Promise<boolean> {
    let { index, link } = end;
    for (const segment of segments.toReversed()) {
      if (segment.kind !== 'segment' || segment.index > end.index) continue;
      if (segment.index === index && segment.link === link) {
        index = segment.firstIndex - 1;
        link = segment.previousLink;
      } else if ((await this.#log.judge(segment, attempt)) === 'foreign') {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether this member's key decrypts the object. A chain must have a single key, because a restore is given only one.
   */
  async #opens(object: BackupObject, { signal }: Attempt): Promise<boolean> {
    const { bucket, sealer } = this.#options;
    const name = objectName(object);
    try {
      for await (const _ of sealer.open(name, bucket.read(name, signal))) break;
      return true;
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      this.refuse(object.chain, error.message);
      return false;
    }
  }

  /** From now on, this member neither continues nor removes the chain. */
  refuse(chain: string, reason: string): null {
    this.own.delete(chain);
    if (this.#refused.has(chain)) return null;
    this.#refused.add(chain);
    const { logger = this.#driver.logger } = this.#options;
    logger.warn({ chain }, `does not continue or remove the backup chain ${chain}: ${reason}`);
    return null;
  }
}

function isBetter(chain: OwnChain, other: OwnChain): boolean {
  if (chain.end.index !== other.end.index) return chain.end.index > other.end.index;
  return chain.snapshot !== null || other.snapshot === null;
}
