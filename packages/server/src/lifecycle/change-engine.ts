import { existsSync } from 'node:fs';
import { readdir, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import {
  appliedIndexIn,
  copyDirectoryName,
  type Engine,
  EngineCopy,
  EngineError,
  fileSystemError,
  removeUnfinishedCopy,
  syncDirectory,
  syncFile,
} from '@quorate/kv';
import type { Logger } from '@quorate/replica';
import { StoreOwner } from '@quorate/storage/owner';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';
import { ServerError } from '../server-error.ts';
import { openEngine } from './engine.ts';

const filesOf = {
  sqlite: /^store\.sqlite(-wal|-shm|-journal)?$/,
  lmdb: /^(data|lock)\.mdb$/,
  segments: /^(\d{10}\.segment|segments\.manifest(\.new)?)$/,
} as const;
/** The main file of each engine. Without it the engine is empty. While the engine is closed, it holds all the data. */
const mainFileOf = { sqlite: 'store.sqlite', lmdb: 'data.mdb' } as const;
type StoredEngine = keyof typeof filesOf;
const engines = Object.keys(filesOf) as readonly StoredEngine[];
const reportEveryMs = 5_000;

type EngineLogger = Pick<Logger, 'info' | 'warn'>;

type Change = {
  readonly from: StoredEngine;
  readonly to: StoredEngine;
  readonly directory: string;
  readonly logger: Logger;
  readonly signal: AbortSignal | undefined;
};

/**
 * Copies the state machine into the configured engine, if the engine changes from or to `segments`.
 *
 * After a crash at any point, every release finds each engine either complete or empty. The copy is built in the folder
 * that defragmentation uses, which earlier releases also clean up. A SQLite or LMDB copy then appears or disappears
 * atomically with its main file. The many files of `segments` are moved or deleted while the marker file
 * `discard-segments` declares them invalid. Every release with that engine obeys the marker.
 *
 * Rejects with an EngineError or a ServerError, which is `start-cancelled` if the signal aborts the copy.
 */
export async function changeEngine(
  wanted: ServerConfiguration['engine'],
  directory: string,
  logger: Logger,
  signal?: AbortSignal,
): Promise<void> {
  try {
    removeUnfinishedCopy(directory);
    await discardMarked(directory, logger);
    if (wanted === 'memory') return;
    // A crash, a release without `segments`, or a change between the other engines leaves a second copy behind.
    for (const source of engines.filter((each) => (each === 'segments') !== (wanted === 'segments'))) {
      if ((await filesIn(directory, source)).length === 0) continue;
      if ((await indexIn(source, directory)) > (await indexIn(wanted, directory)))
        await move({ from: source, to: wanted, directory, logger, signal });
      else await discard(source, directory);
    }
  } catch (error) {
    throw error instanceof EngineError || error instanceof ServerError
      ? error
      : fileSystemError(error, directory);
  }
}

/**
 * Opens the engine in `directory` that has applied the most entries, or an empty engine in memory if there is none.
 * Rejects with an EngineError or a ServerError.
 */
export async function openStoredEngine(directory: string, logger: EngineLogger): Promise<Engine> {
  await discardMarked(directory, logger);
  let newest: { name: StoredEngine; index: number } | null = null;
  for (const name of engines) {
    const index = await indexIn(name, directory);
    if (index > (newest?.index ?? 0)) newest = { name, index };
  }
  return openEngine(newest?.name ?? 'memory', directory, { owner: ownerOf(directory) });
}

async function move(change: Change): Promise<void> {
  const { from, to, directory, logger } = change;
  logger.info(
    { from, to },
    `changes the engine from ${from} to ${to}, which needs room for a copy of the data`,
  );
  await discard(to, directory);
  const draft = join(directory, copyDirectoryName);
  const owner = ownerOf(directory);
  try {
    await withEngine(from, directory, owner, async (source) =>
      withEngine(to, draft, owner, async (target) => copy(source, target, change)),
    );
    await adopt(to, draft, directory);
  } finally {
    removeUnfinishedCopy(directory);
  }
  await discard(from, directory);
  logger.info({ from, to }, `has changed the engine to ${to}`);
}

async function copy(source: Engine, target: Engine, { logger, signal }: Change): Promise<void> {
  const copying = new EngineCopy(source, target);
  const mibOf = (engine: Engine): number => Math.round(engine.size().inUseBytes / 2 ** 20);
  for (let reportedMs = performance.now(); !copying.step(); ) {
    do {
      await setImmediate();
      if (signal?.aborted === true) throw new ServerError('start-cancelled', 'the start was cancelled');
    } while (target.upkeep !== 'done');
    if (performance.now() - reportedMs < reportEveryMs) continue;
    reportedMs = performance.now();
    logger.info({}, `has copied ${mibOf(target)} of about ${mibOf(source)} MiB to the new engine`);
  }
  await target.sync();
}

/** Moves a closed engine from `draft` to `directory`, which has no files of that engine. */
async function adopt(engine: StoredEngine, draft: string, directory: string): Promise<void> {
  const take = async (name: string): Promise<void> => rename(join(draft, name), join(directory, name));
  if (engine === 'segments') {
    await whileSegmentsAreVoid(directory, async () => {
      for (const name of await filesIn(draft, engine)) await take(name);
    });
    return;
  }
  const path = join(draft, mainFileOf[engine]);
  // SQLite reports no error if it cannot checkpoint its WAL into the database file when it closes.
  if (existsSync(`${path}-wal`))
    throw new EngineError('locked', `another program has ${path} open, or the disk is full`, { path });
  await syncFile(path);
  await take(mainFileOf[engine]);
  syncDirectory(directory);
}

async function discard(engine: StoredEngine, directory: string): Promise<void> {
  const removeFiles = async (): Promise<void> => {
    for (const name of await filesIn(directory, engine)) await rm(join(directory, name));
  };
  // The process that made the other copy may have crashed before that copy's directory entry was durable.
  syncDirectory(directory);
  if (engine === 'segments') return whileSegmentsAreVoid(directory, removeFiles);
  // Delete the main file first. SQLite ignores a WAL without its database, but would open a database without its WAL.
  await rm(join(directory, mainFileOf[engine]), { force: true });
  syncDirectory(directory);
  await removeFiles();
  syncDirectory(directory);
}

async function whileSegmentsAreVoid(directory: string, work: () => Promise<void>): Promise<void> {
  const marker = join(directory, 'discard-segments');
  if (ownerOf(directory)?.createFileSync(marker, 0o666) !== true) await writeFile(marker, '');
  syncDirectory(directory);
  await work();
  syncDirectory(directory);
  await rm(marker);
  syncDirectory(directory);
}

/**
 * Removes each engine that a marker file `discard-ENGINE` declares invalid. Only release 0.5.0 writes such markers for
 * SQLite and LMDB. Earlier releases ignore the marker, so a marked copy may have received writes that exist nowhere
 * else. Such a copy is quarantined: it is kept, but not used, because it may lack keys.
 */
async function discardMarked(directory: string, logger: EngineLogger): Promise<void> {
  const markerOf = (engine: StoredEngine): string => join(directory, `discard-${engine}`);
  if (existsSync(markerOf('segments'))) await discard('segments', directory);
  for (const engine of ['sqlite', 'lmdb'] as const) {
    if (!existsSync(markerOf(engine))) continue;
    const index = await indexIn(engine, directory).catch((error: unknown) => {
      logger.info({ err: error }, `the unfinished copy in ${engine} cannot be read, and is removed`);
      return 0;
    });
    if (index > (await indexIn('segments', directory))) {
      const file = join(directory, mainFileOf[engine]);
      await rename(file, `${file}.damaged`);
      logger.warn(
        { path: `${file}.damaged` },
        `an earlier release has used ${file} after an interrupted change of the engine, so it may lack keys. It is kept as ${file}.damaged: delete that when the member serves again`,
      );
    }
    await discard(engine, directory);
    await rm(markerOf(engine));
    syncDirectory(directory);
  }
}

async function filesIn(directory: string, engine: StoredEngine): Promise<string[]> {
  return (await readdir(directory)).filter((name) => filesOf[engine].test(name));
}

/** The applied index of an engine. Returns 0 for an engine without files, and does not create them. */
async function indexIn(name: StoredEngine, directory: string): Promise<number> {
  if ((await filesIn(directory, name)).length === 0) return 0;
  return withEngine(name, directory, ownerOf(directory), async (engine) => appliedIndexIn(engine));
}

/** `directory` is the folder `state` in a data directory. */
function ownerOf(directory: string): StoreOwner | null {
  return StoreOwner.of(dirname(directory));
}

async function withEngine<Result>(
  name: StoredEngine,
  directory: string,
  owner: StoreOwner | null,
  work: (engine: Engine) => Promise<Result>,
): Promise<Result> {
  const engine = await openEngine(name, directory, { owner });
  try {
    return await work(engine);
  } finally {
    await engine.close();
  }
}
