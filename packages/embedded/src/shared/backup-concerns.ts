import { existsSync } from 'node:fs';
import type { diagnostics } from '@quorate/protocol';
import { codeOf } from '@quorate/protocol/realms';
import type { ServerConfiguration } from '@quorate/server/configuration';
import { StoreOwner } from '@quorate/storage/owner';
import { NodeFileSystem } from '@quorate/storage/node';
import { backupsOf } from './capabilities.ts';
import { remedyFor } from './capability-warnings.ts';
import type { Introduction } from './shared-state.ts';

/** An empty file. It outlasts all processes, so that a later host without a backup can tell. */
function markerOf(dataDir: string): string {
  return `${dataDir}/state/had-backup`;
}

export function hadBackup(dataDir: string): boolean {
  return existsSync(markerOf(dataDir));
}

/** Records that this host has a backup, if it has one. Rejects with the error of the system. */
export async function recordBackup(configuration: ServerConfiguration): Promise<void> {
  const { dataDir } = configuration;
  if (backupsOf(configuration).length === 0 || hadBackup(dataDir)) return;
  try {
    await (await new NodeFileSystem(StoreOwner.of(dataDir)).open(markerOf(dataDir), 'create')).close();
  } catch (error) {
    if (codeOf(error) !== 'EEXIST') throw error;
  }
}

/** What `quorate doctor` must say about backups that the host does not run. */
export function backupConcerns(
  configuration: ServerConfiguration,
  guests: readonly Introduction[],
): diagnostics.Concern[] {
  const running = backupsOf(configuration);
  const host = `the host, process ${process.pid}`;
  for (const { pid, backups, displacedBackups } of guests) {
    const missing = backups.find((option) => !running.includes(option));
    const stopped = missing ?? displacedBackups[0];
    if (stopped === undefined) continue;
    const [cause, needed] =
      missing === undefined
        ? ['has another value for it', 'the same value']
        : ['lacks the option', 'the option'];
    const text = `process ${pid} has ${stopped}, but that backup is not running, because ${host}, ${cause}`;
    return [{ check: 'backup', isFailure: true, text, advice: `${remedyFor(needed)}.` }];
  }
  const marker = markerOf(configuration.dataDir);
  if (running.length > 0 || !existsSync(marker)) return [];
  const advice = `Start the program that has the backup. If the store needs none any more, delete ${marker}.`;
  return [
    {
      check: 'backup',
      isFailure: false,
      text: `an earlier host had a backup, but ${host}, has none`,
      advice,
    },
  ];
}
