import { createHash } from 'node:crypto';
import { BackupError } from '../format/backup-error.ts';
import type { Chain, Span } from '../format/catalog.ts';
import { objectName, type SnapshotObject } from '../format/object-name.ts';
import type { BackupReader } from './backup-reader.ts';
import { type BackupSource, fetchSegment, snapshotContent } from './chain-reader.ts';
import { gapsOf } from './choose-span.ts';
import { Replay, type ReplayObserver } from './replay.ts';
import { StoreAside } from './store-aside.ts';

export type Verification = {
  readonly chain: Chain;
  /** The objects that were read: all of the chain, or none if the key does not open it. */
  readonly objects: number;
  /** The snapshots whose SHA-256 equals that of the state which the objects before them lead to. */
  readonly matchingSnapshots: number;
  /** The runs of revisions that were restored. */
  readonly restored: readonly { readonly from: number; readonly to: number }[];
  readonly problems: readonly string[];
};

/** Reads every object of a chain, and restores each span aside from its start to its end. Rejects if the bucket fails. */
export async function verifyChain(
  { source }: BackupReader,
  chain: Chain,
  progress: ReplayObserver['progress'],
): Promise<Verification> {
  const verifier = new Verifier(source, progress);
  try {
    for (const span of chain.spans) await verifier.verify(span);
    for (const segment of chain.stranded) await verifier.attempt(() => fetchSegment(source, segment));
  } catch (error) {
    // The chain has another key. That must not keep the other chains from being verified.
    if (!(error instanceof BackupError)) throw error;
    return { chain, objects: 0, matchingSnapshots: 0, restored: [], problems: [error.message] };
  }
  const { problems, matchingSnapshots, restored } = verifier;
  const objects = chain.spans.reduce(
    (sum, { snapshots, segments }) => sum + snapshots.length + segments.length,
    chain.stranded.length,
  );
  return { chain, objects, matchingSnapshots, restored, problems: [...problems, ...gapsOf(chain)] };
}

class Verifier implements ReplayObserver {
  readonly problems = new Set<string>();
  readonly restored: { from: number; to: number }[] = [];
  readonly progress: ReplayObserver['progress'];
  readonly #source: BackupSource;
  matchingSnapshots = 0;

  constructor(source: BackupSource, progress: ReplayObserver['progress']) {
    this.#source = source;
    this.progress = progress;
  }

  warn(message: string): void {
    this.problems.add(message);
  }

  /** Notes a fault of the backup, and returns whether there was none. */
  async attempt(work: () => Promise<unknown>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      // One key serves a whole chain, so every object would have this problem.
      if (error.code === 'key' && this.restored.length === 0) throw error;
      this.problems.add(error.message);
      return false;
    }
  }

  async verify(span: Span): Promise<void> {
    await using aside = await StoreAside.open(this.#source);
    const replay = new Replay(this.#source, span, aside, this);
    const unread = new Set(span.segments);
    let isWhole = false;
    for (const stop of new Set([...span.snapshots, span.end])) {
      if (isWhole) {
        replay.used.clear();
        isWhole = await this.attempt(() => replay.advance(stop));
        if (isWhole) for (const segment of replay.used) unread.delete(segment);
        const run = this.restored.at(-1);
        if (run !== undefined && replay.reached !== null) run.to = replay.reached.revision;
      }
      if (stop.kind === 'segment') break;
      if (isWhole) {
        await this.attempt(() => this.#compare(aside, stop));
      } else {
        isWhole = await this.attempt(() => replay.install(stop));
        if (isWhole) this.restored.push({ from: stop.revision, to: stop.revision });
      }
    }
    for (const segment of unread) await this.attempt(() => fetchSegment(this.#source, segment));
  }

  async #compare({ store }: StoreAside, object: SnapshotObject): Promise<void> {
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
