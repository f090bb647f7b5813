import { bootstrapRecordName } from '@quorate/backup';
import { hasStaleReport, standingStaleReports, type Store } from '@quorate/kv';
import type { diagnostics, StaleReport } from '@quorate/protocol';
import { advice, flags, logged, setting, type Wording } from '@quorate/text';
import { messageOf } from '@quorate/protocol/realms';
import type { Configuration } from '@quorate/raft';
import type { FileSystem, Identity, StoredIdentity } from '@quorate/storage';
import type { BackupOptions } from '../../options/backup-options.ts';
import { sleep } from '../../pause.ts';
import type { Clock, Logger, Timer } from '../../ports.ts';
import { sourcesOf } from '../../sources-of.ts';
import { BackupSearches, type SearchPlan } from './backup-searches.ts';
import {
  type BootstrapNote,
  readBootstrapNote,
  removeBootstrapNote,
  writeBootstrapNote,
} from './bootstrap-note.ts';
import { decideLateBackup } from './bootstrap-rules.ts';
import { afterSearch, mustSearch, olderHistoryRefusal, olderThanMs } from './older-history.ts';
import {
  type BackupOption,
  type BackupQuery,
  type BackupSource,
  type BootstrapIds,
  describeBackup,
  isFolder,
  type OwnBackup,
} from './own-backup.ts';
import { searchBucket } from './search-bucket.ts';
import { isPending } from './start-decisions.ts';
import type { SearchFacts, StartLimits } from './start-facts.ts';

export type BootstrapGuardOptions = {
  readonly backup: Pick<BackupOptions, 'bucket' | 'sealer'> | undefined;
  readonly folder: BackupSource | undefined;
  readonly startsEmpty: boolean;
  /**
   * The cluster id that is derived from `initial-cluster`. Null unless `initial-cluster` is a static list (not
   * discovered through DNS) and contains this member.
   */
  readonly bootstrapId: bigint | null;
  /** The ids of the initial members and of their cluster. Asynchronous, because the members may have to be found by DNS. */
  initialMembers(): Promise<BootstrapIds>;
  /** Returns the instruction that tells the operator how to restore `backup` for this member. */
  restoreStep(backup: OwnBackup): Promise<Wording>;
  readonly dataDir: string;
  readonly fileSystem: FileSystem;
  readonly clock: Clock;
  readonly logger: Logger;
};

type Member = {
  /** @internal */
  readonly staleAlarm: { report(report: StaleReport): void };
  readonly directory: {
    readonly identity: Identity;
    changeIdentity(change: (current: Identity) => Identity): Promise<void>;
  };
  readonly store: Store;
  status(): {
    readonly clusterId: bigint;
    readonly historyId?: bigint | undefined;
    readonly configuration: Configuration;
  };
};

/**
 * The pause between two background searches is a tenth of the member's uptime, but at least `min` and at most `max`.
 * After a search that failed or found a backup, the upper limit is `troubled` instead of `max`.
 */
const pauseMs = { min: 2_000, troubled: 30_000, max: 3_600_000 };
const compare =
  'Compare both sides first, with "quorate backup list" and "quorate status": if that backup is of another cluster with the same backup URL or folder, such as staging, nothing is lost here, and each needs its own';

/**
 * Keeps members that have lost their data from bootstrapping an empty cluster while a backup of that data exists. A
 * folder may not be mounted during the bootstrap. So an initial member continues to search for a backup in the
 * background after it has started. `decideLateBackup` decides what to do if such a search finds one.
 */
export class BootstrapGuard {
  readonly options: BootstrapGuardOptions;
  readonly #sources: readonly BackupSource[];
  readonly #stopped = new AbortController();
  #timer: Timer | null = null;
  #startedMs = 0;
  #areInitialMembersRecorded = false;
  /** The backups that `searchOlderHistory` has searched, with or without an answer. */
  #searchedLate: readonly BackupOption[] = [];
  #note: BootstrapNote | null = null;
  #found: OwnBackup | null = null;
  #member: Member | null = null;

