import { bootstrapRecordName } from '@quorate/backup/internal';
import { hasStaleReport, standingStaleReports } from '@quorate/kv/internal';
import type { diagnostics } from '@quorate/protocol';
import { advice, flags, logged, setting } from '@quorate/protocol/internal';
import { messageOf } from '@quorate/protocol/internal/realms';
import type { BackupOptions, Clock, Logger, Replica, Timer } from '@quorate/replica';
import { sourcesOf, staleAlarms } from '@quorate/replica/internal';
import type { FileSystem } from '@quorate/storage';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import { ServerError } from '../../server-error.ts';
import type { BootstrapWait } from '../joining/bootstrap-or-join.ts';
import {
  type BootstrapNote,
  readBootstrapNote,
  removeBootstrapNote,
  writeBootstrapNote,
} from './bootstrap-note.ts';
import type { OwnBackup, Search } from './own-backup.ts';
import { describeBackup, restoreStep } from './restore-advice.ts';
import { searchBucket } from './search-bucket.ts';
import { searchFolder } from './search-folder.ts';
import { searchWithRetries } from './search-with-retries.ts';

export type BootstrapGuardOptions = {
  readonly configuration: ServerConfiguration;
  /** The configuration with the initial members, which may need DNS. */
  readonly initialMembers: () => Promise<ServerConfiguration>;
  readonly backup: Pick<BackupOptions, 'bucket' | 'sealer'> | undefined;
  readonly fileSystem: FileSystem;
  readonly clock: Clock;
  readonly logger: Logger;
};

type Member = Pick<Replica, 'status' | 'directory' | 'store'>;

/** Later searches pause for a tenth of the member's uptime, within these limits. `troubled`: the last has failed, or found a backup. */
const pauseMs = { min: 2_000, troubled: 30_000, max: 3_600_000 };
const startEmpty = flags({ 'start-empty': true });

/**
 * Keeps an empty cluster from starting beside its own backup, where it would give out revisions and fencing tokens again.
 * A backup can be out of reach at that moment, and a folder that is not mounted looks empty. So an initial member goes on
 * searching while it runs, and raises the alarm STALE for what it finds.
 */
export class BootstrapGuard {
  readonly #options: BootstrapGuardOptions;
  readonly #stopped = new AbortController();
  #timer: Timer | null = null;
  #startedMs = 0;
  /** Whether this start has asked the bucket, and got no objection. Otherwise another initial member has decided, and watches it. */
  #hasPassedBucket = false;
  /** Whether this member has decided to bootstrap the cluster. Otherwise the others may have been told to start empty. */
  #hasDecided = false;
  #areInitialMembersRecorded = false;
  #note: BootstrapNote | null = null;
  #found: OwnBackup | null = null;
  #member: Member | null = null;
  #hasRaisedAlarm = false;

  constructor(options: BootstrapGuardOptions) {
    this.#options = options;
  }

