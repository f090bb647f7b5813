import { openDiskScratch } from '@quorate/backup/node';
import type { Logger } from '@quorate/replica';
import { openStoredEngine } from '../change-engine.ts';
import { removeScratchFolders } from '../killed-restore.ts';
import type { RecoveryEngines } from './surviving-state.ts';

/** The engines of a recovery on the real disk. The scratch engine lies in the data directory, which has room for data. */
export function diskEngines(logger: Pick<Logger, 'info' | 'warn'>): RecoveryEngines {
  return {
    openStored: (stateDirectory) => openStoredEngine(stateDirectory, logger),
    openScratch: async (dataDir) => {
      await removeScratchFolders(dataDir);
      return openDiskScratch(dataDir);
    },
  };
}
