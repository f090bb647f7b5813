import { realpath, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Clock, Logger, Timer } from '@quorate/replica';
import type { SecretSource } from '../../configuration/transport-security.ts';

const intervalMs = 10_000;

/** Matches Docker's mount point for secrets, and the timestamped folder in a Kubernetes volume. */
const containerMount = /^\/run\/secrets\/|\/\.\.\d{4}_[\d_.]+\//;

/** Warns while the secret's file is world-readable. Resolves with a function that stops the checks. */
export async function watchSecretMode(
  source: SecretSource | undefined,
  clock: Clock,
  logger: Logger,
): Promise<() => Promise<void>> {
  let timer: Timer | undefined;
  let checking: Promise<void> | undefined;
  let wasExposed = false;
  const check = async (file: string): Promise<void> => {
    // Ignore errors: the code that reads the secret reports a missing file.
    const isNowExposed = await isExposed(file).catch(() => wasExposed);
    if (isNowExposed && !wasExposed) {
      logger.warn(
        { file, standing: 'secret-mode' },
        `every user of this host may read the cluster secret in ${file}, which gives full access; run "chmod o-rwx" on it`,
      );
    } else if (wasExposed && !isNowExposed) {
      logger.info({ file, resolved: 'secret-mode' }, `${file} is no longer readable by every user`);
    }
    wasExposed = isNowExposed;
    timer = clock.setTimer(intervalMs, () => {
      checking = check(file);
    });
  };
  // On Windows, the file mode says nothing about who may read.
  if (source !== undefined && source.content === undefined && process.platform !== 'win32')
    await check(source.file);
  return async () => {
    await checking;
    timer?.cancel();
  };
}

/**
 * Whether every user of the host can read the file. A secret that is mounted into a container is world-readable by
 * default, but does not count as exposed, because only that container sees the mount.
 */
async function isExposed(file: string): Promise<boolean> {
  const path = await realpath(file);
  const [own, folder] = await Promise.all([stat(path), stat(dirname(path))]);
  return (own.mode & 0o004) !== 0 && own.dev === folder.dev && !containerMount.test(path);
}