  /** The error that refuses to bootstrap the cluster, or null. `searchWithRetries` says how long that takes. */
  async objection(wait: BootstrapWait): Promise<ServerError | null> {
    const { configuration, backup, fileSystem, logger } = this.#options;
    const { backupDir } = configuration;
    if (configuration.startEmpty === true) {
      logger.info(
        ...logged(
          {},
          advice`does not look for a backup of this cluster, because of ${setting('start-empty')}`,
        ),
      );
      return null;
    }
    const initialMembers = await this.#options.initialMembers();
    const [inBucket, inFolder] = await Promise.all([
      backup &&
        this.#searchFirst(backup.bucket.url, wait, async (progress) =>
          searchBucket(backup, { initialMembers, ...progress }),
        ),
      backupDir === null
        ? null
        : this.#searchFirst(backupDir, wait, async (progress) =>
            searchFolder(fileSystem, backupDir, { initialMembers, ...progress }),
          ),
    ]);
    if (wait.signal.aborted) return null;
    const found = inBucket ?? inFolder;
    this.#hasPassedBucket = inBucket === null;
    this.#hasDecided = found === null;
    if (found === null) return null;
    return new ServerError(
      'backup-exists',
      advice`this member has no data and would bootstrap an empty cluster, but ${describeBackup(found)}. If the data is only missing, as on a volume that is not mounted, bring it back. If it is lost, restore one member and then start all as usual: ${restoreStep(found, initialMembers)}. To start empty on purpose, start the members once with ${startEmpty}`,
    );
  }

  /** Call it when the member is open. It touches only the data directory, and searches in the background until `stop`. */
  async watch(member: Member): Promise<void> {
    const { configuration, clock, logger } = this.#options;
    this.#member = member;
    try {
      this.#note = await this.#noteFor(member);
    } catch (error) {
      logger.warn(
        { err: error, standing: 'founding-note' },
        `will not notice if this cluster began empty beside its backup, because of a file in ${configuration.dataDir}: ${messageOf(error)}`,
      );
    }
    this.#startedMs = clock.monotonicMs();
    this.#timer = clock.setTimer(0, () => void this.#round(member));
  }

  concerns(): readonly diagnostics.Concern[] {
    const found = this.#found;
    if (found === null || this.#member === null || isAccepted(this.#member)) return [];
    return [
      { check: 'backup', isFailure: true, text: beganEmpty(found), advice: String(this.#remedy(found)) },
    ];
  }

  /** Does not wait for a search, because a folder may hang. A search that is aborted has no effect. */
  stop(): void {
    this.#timer?.cancel();
    this.#stopped.abort();
  }

  async #noteFor({ directory: { identity } }: Member): Promise<BootstrapNote | null> {
    const { configuration, clock } = this.#options;
    const { dataDir, backupDir } = configuration;
    const isInitialMember = identity.joinedAt === undefined && sourcesOf(identity) === null;
    if (configuration.startEmpty === true || !isInitialMember) {
      await removeBootstrapNote(dataDir);
      return null;
    }
    const note = this.#hasPassedBucket || this.#hasDecided ? null : await readBootstrapNote(dataDir);
    const hasWork = this.#hasPassedBucket || backupDir !== null;
    if (note !== null || identity.unpublished !== true || !hasWork) return note;
    const made = {
      bootstrappedMs: Math.floor(clock.wallMs()),
      watchesBucket: this.#hasPassedBucket,
      raisesAlarm: this.#hasDecided,
    };
    await writeBootstrapNote(dataDir, made);
    return made;
  }

  /** Never rejects. */
  async #round(member: Member): Promise<void> {
    const { clock, logger } = this.#options;
    let hasFailed = false;
    try {
      await this.#recordInitialMembers(member);
      await this.#searchAgain(member);
    } catch (error) {
      hasFailed = true;
      // The backup itself reports a bucket or a folder that fails.
      logger.debug(
        { err: error },
        `could not compare this cluster with its backups, and retries: ${messageOf(error)}`,
      );
    }
    if (this.#stopped.signal.aborted || (!hasFailed && this.#note === null)) return;
    const maxMs = hasFailed || this.#found !== null ? pauseMs.troubled : pauseMs.max;
    const delayMs = Math.min(maxMs, Math.max(pauseMs.min, (clock.monotonicMs() - this.#startedMs) / 10));
    this.#timer = clock.setTimer(delayMs, () => void this.#round(member));
  }

  /** Lets this member find the backup if it loses its data, although its list and token give another cluster id. */
  async #recordInitialMembers(member: Member): Promise<void> {
    const { configuration, backup } = this.#options;
    const { clusterId } = member.status();
    const { clusterId: bootstrapId, discovery, initialCluster, name: own } = configuration;
    const isListed = discovery === null && initialCluster.some((one) => one.name === own);
    if (backup === undefined || this.#areInitialMembersRecorded || !isListed || bootstrapId === clusterId)
      return;
    const name = bootstrapRecordName({ bootstrapId, clusterId });
    await backup.bucket.create(name, backup.sealer.seal(name, new Uint8Array(0)), this.#stopped.signal);
    this.#areInitialMembersRecorded = true;
  }

  async #searchAgain(member: Member): Promise<void> {
    const { configuration, backup, fileSystem, logger } = this.#options;
    if (this.#note === null) return;
    if (isAccepted(member)) {
      await removeBootstrapNote(configuration.dataDir);
      this.#note = null;
      this.#found = null;
      return;
    }
    const { bootstrappedMs, watchesBucket, raisesAlarm } = this.#note;
    const { clusterId, historyId, configuration: inForce } = member.status();
    const search: Search = {
      initialMembers: { clusterId, members: inForce.addresses },
      running: { bootstrappedMs, historyId },
      signal: this.#stopped.signal,
    };
    let found = backup !== undefined && watchesBucket ? await searchBucket(backup, search) : null;
    if (configuration.backupDir !== null)
      found ??= await searchFolder(fileSystem, configuration.backupDir, search);
    search.signal.throwIfAborted();
    // Only a cluster that was raised before its first write has this mark. Its own backups with writes all have its history id.
    const isProven = historyId !== undefined && member.store.times.hasDefaultRetention;
    if (found !== null && raisesAlarm && isProven) this.#raiseAlarm(member, historyId, found);
    else if (found !== null && this.#found === null)
      logger.error(...logged({}, advice`${beganEmpty(found)}. ${this.#remedy(found)}`));
    this.#found = found;
  }

  #raiseAlarm(member: Member, historyId: bigint, found: OwnBackup): void {
    const own = `history ${historyId.toString(16)} at revision ${member.store.revision}`;
    const description = `it began empty beside the backup of an earlier history, whose data it lacks: ${describeBackup(found)}; the cluster has ${own}. To keep the earlier data, stop all members, and bring back their data directories or restore that backup: see docs/operating/restore.md. To keep this cluster's data, run "quorate alarm disarm"`;
    staleAlarms.get(member)?.report({ id: reportIdOf(historyId), memberId: 0n, description });
    this.#hasRaisedAlarm = true;
  }

  #remedy({ source }: OwnBackup) {
    const keep = this.#hasRaisedAlarm
      ? 'run "quorate alarm disarm"'
      : advice`restart this member once with ${startEmpty}, or delete that backup`;
    return advice`To get that data back, restore it from ${source}: see docs/operating/restore.md. To keep this cluster, ${keep}.`;
  }

  /** Null also if the search is given up. */
  async #searchFirst(
    source: string,
    wait: BootstrapWait,
    search: Parameters<typeof searchWithRetries>[0],
  ): Promise<OwnBackup | null> {
    const { configuration, clock, logger } = this.#options;
    const waitsForAnswer = configuration.waitForBackup === true;
    try {
      return await searchWithRetries(search, { ...wait, source, waitsForAnswer, clock });
    } catch (error) {
      logger.warn(
        ...logged(
          {},
          advice`could not see whether ${source} has a backup of this cluster, and looks again after the start (${setting('wait-for-backup')} would wait instead): ${messageOf(error)}`,
        ),
      );
      return null;
    }
  }
}

/** All members and all backups share one report, so the operator decides once. */
function reportIdOf(historyId: bigint): string {
  return `empty start of history ${historyId.toString(16)}`;
}

/** Whether the operator has cleared the alarm, and so keeps this cluster's data. */
function isAccepted(member: Member): boolean {
  const { historyId } = member.status();
  if (historyId === undefined) return false;
  const id = reportIdOf(historyId);
  return (
    hasStaleReport(member.store, id) && !standingStaleReports(member.store).some((each) => each.id === id)
  );
}

function beganEmpty(found: OwnBackup): string {
  return `this cluster began empty beside the backup of an earlier history, so it lacks that data and gives out its revisions and fencing tokens again: ${describeBackup(found)}`;
}
