import { type BackedUpMember, openBackup } from '@quorate/api';
import { nameOfPart, saveBackup } from '@quorate/backup/files';
import { messageOf } from '@quorate/protocol/realms';
import type { Clock, Logger, Timer } from '@quorate/replica';
import { type FileSystem, ignoreInGit } from '@quorate/storage';

export type BackupScheduleOptions = {
  readonly member: BackedUpMember;
  /** The name of the member. The names of its backup files begin with it. */
  readonly name: string;
  /** Created if its parent exists. Other files in it are not touched. */
  readonly directory: string;
  readonly intervalMs: number;
  /** The number of newest backups to keep. */
  readonly keep: number;
  readonly fileSystem: FileSystem;
  readonly clock: Clock;
  readonly logger: Logger;
};

/** A failed backup is retried after this time, or after the interval if that is shorter. */
const retryMs = 60_000;
/** A backup that takes this long causes a warning, because a hanging mount gives no error. */
const overdueMs = 60_000;
const stopMaxMs = 2000;

/**
 * Saves a backup of one member each interval, and removes the oldest backups beyond `keep`. After a restart, the next
 * backup is due one interval after the newest file. A failure is logged, and never removes an older backup.
 */
export class BackupSchedule {
  readonly #options: BackupScheduleOptions;
  #timer: Timer | null = null;
  #running: Promise<void> = Promise.resolve();
  #backup: { close(): void } | null = null;
  #isStopped = false;

  constructor(options: BackupScheduleOptions) {
    this.#options = options;
  }

  /** Called once. */
  start(): void {
    this.#warnIfOverdue();
    this.#running = this.#firstDelayMs().then(
      (delayMs) => this.#schedule(delayMs),
      () => this.#schedule(0), // Saving will report the same problem.
    );
  }

  /** Aborts a running backup. Resolves when all work has stopped, or after two seconds if the directory hangs. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#backup?.close();
    await new Promise<void>((resolve, reject) => {
      this.#timer = this.#options.clock.setTimer(stopMaxMs, resolve);
      this.#running.then(resolve, reject);
    });
    this.#timer?.cancel();
  }

  #warnIfOverdue(): void {
    const { clock, logger, directory } = this.#options;
    this.#timer = clock.setTimer(overdueMs, () =>
      logger.warn(
        { standing: 'backup-dir' },
        `a backup to ${directory} has taken over a minute so far; check its disk or mount`,
      ),
    );
  }

  #schedule(delayMs: number): void {
    if (this.#isStopped) return;
    this.#timer?.cancel();
    this.#timer = this.#options.clock.setTimer(delayMs, () => {
      this.#warnIfOverdue();
      this.#running = this.#save().then((nextMs) => this.#schedule(nextMs));
    });
  }

  async #firstDelayMs(): Promise<number> {
    const { intervalMs, clock } = this.#options;
    const newest = (await this.#files()).at(-1);
    if (newest === undefined) return 0;
    return Math.min(intervalMs, Math.max(0, newest.madeMs + intervalMs - clock.wallMs()));
  }

  /** Resolves with the time until the next backup, in milliseconds. */
  async #save(): Promise<number> {
    const { directory, name, member, fileSystem, clock, logger, intervalMs } = this.#options;
    const file = `${directory}/${fileName(name, clock.wallMs())}`;
    try {
      if (await fileSystem.makeDirectory(directory)) await ignoreInGit(fileSystem, directory);
      await this.#removeParts();
      if (this.#isStopped) return intervalMs;
      const backup = openBackup(member);
      this.#backup = backup;
      try {
        const { sizeBytes } = await saveBackup(fileSystem, file, backup.bytes);
        const { revision } = backup;
        logger.info(
          { file, sizeBytes, revision, resolved: 'backup-dir' },
          `saved a backup of revision ${revision} to ${file}`,
        );
      } finally {
        this.#backup = null;
        backup.close();
      }
      await this.#removeOld();
      return intervalMs;
    } catch (error) {
      if (!this.#isStopped) {
        const reason = messageOf(error);
        logger.error(
          { err: error, file, standing: 'backup-dir' },
          `could not save a backup, will try again soon: ${reason}`,
        );
      }
      return Math.min(intervalMs, retryMs);
    }
  }

  /** Removes incomplete backups of a process that died. Each may be as large as the data. */
  async #removeParts(): Promise<void> {
    const { directory, fileSystem, name } = this.#options;
    for (const part of await fileSystem.list(directory)) {
      const file = nameOfPart(part);
      if (file !== null && madeAt(name, file) !== null) await fileSystem.remove(`${directory}/${part}`);
    }
  }

  async #removeOld(): Promise<void> {
    const { directory, fileSystem, keep, logger } = this.#options;
    const files = await this.#files();
    for (const { name } of files.slice(0, Math.max(0, files.length - keep))) {
      await fileSystem.remove(`${directory}/${name}`);
      logger.debug({ file: name }, 'removed an old backup');
    }
  }

  /** This member's backups, the oldest first. */
  async #files(): Promise<readonly { readonly name: string; readonly madeMs: number }[]> {
    const names = await this.#options.fileSystem.list(this.#options.directory);
    return names
      .flatMap((name) => {
        const madeMs = madeAt(this.#options.name, name);
        return madeMs === null ? [] : [{ name, madeMs }];
      })
      .toSorted((a, b) => a.madeMs - b.madeMs);
  }
}

/** `n1-20261125T161314Z.snapshot` */
function fileName(name: string, wallMs: number): string {
  const time = new Date(Math.floor(wallMs / 1000) * 1000).toISOString().replace('.000', '');
  return `${name}-${time.replaceAll(/[-:]/g, '')}.snapshot`;
}

/** The time in the name of a backup file. Null if the name is not one that the schedule of the member `name` gives. */
export function madeAt(name: string, file: string): number | null {
  if (!file.startsWith(`${name}-`)) return null;
  const stamp = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z\.snapshot$/.exec(file.slice(name.length + 1));
  if (stamp === null) return null;
  const [year = 0, month = 1, day = 1, hours = 0, minutes = 0, seconds = 0] = stamp.slice(1).map(Number);
  return Date.UTC(year, month - 1, day, hours, minutes, seconds);
}