  constructor(options: BootstrapGuardOptions) {
    const { backup, folder } = options;
    const bucket: BackupSource | undefined = backup && {
      option: 'backup-url',
      source: backup.bucket.url,
      search: async (query) => searchBucket(backup, query),
    };
    this.options = options;
    this.#sources = [bucket, folder].filter((source) => source !== undefined);
  }

  /** The searches that precede a bootstrap. */
  planAtBootstrap(): SearchPlan {
    const { options } = this;
    return this.#plan(this.#sources, async () => ({ initialMembers: await options.initialMembers() }));
  }

  /**
   * Searches the backups that the directory was created without: see older-history.ts. Call it before the member opens.
   * Resolves with the reason to refuse the start, or with null. Waits for at most `backupTimeoutMs`, because a member
   * with data must start although its bucket is down. `watch` then continues the search. The member must not start if
   * `signal` was aborted.
   */
  async searchOlderHistory(
    identity: StoredIdentity,
    { retryMs, backupTimeoutMs }: StartLimits,
    signal: AbortSignal | undefined,
  ): Promise<Wording | null> {
    const { dataDir, clock, logger } = this.options;
    const sources = this.#sources.filter(({ option }) => mustSearch(identity, option));
    if (sources.length === 0) return null;
    const query = {
      initialMembers: { clusterId: identity.clusterId, members: [{ id: identity.memberId }] },
      running: { bootstrappedMs: olderThanMs(identity, Infinity), historyId: identity.history?.id },
    };
    const deadlineMs = clock.monotonicMs() + backupTimeoutMs;
    using searches = new BackupSearches(clock, retryMs);
    await searches.begin(this.#plan(sources, async () => query));
    const waits = (): boolean => searches.facts?.some(isPending) === true && signal?.aborted !== true;
    while (waits() && clock.monotonicMs() < deadlineMs)
      await sleep(clock, Math.min(retryMs / 10, deadlineMs - clock.monotonicMs()), signal);
    const facts = searches.facts ?? [];
    const refusal = olderHistoryRefusal(dataDir, facts);
    if (refusal !== null || signal?.aborted === true) return refusal;
    // A caller that allows no time has searched before, and has given this warning then.
    for (const { source, failure } of backupTimeoutMs === 0 ? [] : facts.filter(isPending)) {
      const message = advice`could not see whether ${source} has an older history of this cluster, and looks again after the start: ${failure ?? 'no answer yet'}`;
      logger.warn(...logged({}, message));
    }
    this.#searchedLate = sources.map(({ option }) => option);
    return null;
  }

  /**
   * Called when the member bootstraps. Prepares the `BootstrapNote` that `watch` writes. The argument `passed` lists
   * the searches that found nothing.
   *
   * `passed` can be empty. Either there is nothing to search, or peers already run the cluster and this member did not
   * need a search of its own. No note is prepared then, and this member will not search the bucket in the background.
   * Only the members that searched the bucket before they bootstrapped keep searching it.
   */
  bootstraps(passed: readonly SearchFacts[]): void {
    if (passed.length > 0) this.#note = this.#newNote(passed);
  }

  /**
   * Starts searching for a backup in the background, until `stop`. Call it once the member is open. The promise waits
   * only until the `BootstrapNote` in the data directory is read or updated, not for any search.
   */
  async watch(member: Member): Promise<void> {
    const { dataDir, clock, logger } = this.options;
    this.#member = member;
    try {
      this.#note = await this.#noteFor(member);
      // The note is durable by now. A start that is killed before this change only searches again.
      if (this.#searchedLate.length > 0)
        await member.directory.changeIdentity((identity) => afterSearch(identity, this.#searchedLate));
    } catch (error) {
      logger.warn(
        { err: error, standing: 'founding-note' },
        `will not notice if this cluster began empty beside its backup, because of a file in ${dataDir}: ${messageOf(error)}`,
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

  /**
   * Aborts a running search without waiting for it, because access to a folder may hang. An aborted search has no
   * effect.
   */
  stop(): void {
    this.#timer?.cancel();
    this.#stopped.abort();
  }

  #plan(sources: readonly BackupSource[], query: SearchPlan['query']): SearchPlan {
    const { options } = this;
    if (options.startsEmpty) {
      const message = advice`does not look for a backup of this cluster, because of ${setting('start-empty')}`;
      options.logger.info(...logged({}, message));
    }
    const restoreStep = async (backup: OwnBackup): Promise<Wording> => options.restoreStep(backup);
    return { sources: options.startsEmpty ? [] : sources, query, restoreStep };
  }

  #newNote(passed: readonly SearchFacts[]): BootstrapNote {
    return {
      // Use the time at which the searches began as the time of the bootstrap. Only a backup that was written before
      // this time can raise the alarm (see `decideLateBackup`). A newer backup was written while this member was
      // already searching. So it presumably comes from another cluster that is running, and is not data that this
      // cluster has lost.
      bootstrappedMs: Math.floor(this.options.clock.wallMs() - (passed[0]?.elapsedMs ?? 0)),
      watchesBucket: passed.some(({ option }) => option === 'backup-url'),
      // A backup that is found after the bootstrap may raise the alarm only if both of these hold:
      // - This member searched every source itself, and found nothing. If not, the member merely followed peers that
      //   had already bootstrapped. Those peers may have ignored the backup on purpose, with `start-empty`.
      // - Some search could have missed a backup, because it read a folder, which looks empty if not mounted.
      raisesAlarm: passed.length === this.#sources.length && passed.some(isFolder),
    };
  }

  async #noteFor({ directory: { identity } }: Member): Promise<BootstrapNote | null> {
    const { options } = this;
    if (options.startsEmpty || identity.joinedAt !== undefined || sourcesOf(identity) !== null) {
      await removeBootstrapNote(options);
      return null;
    }
    const stored = this.#note === null ? await readBootstrapNote(options) : null;
    const note = this.#note ?? this.#noteAfterRestart(identity, stored);
    if (note !== null && note !== stored) await writeBootstrapNote(options, note);
    return note;
  }

  #noteAfterRestart(identity: Identity, stored: BootstrapNote | null): BootstrapNote | null {
    const watchesBucket = this.#searchedLate.includes('backup-url');
    // A stored note covers a folder already, but may not cover the bucket.
    if (stored !== null && !watchesBucket) return stored;
    if (this.#searchedLate.length > 0) {
      const bootstrappedMs = olderThanMs(identity, Math.floor(this.options.clock.wallMs()));
      // The cluster has served before it had this backup, so no finding there may stop it.
      return { bootstrappedMs, watchesBucket, raisesAlarm: false };
    }
    return identity.unpublished === true && this.options.folder !== undefined ? this.#newNote([]) : null;
  }

  /** Never rejects. */
  async #round(member: Member): Promise<void> {
    const { clock, logger } = this.options;
    let hasFailed = false;
    try {
      await this.#recordInitialMembers(member);
      await this.#searchAgain(member);
    } catch (error) {
      hasFailed = true;
      // Only a debug message, because the code that writes the backups already reports a failing bucket or folder.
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

  /**
   * Writes a record to the bucket if the id of the running cluster differs from `bootstrapId`, as it does after a
   * restore. The record maps `bootstrapId` to the cluster's id. A member that has lost its data can compute only
   * `bootstrapId`, from `initial-cluster` and `initial-cluster-token`. That member uses the record to find the backup.
   */
  async #recordInitialMembers(member: Member): Promise<void> {
    const { bootstrapId, backup } = this.options;
    const { clusterId } = member.status();
    if (
      backup === undefined ||
      this.#areInitialMembersRecorded ||
      bootstrapId === null ||
      bootstrapId === clusterId
    )
      return;
    const name = bootstrapRecordName({ bootstrapId, clusterId });
    await backup.bucket.create(name, backup.sealer.seal(name, new Uint8Array(0)), this.#stopped.signal);
    this.#areInitialMembersRecorded = true;
  }

  async #searchAgain(member: Member): Promise<void> {
    const note = this.#note;
    if (note === null) return;
    if (isAccepted(member)) {
      await removeBootstrapNote(this.options);
      this.#note = null;
      this.#found = null;
      return;
    }
    const { bootstrappedMs } = note;
    const { clusterId, historyId, configuration } = member.status();
    const query: BackupQuery = {
      initialMembers: { clusterId, members: configuration.addresses },
      running: { bootstrappedMs, historyId },
      signal: this.#stopped.signal,
    };
    let found: OwnBackup | null = null;
    for (const { option, search } of this.#sources) {
      if (option === 'backup-url' && !note.watchesBucket) continue;
      const latest = await search(query);
      const earlier = latest && (await search({ ...query, writtenBeforeMs: bootstrappedMs }));
      query.signal.throwIfAborted();
      const backup = earlier ?? latest;
      if (backup === null) continue;
      // Find out whether all of this cluster's own backups can be recognized by their history id. A cluster has a
      // history id only from cluster version 5 on, so backups made at a lower version lack the id.
      // `hasDefaultRetention` is about compaction, but it is set only if the cluster version was raised before the
      // first write. So if the flag is set, no write was backed up without the id.
      const marksOwnBackups = member.store.times.hasDefaultRetention;
      const decision = decideLateBackup({
        note,
        backup,
        marksOwnBackups,
        isWrittenBeforeBootstrap: earlier !== null,
      });
      if (decision === 'raise-alarm' && historyId !== undefined)
        return this.#raiseAlarm(member, historyId, backup);
      if (this.#found === null)
        this.options.logger.error(...logged({}, advice`${beganEmpty(backup)}. ${this.#remedy(backup)}`));
      this.#found = found ??= backup;
    }
    this.#found = found;
  }

  #raiseAlarm(member: Member, historyId: bigint, found: OwnBackup): void {
    const own = `history ${historyId.toString(16)} at revision ${member.store.revision}`;
    const description = `it began empty beside the backup of an earlier history, whose data it lacks: ${describeBackup(found)}; the cluster has ${own}. ${compare}. To keep the earlier data, stop all members, and bring back their data directories or restore that backup: see docs/operating/restore.md. To keep this cluster's data, run "quorate alarm disarm"`;
    member.staleAlarm.report({ id: reportIdOf(historyId), memberId: 0n, description });
    this.#found = found;
  }

  #remedy({ source }: OwnBackup): Wording {
    const isStopped = this.#member !== null && standingStaleReports(this.#member.store).length > 0;
    const keep = isStopped
      ? 'run "quorate alarm disarm"'
      : advice`restart this member once with ${flags({ 'start-empty': true })}, or move that backup away`;
    return advice`${compare}. Otherwise this cluster lacks that data, and gives out its revisions and fencing tokens again. To get it back, restore it from ${source}: see docs/operating/restore.md. To keep this cluster, ${keep}.`;
  }
}

/**
 * The id of the report that raises the alarm about a backup found after the bootstrap. The id depends only on the
 * history id, not on the member or on the backup. All members therefore report under the same id, and the operator has
 * to clear the alarm only once.
 */
function reportIdOf(historyId: bigint): string {
  return `empty start of history ${historyId.toString(16)}`;
}

/**
 * Whether the operator has cleared the alarm about a backup found after the bootstrap. Clearing it means that the
 * operator has chosen to keep this cluster's data rather than restore the backup.
 */
function isAccepted(member: Member): boolean {
  const { historyId } = member.status();
  if (historyId === undefined) return false;
  const id = reportIdOf(historyId);
  return (
    hasStaleReport(member.store, id) && !standingStaleReports(member.store).some((each) => each.id === id)
  );
}

function beganEmpty(found: OwnBackup): string {
  return `this cluster began empty beside the backup of an earlier history, or of another cluster with its id: ${describeBackup(found)}`;
}
