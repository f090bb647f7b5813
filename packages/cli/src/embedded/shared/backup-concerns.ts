import { existsSync } from 'node:fs';
import type { diagnostics } from '@quorate/protocol';
import { codeOf } from '@quorate/protocol/internal/realms';
import type { ServerConfiguration } from '@quorate/server/configuration';
import { StoreOwner } from '@quorate/storage/internal/owner';
import { NodeFileSystem } from '@quorate/storage/node';
import { backupsOf } from './capabilities.ts';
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
  const remedy = 'Give the option to every process, or give mayHost: false to those without it.';
  for (const { pid, backups } of guests) {
    const missing = backups.find((option) => !running.includes(option));
    if (missing === undefined) continue;
    const text = `process ${pid} has ${missing}, but that backup is not running, because ${host}, lacks the option`;
    return [{ check: 'backup', isFailure: true, text, advice: remedy }];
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
