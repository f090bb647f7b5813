import { parseBucketUrl } from '@quorate/backup/internal/bucket-url';
import type { ServerConfiguration } from '@quorate/server/configuration';
import { resolveLinks } from '@quorate/server/internal/directory-sockets';
import { backupsOf } from './capabilities.ts';
import { patienceMs, remedyFor } from './capability-warnings.ts';
import { absolute, digests } from './essential-options.ts';
import type { BackupTargets, HostState } from './shared-state.ts';

/**
 * Compares the backups of one process with those of the host. All backups count as one capability, so a host with any backup keeps
 * the member, and the backups of other processes do not run.
 */
export class OwnBackups {
  readonly targets: BackupTargets = {};
  /** The options for which all hosts have had another target for a minute. */
  displaced: readonly string[] = [];
  /** The folders whose symbolic links are not resolved yet, by option. */
  readonly #folders = new Map<string, string>();
  #differingSinceMs = new Map<string, number>();
  readonly #warned = new Set<string>();

  constructor(configuration: ServerConfiguration) {
    const { continuousBackup, backupDir } = configuration;
    const bucket = continuousBackup && parseBucketUrl(continuousBackup.url);
    for (const option of backupsOf(configuration)) {
      const folder = option !== 'backupUrl' ? backupDir : bucket?.kind === 'folder' ? bucket.path : null;
      if (folder !== null) this.#folders.set(option, absolute(folder));
      this.targets[option] = digests(this.#folders.get(option) ?? bucket?.url);
    }
  }

  /** Call it regularly while a member is open. `nowMs` is from a monotonic clock. Returns the warnings that are due, each once. */
  see({ pid, backups = {} }: HostState, isSelf: boolean, nowMs: number): readonly string[] {
    const differing = Object.entries(this.targets).flatMap(([option, own]) =>
      backups[option]?.some((digest) => own.includes(digest)) === false ? option : [],
    );
    if (isSelf || differing.length > 0) this.#resolveLinks();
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

  /** A backup's folder may be on a mount that hangs. So nothing waits for this, and a client does it only if its path differs. */
  #resolveLinks(): void {
    for (const [option, folder] of this.#folders)
      void resolveLinks(folder).then((real) => (this.targets[option] = digests(folder, real)));
    this.#folders.clear();
  }
}
