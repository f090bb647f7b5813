import { createHash } from 'node:crypto';
import { BackupError } from '../format/backup-error.ts';
import { type Chain, keptFrom, readCatalog, type Span } from '../format/catalog.ts';
import { chainPrefix, objectName, type SegmentObject, type SnapshotObject } from '../format/object-name.ts';
import type { BackupReader } from './backup-reader.ts';
import { type BackupSource, fetchSegment, snapshotContent } from './chain-reader.ts';
import { gapsOf } from './choose-span.ts';
import { Replay, type ReplayObserver } from './replay.ts';
import { ScratchStore } from './scratch-store.ts';

export type Verification = {
  readonly chain: Chain;
  /** The objects that were read: all that have not expired meanwhile, or none if the key does not open the chain. */
  readonly objects: number;
  /** The snapshots whose SHA-256 equals that of the state which the objects before them lead to. */
  readonly matchingSnapshots: number;
  /** The runs of revisions that were restored. */
  readonly restored: readonly { readonly from: number; readonly to: number }[];
  readonly problems: readonly string[];
};

/**
 * Reads every object of a chain, and restores each span into a scratch store from its start to its end. What retention removes
 * meanwhile is no problem. Rejects if the bucket fails.
 */
export async function verifyChain(
  reader: BackupReader,
  chain: Chain,
  progress: ReplayObserver['progress'],
): Promise<Verification> {
  const first = await verifyListed(reader, chain, progress);
  if (!isOvertaken(first)) return first;
  const { bucket, signal } = reader.source;
  const [current] = (await readCatalog(bucket, chainPrefix(chain), signal)).chains;
  if (current === undefined || current.spans.length === 0) return first;
  const second = await verifyListed(reader, current, progress);
  return isOvertaken(second)
    ? { ...second, problems: ['its snapshots expire before they can be read'] }
    : second;
}

/** Whether every listed snapshot has expired, so that nothing was shown. */
function isOvertaken({ restored, problems }: Verification): boolean {
  return restored.length === 0 && problems.length === 0;
}

async function verifyListed(
  reader: BackupReader,
  chain: Chain,
  progress: ReplayObserver['progress'],
): Promise<Verification> {
  const verifier = new Verifier(reader, chain, progress);
  try {
    for (const span of chain.spans) await verifier.verify(span);
    await verifier.read(chain.stranded);
  } catch (error) {
    // The chain has another key. That must not keep the other chains from being verified.
    if (!(error instanceof BackupError)) throw error;
    return { chain, objects: 0, matchingSnapshots: 0, restored: [], problems: [error.message] };
  }
  const { problems, matchingSnapshots, restored } = verifier;
  const objects = chain.spans.reduce(
    (sum, { snapshots, segments }) => sum + snapshots.length + segments.length,
    chain.stranded.length - verifier.expired,
  );
  return {
    chain,
    objects,
    matchingSnapshots,
    restored,
    problems: [...problems, ...gapsOf(chain, reader.chains())],
  };
}

class Verifier implements ReplayObserver {
  readonly problems = new Set<string>();
  readonly restored: { from: number; to: number }[] = [];
  readonly progress: ReplayObserver['progress'];
  readonly #source: BackupSource;
  readonly #catalog: BackupReader['catalog'];
  readonly #chain: Chain;
  /** What ends before this index is known to have expired. */
  #keptFrom = 0;
  matchingSnapshots = 0;
  /** The number of objects that expired before they were read. */
  expired = 0;

  constructor({ source, catalog }: BackupReader, chain: Chain, progress: ReplayObserver['progress']) {
    this.#source = source;
    this.#catalog = catalog;
    this.#chain = chain;
    this.progress = progress;
  }

  warn(message: string): void {
    this.problems.add(message);
  }

  /** Notes a fault of the backup. `work` needs the objects from `index` on. */
  async #attempt(index: number, work: () => Promise<unknown>): Promise<'done' | 'failed' | 'expired'> {
    if (index < this.#keptFrom) return 'expired';
    try {
      await work();
      return 'done';
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      // One key serves a whole chain, so every object would have this problem.
      if (error.code === 'key' && this.restored.length === 0) throw error;
      if (error.code === 'missing') {
        const { bucket, signal } = this.#source;
        this.#keptFrom = await keptFrom(bucket, this.#catalog, this.#chain, signal);
        if (index < this.#keptFrom) return 'expired';
      }
      this.problems.add(error.message);
      return 'failed';
    }
  }

  async read(segments: Iterable<SegmentObject>): Promise<void> {
    for (const segment of segments) {
      const outcome = await this.#attempt(segment.index, () => fetchSegment(this.#source, segment));
      if (outcome === 'expired') this.expired += 1;
    }
  }

  async verify(span: Span): Promise<void> {
    await using scratchStore = await ScratchStore.open(this.#source);
    const replay = new Replay(this.#source, span, scratchStore, this);
    const unread = new Set(span.segments);
    let isWhole = false;
    for (const stop of new Set([...span.snapshots, span.end])) {
      if (isWhole) {
        replay.used.clear();
        isWhole = (await this.#attempt(replay.reached?.index ?? 0, () => replay.advance(stop))) === 'done';
        if (isWhole) for (const segment of replay.used) unread.delete(segment);
        const run = this.restored.at(-1);
        if (run !== undefined && replay.reached !== null) run.to = replay.reached.revision;
      }
      if (stop.kind === 'segment') break;
      const work = isWhole ? () => this.#compare(scratchStore, stop) : () => replay.install(stop);
      const outcome = await this.#attempt(stop.index, work);
      if (outcome === 'expired') this.expired += 1;
      if (isWhole || outcome !== 'done') continue;
      isWhole = true;
      this.restored.push({ from: stop.revision, to: stop.revision });
    }
    await this.read(unread);
  }

  async #compare({ store }: ScratchStore, object: SnapshotObject): Promise<void> {
    const stored = await hashOf(
      snapshotContent(this.#source, object, (bytes) =>
        this.progress(bytes / (object.sizeBytes ?? Infinity), 'comparing with a snapshot'),
      ),
    );
    const snapshot = store.openSnapshot();
    const replayed = await hashOf(snapshot.backupStream()).finally(() => snapshot.close());
    if (replayed === stored) this.matchingSnapshots += 1;
    else
      this.warn(
        `the snapshot ${objectName(object)} has the hash ${stored}, but the changes before it lead to ${replayed}`,
      );
  }
}

async function hashOf(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of chunks) hash.update(chunk);
  return hash.digest('hex');
}
