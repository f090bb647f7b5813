import { type Scratch, ScratchStore } from '@quorate/backup/reader';
import { encodeCommand, type Engine, Store, type StoreEntry } from '@quorate/kv';
import { type Configuration, toLogIndex, toTerm } from '@quorate/raft';
import { isStateDamage, logHolds, type Random, readHeldWrites } from '@quorate/replica';
import {
  type DataDirectory,
  type FileSystem,
  type SnapshotDirectory,
  type SnapshotName,
  StorageError,
  type WriteAheadLog,
} from '@quorate/storage';

/** The engines that a recovery opens. It closes them too. */
export interface RecoveryEngines {
  /** Opens the member's state machine, whichever engine has it. */
  openStored(stateDirectory: string): Promise<Engine>;
  openScratch(dataDir: string): Promise<Scratch>;
}

/** The open data directory of a member that has stopped. */
export type Survivor = {
  readonly fileSystem: FileSystem;
  readonly random: Random;
  readonly engines: RecoveryEngines;
  readonly directory: DataDirectory;
  readonly log: WriteAheadLog;
  readonly snapshots: SnapshotDirectory;
  /** The member's newest snapshot file, if it has one. */
  readonly snapshot: SnapshotName | null;
  readonly signal?: AbortSignal | undefined;
};

const readMaxBytes = 4 * 1024 * 1024;

/**
 * Writes a snapshot with everything that the survivor has: its state machine, its whole log, and its nilext writes.
 * Entries may be uncommitted, so they are applied to a copy. The member can thus still return to its cluster if the
 * recovery goes no further. Rejects with a StorageError, an EngineError, a SnapshotError, or the reason of the signal.
 */
export async function saveSurvivingState(
  survivor: Survivor,
  configuration: Configuration,
  target: SnapshotDirectory,
): Promise<void> {
  const { engines, directory, signal } = survivor;
  const openScratch = (): Promise<Scratch> => engines.openScratch(directory.path);
  await using scratch = await ScratchStore.open({ openScratch, signal });
  await copyState(survivor, scratch);
  await applyLog(survivor, scratch);
  await applyHeldWrites(survivor, scratch);
  const { store } = scratch;
  const description = {
    index: toLogIndex(store.appliedIndex),
    term: toTerm(store.appliedTerm),
    configuration,
  };
  const writer = await target.create({ clusterId: directory.identity.clusterId, description });
  try {
    for await (const chunk of contentOf(store)) {
      await writer.write(chunk);
      await scratch.pause();
    }
    await writer.finish();
  } catch (error) {
    await writer.discard();
    throw error;
  }
}

async function* contentOf(store: Store): AsyncGenerator<Uint8Array, void> {
  const snapshot = store.openSnapshot();
  try {
    yield* snapshot.stream();
  } finally {
    snapshot.close();
  }
}

/** Copies the state machine, or the newest snapshot file if that is ahead. A start makes the same choice. */
async function copyState(survivor: Survivor, scratch: ScratchStore): Promise<void> {
  const { snapshots, snapshot } = survivor;
  const stored = await openIntactStore(survivor);
  try {
    if (stored !== null && stored.appliedIndex >= (snapshot?.index ?? 1))
      return await scratch.install(contentOf(stored));
  } finally {
    await stored?.close();
  }
  if (snapshot === null) return;
  const file = await snapshots.openFile(snapshot);
  try {
    await scratch.install(file.content());
  } finally {
    await file.close();
  }
}

/** Resolves to null for a damaged state machine, which the snapshot file and the log may still replace. */
async function openIntactStore({ engines, directory }: Survivor): Promise<Store | null> {
  let engine: Engine | undefined;
  try {
    engine = await engines.openStored(directory.stateDirectory);
    return Store.open(engine);
  } catch (error) {
    await engine?.close();
    if (isStateDamage(error)) return null;
    throw error;
  }
}

async function applyLog({ log, snapshot, directory }: Survivor, scratch: ScratchStore): Promise<void> {
  const { store } = scratch;
  // A snapshot from the leader replaces a log that lacks its last entry (Raft, section 7).
  if (snapshot !== null && !logHolds(log.recovered, snapshot)) return;
  const { appliedIndex: index, appliedTerm: term } = store;
  if (index + 1 < log.firstIndex || !logHolds(log.recovered, { index, term })) {
    const reason = `its state machine is at entry ${index}, and does not fit its log of the entries ${log.firstIndex} to ${log.lastIndex}; recover another member, or restore a backup`;
    throw new StorageError('damaged', `${directory.path}: ${reason}`, { file: directory.path, reason });
  }
  while (store.appliedIndex < log.lastIndex) {
    const entries = await log.read(toLogIndex(store.appliedIndex + 1), log.lastIndex, readMaxBytes);
    await scratch.apply(
      entries.map((entry): StoreEntry => {
        const data = entry.kind === 'command' ? entry.data : null;
        return { index: entry.index, term: entry.term, data };
      }),
    );
  }
}

/** Applies the writes of the durability log as a lone leader would. Client sessions skip those that the log had too. */
async function applyHeldWrites(survivor: Survivor, scratch: ScratchStore): Promise<void> {
  const writes = await readHeldWrites({ ...survivor, path: survivor.directory.path });
  if (writes.length === 0) return;
  const body = { $case: 'writeBatch', writeBatch: { writes, isAcknowledged: true } } as const;
  const { appliedIndex, appliedTerm: term } = scratch.store;
  await scratch.apply([
    { index: appliedIndex + 1, term, data: encodeCommand({ requestId: undefined, body }) },
  ]);
}
