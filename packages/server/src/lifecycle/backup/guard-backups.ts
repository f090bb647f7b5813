import { BootstrapGuard, type BootstrapGuardOptions } from '@quorate/replica';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import { restoreStep } from './restore-advice.ts';
import { searchFolder } from './search-folder.ts';

export type GuardOptions = Pick<BootstrapGuardOptions, 'backup' | 'fileSystem' | 'clock' | 'logger'> & {
  readonly configuration: ServerConfiguration;
  /** The configuration with the initial members, which may need DNS. */
  readonly initialMembers: () => Promise<ServerConfiguration>;
};

/** Creates the `BootstrapGuard` for the backup bucket and the `backup-dir` of the configuration. */
export function guardBackups(options: GuardOptions): BootstrapGuard {
  const { configuration, fileSystem, initialMembers } = options;
  const { name, dataDir, backupDir: source, discovery, initialCluster, clusterId } = configuration;
  return new BootstrapGuard({
    ...options,
    dataDir,
    folder:
      source === null
        ? undefined
        : { option: 'backup-dir', source, search: async (query) => searchFolder(fileSystem, source, query) },
    startsEmpty: configuration.startEmpty,
    bootstrapId: discovery === null && initialCluster.some((one) => one.name === name) ? clusterId : null,
    restoreStep: async (backup) => restoreStep(backup, await initialMembers()),
  });
}
