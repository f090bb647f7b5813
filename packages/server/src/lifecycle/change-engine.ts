import { readdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { type Engine, EngineError } from '@quorate/kv';
import { appliedIndexIn, EngineCopy, fileSystemError, syncDirectory } from '@quorate/kv/internal';
import type { Logger } from '@quorate/replica';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';
import { ServerError } from '../server-error.ts';
import { openEngine } from './engine.ts';

const filesOf = {
  sqlite: /^store\.sqlite(-wal|-shm|-journal)?$/,
  lmdb: /^(data|lock)\.mdb$/,
  segments: /^(\d{10}\.segment|segments\.manifest(\.new)?)$/,
} as const;
type StoredEngine = keyof typeof filesOf;
const engines = Object.keys(filesOf) as readonly StoredEngine[];
const reportEveryMs = 5_000;

/**
 * Copies the state machine into the configured engine, if it changes from or to `segments`. The file `discard-ENGINE` says that
 * the files of that engine are void, so a crash at any point leaves one whole copy. Rejects with an EngineError or a ServerError.
 */
export async function changeEngine(
  wanted: ServerConfiguration['engine'],
  directory: string,
  logger: Logger,
): Promise<void> {
  if (wanted === 'memory') return;
  try {
    await discardMarked(directory);
    const names = await readdir(directory);
    const sources = engines.filter(
      (each) =>
        (each === 'segments') !== (wanted === 'segments') && names.some((name) => filesOf[each].test(name)),
    );
    const indexIn = async (name: StoredEngine): Promise<number> =>
      withEngine(name, directory, async (engine) => appliedIndexIn(engine));
    // A release without `segments`, or a change between the other engines, leaves an older copy behind.
    for (const source of sources) {
      if ((await indexIn(source)) > (await indexIn(wanted))) await move(source, wanted, directory, logger);
      else await writeFile(join(directory, `discard-${source}`), '');
      await discardMarked(directory);
    }
  } catch (error) {
    throw error instanceof EngineError || error instanceof ServerError
      ? error
      : fileSystemError(error, directory);
  }
}

async function move(from: StoredEngine, to: StoredEngine, directory: string, logger: Logger): Promise<void> {
  logger.info(
    { from, to },
    `changes the engine from ${from} to ${to}, which needs room for a copy of the data`,
  );
  await writeFile(join(directory, `discard-${to}`), '');
  syncDirectory(directory);
  await removeFiles(to, directory);
  await withEngine(from, directory, async (source) =>
    withEngine(to, directory, async (target) => copy(source, target, logger)),
  ).catch(async (error: unknown) => {
    await discardMarked(directory);
    throw error;
  });
  syncDirectory(directory);
  await rename(join(directory, `discard-${to}`), join(directory, `discard-${from}`));
  logger.info({ from, to }, `has changed the engine to ${to}`);
}

async function copy(source: Engine, target: Engine, logger: Logger): Promise<void> {
  const copying = new EngineCopy(source, target);
  const mibOf = (engine: Engine): number => Math.round(engine.size().inUseBytes / 2 ** 20);
  for (let reportedMs = performance.now(); !copying.step(); ) {
    do await setImmediate();
    while (target.upkeep !== 'done');
    if (performance.now() - reportedMs < reportEveryMs) continue;
    reportedMs = performance.now();
    logger.info({}, `has copied ${mibOf(target)} of about ${mibOf(source)} MiB to the new engine`);
  }
  await target.sync();
}

async function discardMarked(directory: string): Promise<void> {
  const names = await readdir(directory);
  for (const engine of engines.filter((each) => names.includes(`discard-${each}`))) {
    syncDirectory(directory);
    await removeFiles(engine, directory);
    await rm(join(directory, `discard-${engine}`));
    syncDirectory(directory);
  }
}

async function removeFiles(engine: StoredEngine, directory: string): Promise<void> {
  for (const name of await readdir(directory))
    if (filesOf[engine].test(name)) await rm(join(directory, name));
  syncDirectory(directory);
}

async function withEngine<Result>(
  name: StoredEngine,
  directory: string,
  work: (engine: Engine) => Promise<Result>,
): Promise<Result> {
  const engine = await openEngine(name, directory);
  try {
    return await work(engine);
  } finally {
    await engine.close();
  }
}
