import {
  BackupError,
  type Chain,
  parseObjectName,
  parseTimelineRecord,
  readCatalog,
  type Span,
} from '@quorate/backup';
import type { BackupReader, ChainFilter } from '@quorate/backup/reader';
import { seededRandom } from '@quorate/raft/testing';
import { type BackupOptions, emptyRevision, type StartOutcome } from '@quorate/replica';
import { openMemoryReader, plainSealer } from '@quorate/replica/testing/plain-backup';
import type { Identity } from '@quorate/storage';
import { strictObserver } from '../backup/drill.ts';
import { SimulatedBucket } from '../backup/simulated-bucket.ts';
import type { OneTimeline } from '../checkers/one-timeline.ts';
import type { Life } from '../host/life.ts';
import { wallOriginMs } from '../host/simulated-clock.ts';
import { drawBackup } from '../plan/draw-backup.ts';
import type { BackupPlan } from '../plan/plan.ts';
import { keysOf } from './slip-judge.ts';
import type { SlipWorld } from './slip-world.ts';
import type { Volume } from './volume.ts';

/** Old copies and real members may both have continued a chain. A restore then follows one of them, and says so. */
const forkObserver: typeof strictObserver = {
  ...strictObserver,
  warn(message) {
    if (!message.includes('such as a copy of the cluster')) strictObserver.warn(message);
  },
};

/** The writes at the end of a span, and the process that has begun its chain. */
export type RestoredSpan = {
  readonly chain: string;
  readonly writes: readonly string[];
  readonly beganBy: Life | undefined;
};

/** The one bucket to which the members of all timelines upload, because all have the same options. */
export class SlipBackup {
  readonly bucket: SimulatedBucket;
  readonly #world: SlipWorld;
  readonly #plan: BackupPlan;
  readonly #timelines: Pick<OneTimeline, 'observe' | 'acknowledged'>;
  /** The writes that a restore gives, by chain and log index. */
  readonly #restored = new Map<string, readonly string[]>();

  constructor(world: SlipWorld, timelines: Pick<OneTimeline, 'observe' | 'acknowledged'>) {
    this.#world = world;
    this.#plan = drawBackup(seededRandom(world.plan.seed, 'slips.backup'), world.plan, true);
    this.#timelines = timelines;
    const random = seededRandom(world.plan.seed, 'slips.bucket');
    this.bucket = new SimulatedBucket(this.#plan, world.kernel, world.trace, random);
  }

  get restores(): number {
    return this.#restored.size;
  }

  optionsOf(host: number, life: Life): BackupOptions {
    const { retentionMs, limits } = this.#plan;
    const bucket = {
      ...this.bucket.connect(host, life),
      ...(this.#world.slips.isFolder === true && { url: 'file:///backup' }),
    };
    return { bucket, sealer: plainSealer(), retentionMs, limits };
  }

  /** Checks a refusal, and notes whether a bootstrap can be the cause of an alarm. */
  decided(volume: Volume, outcome: StartOutcome): void {
    const { slips, report } = this.#world;
    const hasWrites = this.bucket.ever.objects
      .keys()
      .some((name) => (parseObjectName(name)?.revision ?? 0) > emptyRevision);
    if (outcome.kind === 'refuse' && outcome.code === 'backup-exists' && !hasWrites)
      report({
        property: 'false-alarm',
        explanation: `${volume.name} refuses to start beside a backup without writes`,
      });
    // An earlier write may still be on its way to the bucket.
    if (outcome.kind === 'bootstrap' && outcome.passed.length > 0 && slips.isFolder === true)
      volume.hasMissedBackup = hasWrites || this.#timelines.acknowledged.size > 0;
  }

  /** Checks that the bucket has had another timeline than the directory's. */
  refused(volume: Volume, { history }: Identity): void {
    const records = [...this.bucket.ever.objects.keys()].flatMap((name) => parseTimelineRecord(name) ?? []);
    if (records.some(({ historyId }) => historyId !== history?.id)) return;
    const explanation = `${volume.name} refuses to start beside the backup of its own history`;
    this.#world.report({ property: 'false-alarm', explanation });
  }

  /** Whether one restore gives all these writes. Restores the end of every span, which must be a state of one timeline. */
  async has(writes: readonly string[]): Promise<boolean> {
    const ends = await this.#ends();
    return ends.some(({ own }) => writes.every((key) => own.includes(key)));
  }

  /** What the restores give, in the order of their chains. */
  async spans(): Promise<readonly RestoredSpan[]> {
    return (await this.#ends())
      .toSorted((one, other) => one.chain.localeCompare(other.chain))
      .map(({ chain, own }) => ({
        chain,
        writes: own,
        beganBy: this.bucket.changes.find(({ name }) => parseObjectName(name)?.chain === chain)?.life,
      }));
  }

  /** If several timelines of a cluster id have writes in the bucket, the operator must be asked to choose. */
  async checkChoice(): Promise<void> {
    const written = (await this.#ends()).filter(({ own }) => own.length > 0);
    for (const [clusterId, ends] of Map.groupBy(written, (end) => end.clusterId)) {
      if (new Set(ends.map(({ own }) => own[0])).size === 1) continue;
      const reader = await this.#open({ clusterId });
      try {
        const { chain } = await reader.locate({ kind: 'newest' });
        const explanation = `a restore takes the chain ${chain.chain} without asking, although several histories have writes`;
        this.#world.report({ property: 'backup-histories', explanation });
      } catch (error) {
        if (!(error instanceof BackupError)) throw error;
      }
    }
  }

  async #open(filter: ChainFilter): Promise<BackupReader> {
    const nowMs = wallOriginMs + this.#world.kernel.nowUs / 1000;
    return openMemoryReader(this.bucket.content, { ...filter, nowMs });
  }

  async #ends(): Promise<
    readonly { readonly clusterId: bigint; readonly chain: string; readonly own: readonly string[] }[]
  > {
    const ends = [];
    for (const chain of (await readCatalog(this.bucket.content)).chains) {
      for (const span of chain.spans) {
        const name = `${chain.chain} at entry ${span.end.index}`;
        const own = this.#restored.get(name) ?? (await this.#restore(name, chain, span));
        this.#restored.set(name, own);
        ends.push({ clusterId: chain.clusterId, chain: chain.chain, own });
      }
    }
    return ends;
  }

  async #restore(
    name: string,
    { clusterId, chain, historyId }: Chain,
    { end }: Span,
  ): Promise<readonly string[]> {
    const reader = await this.#open({ clusterId, chain });
    await using scratchStore = await reader.openStore(
      await reader.locate({ kind: 'index', index: end.index }),
      this.#world.slips.kind === 'old-copies' ? forkObserver : strictObserver,
    );
    return this.#timelines.observe({
      who: `the backup ${name}`,
      clusterId,
      historyId,
      keys: keysOf(scratchStore.store),
    });
  }
}
