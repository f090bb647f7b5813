import { tmpdir } from 'node:os';
import { resolve } from 'node:path';
import { openDiskScratch } from '@quorate/backup/node';
import { type ReplayObserver, ScratchStore } from '@quorate/backup/reader';
import { openSource, type Source } from '@quorate/backup/source';
import {
  forgetfulVersion,
  type TargetState,
  type TargetLease,
  type TargetMoment,
  targetStateInStore,
} from '@quorate/client/undo';
import { EngineError, type Store, thisMember } from '@quorate/kv';
import { isOwnershipLease } from '@quorate/protocol';
import { NodeFileSystem } from '@quorate/storage/node';
import { CliError, usageError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { formatId } from '../format/units.ts';
import { namedClusterOf, type UndoCommand } from './undo-options.ts';

/** Restores the state that an undo reads into a temporary store, which lasts until this is disposed of. */
export class RestoredTargetState implements AsyncDisposable {
  readonly observer: ReplayObserver;
  readonly #request: UndoCommand;
  readonly #signal: AbortSignal | undefined;
  #scratchStore: ScratchStore | null = null;

  constructor(request: UndoCommand, observer: ReplayObserver, signal: AbortSignal | undefined) {
    this.#request = request;
    this.observer = observer;
    this.#signal = signal;
  }

  /** `--snapshot` */
  async fromFile(name: string, { directory }: Context): Promise<TargetState> {
    const { to, options, clusterId } = this.#request;
    if ('atMs' in to)
      throw usageError(
        'with --snapshot, --to must be a revision',
        '"quorate snapshot status" prints the last one.',
      );
    await using source = await openSource(
      { fileSystem: new NodeFileSystem(), path: resolve(directory, name) },
      this.observer,
    );
    const expected = namedClusterOf(options) ?? formatId(clusterId);
    if (source.clusterId !== null && formatId(source.clusterId) !== expected) {
      throw new CliError(`the snapshot is of cluster ${formatId(source.clusterId)}, not of ${expected}`, {
        hint: `If it is the right one, name its cluster with --cluster ${formatId(source.clusterId)}.`,
      });
    }
    return await this.from(source, { ...to, atMs: null, askedMs: null });
  }

  async from(source: Source, moment: TargetMoment): Promise<TargetState> {
    const scratchStore = await this.#restore(source).catch(reworded);
    const { store } = scratchStore;
    const revision = source.kind === 'moment' ? store.revision : moment.revision;
    if (revision > store.revision || revision < store.compactedRevision) {
      const has = `revisions ${Math.max(1, store.compactedRevision)} to ${store.revision}`;
      throw new CliError(`${source.name} has ${has}, and not ${revision}`);
    }
    const past = await targetStateInStore(this.#request.prefix, { ...moment, revision }, async (request) => {
      // This lets Ctrl-C through, also if the cluster has no keys to read.
      await scratchStore.pause();
      // Whoever can read a backup has all of its keys. The cluster decides which of them the user may write.
      return store.range({ ...request, revision }, thisMember);
    });
    return { ...past, leaseOf: async (id) => leaseIn(store, revision, id) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#scratchStore?.close();
  }

  async #restore(source: Source): Promise<ScratchStore> {
    await this.#scratchStore?.close();
    // The content of a moment comes from such a store, so a second one would only take time and room.
    if (source.kind === 'moment')
      return (this.#scratchStore = await source.reader.openStore(source.moment, this.observer));
    this.#scratchStore = await ScratchStore.open({ openScratch: openDiskScratch, signal: this.#signal });
    await this.#scratchStore.install(source.content());
    return this.#scratchStore;
  }
}

/** Its timestamps are the cluster's. A snapshot may be later than the revision, and then lacks the leases that have ended since. */
function leaseIn(store: Store, revision: number, id: bigint): TargetLease {
  // The owner has renewed or released it since, so the end that the backup has says nothing.
  if (isOwnershipLease(id)) return 'ended';
  const lease = store.lease(id) ?? store.emptiedLease(id);
  const { clusterVersion, version4EndRevision } = store.versions;
  const mayHaveForgotten = clusterVersion === forgetfulVersion || revision < version4EndRevision;
  if (lease === undefined) return mayHaveForgotten ? 'unknown' : 'ended';
  return lease.endDateMs === undefined ? 'ended' : { endsAtMs: lease.endDateMs };
}

function reworded(cause: unknown): never {
  if (!(cause instanceof EngineError)) throw cause;
  const problem = cause.code === 'disk-full' ? 'no space is left' : cause.message;
  const hint = 'Set TMPDIR to a writable directory with room for the whole store.';
  throw new CliError(`cannot restore the backup in ${tmpdir()}: ${problem}`, { hint, cause });
}
