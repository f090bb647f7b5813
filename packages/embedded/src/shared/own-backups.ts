import { stat } from 'node:fs/promises';
import { dirname, relative } from 'node:path';
import { parseBucketUrl } from '@quorate/backup/bucket-url';
import type { ServerConfiguration } from '@quorate/server/configuration';
import { resolveLinks } from '@quorate/server/directory-sockets';
import { backupsOf } from './capabilities.ts';
import { patienceMs, remedyFor } from './capability-warnings.ts';
import { absolute, digests } from './essential-options.ts';
import type { BackupTargets, HostState } from './shared-state.ts';

/** A folder can be created, replaced or mounted at any time. Several refreshes fit into `patienceMs`. */
const refreshIntervalMs = 10_000;

type Folder = {
  readonly path: string;
  /** The digest of `path`. */
  readonly spelling: readonly string[];
  /** When to refresh the digests of the folder. Infinity during a refresh. */
  dueMs: number;
};

/**
 * Compares the backups of one process with those of the host. All backups count as one capability, so a host with any backup keeps
 * the member, and the backups of other processes do not run.
 */
export class OwnBackups {
  readonly targets: BackupTargets = {};
  /** The options for which all hosts have had another target for a minute. */
  displaced: readonly string[] = [];
  /** By option. */
  readonly #folders = new Map<string, Folder>();
  #differingSinceMs = new Map<string, number>();
  readonly #warned = new Set<string>();

  constructor(configuration: ServerConfiguration) {
    const { continuousBackup, backupDir } = configuration;
    const bucket = continuousBackup && parseBucketUrl(continuousBackup.url);
    for (const option of backupsOf(configuration)) {
      const folder = option !== 'backupUrl' ? backupDir : bucket?.kind === 'folder' ? bucket.path : null;
      const path = folder === null ? null : absolute(folder);
      const spelling = (this.targets[option] = digests(path ?? bucket?.url));
      if (path !== null) this.#folders.set(option, { path, spelling, dueMs: -Infinity });
    }
  }

  /** Call it regularly while a member is open. `nowMs` is from a monotonic clock. Returns the warnings that are due, each once. */
  see({ pid, backups }: HostState, isSelf: boolean, nowMs: number): readonly string[] {
    const differs = (option: string, own: readonly string[]): boolean =>
      backups[option]?.some((digest) => own.includes(digest)) === false;
    const differing = Object.entries(this.targets).flatMap(([option, own]) =>
      differs(option, own) ? option : [],
    );
    // A folder may be on a mount that hangs. So nothing waits for a refresh, and a client makes one only if its path differs.
    for (const [option, folder] of this.#folders)
      if (nowMs >= folder.dueMs && (isSelf || differs(option, folder.spelling)))
        void this.#refresh(option, folder, nowMs);
    this.#differingSinceMs = new Map(
      differing.map((each) => [each, this.#differingSinceMs.get(each) ?? nowMs]),
    );
    this.displaced = differing.filter(
      (each) => nowMs - (this.#differingSinceMs.get(each) ?? nowMs) >= patienceMs,
    );
    // `CapabilityWarnings` tells of a host without any backup.
    const running = Object.keys(backups);
    const lacking =
      running.length === 0 ? [] : Object.keys(this.targets).filter((each) => !(each in backups));
    return [...lacking, ...this.displaced].flatMap((option) => {
      if (this.#warned.has(option)) return [];
      this.#warned.add(option);
      const cause = lacking.includes(option)
        ? `has only ${running.join(' and ')}. ${remedyFor(option)}`
        : `has another value for it. ${remedyFor('the same value')}`;
      return `${option} has no effect, because the host of the shared directory, process ${pid}, ${cause}`;
    });
  }

  /** The two paths identify a folder that does not exist yet, and so has no inode. */
  async #refresh(option: string, folder: Folder, nowMs: number): Promise<void> {
    folder.dueMs = Infinity;
    const real = await resolveLinks(folder.path);
    this.targets[option] = [...digests(folder.path, real), ...(await identify(real))];
    folder.dueMs = nowMs + refreshIntervalMs;
  }
}

/**
 * The digest of a folder's device and inode, which are the same wherever it is mounted. A folder that does not exist yet, or that
 * this process may not see, is identified by its nearest visible ancestor and the path from there. Empty if nothing identifies it.
 */
async function identify(path: string): Promise<readonly string[]> {
  for (let ancestor = path; ; ancestor = dirname(ancestor)) {
    const [found] = await Promise.allSettled([stat(ancestor, { bigint: true })]);
    if (found.status === 'fulfilled') {
      const { dev, ino } = found.value;
      // A file system without inode numbers reports 0 for every folder.
      return ino === 0n ? [] : digests([`${dev}:${ino}`, relative(ancestor, path)]);
    }
    if (dirname(ancestor) === ancestor) return [];
  }
}
