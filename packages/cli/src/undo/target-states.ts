import {
  type Cluster,
  hasCode,
  type TargetState,
  type TargetLease,
  type TargetMoment,
  type TargetStateSource,
  pastInHistory,
  revisionOf,
} from '@quorate/client/undo';
import { formatTime } from '../backup/parse-time.ts';
import { CliError, messageOf, usageError } from '../cli-error.ts';
import type { ProgressLine } from '../format/progress-line.ts';
import type { Invocation } from '../invocation.ts';
import type { ClusterBackup } from './backup-target-state.ts';
import { askMembers, earliestTimeOf, medianLagMs, momentAt, otherReading } from './member-times.ts';
import type { RestoredTargetState } from './restored-target-state.ts';
import type { UndoCommand } from './undo-options.ts';

/** Finds the state that an undo goes back to: in the cluster's history, or else in the backup. */
export class TargetStates implements TargetStateSource, AsyncDisposable {
  readonly #cluster: Cluster;
  readonly #request: UndoCommand;
  readonly #cli: Invocation;
  readonly #line: ProgressLine;
  #opened: ClusterBackup | null = null;
  #scratch: RestoredTargetState | null = null;
  #restored: TargetState | null = null;
  #lagMs: Promise<number> | null = null;

  constructor(cluster: Cluster, request: UndoCommand, cli: Invocation, line: ProgressLine) {
    this.#cluster = cluster;
    this.#request = request;
    this.#cli = cli;
    this.#line = line;
  }

  async open(): Promise<TargetState> {
    const past = await this.#find();
    let restored: Promise<TargetState | null> | null = null;
    const leaseOf = async (id: bigint): Promise<TargetLease> => {
      const source = past.leaseOf === undefined ? await (restored ??= this.#restoreForLeases(past)) : past;
      const lease = (await source?.leaseOf?.(id)) ?? 'unknown';
      if (typeof lease === 'string') return lease;
      this.#lagMs ??= askMembers(this.#cluster, this.#request.options, this.#cli).then(medianLagMs);
      return { endsAtMs: lease.endsAtMs + (await this.#lagMs) };
    };
    return { ...past, leaseOf };
  }

  /** At cluster version 4 the history has keys whose TTL only the backup knows. Null without a backup of that revision. */
  async #restoreForLeases({ description }: TargetState): Promise<TargetState | null> {
    try {
      const backup = await this.#backup();
      if (backup === null) return null;
      const located = await backup.locate({ kind: 'revision', revision: description.revision });
      return await backup.restore(located, description);
    } catch (error) {
      if (this.#cluster.call.signal?.aborted === true) throw error;
      this.#cli.context.stderr.write(`warning: the backup was not used to find TTLs: ${messageOf(error)}\n`);
      return null;
    }
  }

  async #find(): Promise<TargetState> {
    if (this.#restored !== null) return this.#restored;
    const { to, origin } = this.#request;
    if (origin !== '') return (this.#restored = await this.#inNamedHistory());
    const known = 'revision' in to ? { ...to, atMs: null, askedMs: null } : await this.#askMembers(to.atMs);
    const better = 'atMs' in to ? await this.#askBackup(to.atMs, known) : null;
    const moment = better?.moment ?? known;
    if (moment === null) throw notKept(null, await this.#reach());
    const past = better?.isForeign === true ? null : await this.#inHistory(moment);
    if (past !== null) return past;
    const backup = await this.#backup();
    if (backup === null) throw notKept(moment, await this.#reach());
    const located = better?.located ?? (await backup.locate({ kind: 'revision', revision: moment.revision }));
    return (this.#restored = await backup.restore(located, moment));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#scratch?.[Symbol.asyncDispose]();
  }

  /** The members are not asked: their revisions and times are those of another timeline. */
  async #inNamedHistory(): Promise<TargetState> {
    const { to, origin, options } = this.#request;
    if (options.snapshot !== undefined)
      return (await this.#openScratch()).fromFile(options.snapshot, this.#cli.context);
    const backup = await this.#backup();
    if (backup === null)
      throw usageError(`only a backup has the history of ${origin}`, 'Give it with --backup-url.');
    if ('revision' in to) {
      return backup.restore(await backup.locate({ kind: 'revision', ...to }), {
        ...to,
        atMs: null,
        askedMs: null,
      });
    }
    const located = await backup.locate({ kind: 'time', wallMs: to.atMs });
    const { revision, wallMs } = located.moment.point;
    return backup.restore(located, { revision, atMs: wallMs, askedMs: to.atMs });
  }

  async #openScratch(): Promise<RestoredTargetState> {
    const loaded = await import('./restored-target-state.ts');
    const observer: RestoredTargetState['observer'] = {
      progress: (portion, step) => this.#line.update(portion, step),
      warn: (message) => this.#cli.context.stderr.write(`warning: ${message}\n`),
    };
    return (this.#scratch ??= new loaded.RestoredTargetState(
      this.#request,
      observer,
      this.#cluster.call.signal,
    ));
  }

  async #askMembers(askedMs: number): Promise<TargetMoment | null> {
    const answers = await askMembers(this.#cluster, this.#request.options, this.#cli);
    const moment = momentAt(answers, askedMs);
    const other = otherReading(answers, askedMs);
    if (other !== null) {
      const by = `${Math.round(Math.abs(other.aheadMs) / 1_000)} s ${other.aheadMs > 0 ? 'ahead of' : 'behind'}`;
      const earlier = moment === null ? 'before the first recorded timestamp' : `--to ${moment.revision}`;
      const [ours, theirs] =
        other.aheadMs > 0 ? [`--to ${other.revision}`, earlier] : [earlier, `--to ${other.revision}`];
      throw new CliError(`the cluster's clock is ${by} this machine's, so the time is ambiguous`, {
        hint: `By this machine's clock it is ${ours}, and by the cluster's ${theirs}. --dry-run shows what a revision has.`,
      });
    }
    return moment === null ? null : { ...moment, askedMs };
  }

  /** Null unless the backup knows a later revision than the members. */
  async #askBackup(askedMs: number, known: TargetMoment | null) {
    const isExact = known?.atMs === askedMs;
    try {
      const backup = await this.#backup();
      if (backup === null) return null;
      const located = await backup.locate({ kind: 'time', wallMs: askedMs });
      const { wallMs } = located.moment.point;
      const isForeign = !backup.isCurrent(located);
      // A restored cluster does not know what its predecessor did after the restored state.
      if (isExact && !isForeign) return null;
      const revision = await located.reader.revisionOf(located.moment, (await this.#openScratch()).observer);
      if (known !== null && revision <= known.revision) return null;
      return { moment: { revision, atMs: wallMs, askedMs }, located, isForeign };
    } catch (error) {
      if (known === null || this.#cluster.call.signal?.aborted === true) throw error;
      this.#cli.context.stderr.write(
        `warning: the backup was not used to find the time: ${messageOf(error)}\n`,
      );
      return null;
    }
  }

  /** Null if no backup was given. The server's code is loaded only if one is needed. */
  async #backup(): Promise<ClusterBackup | null> {
    const { options } = this.#request;
    const { context } = this.#cli;
    const url =
      options.backupUrl ?? context.environment['QUORATE_BACKUP_URL'] ?? (await this.#configuredUrl());
    if (url === '') return null;
    const loaded = await import('./backup-target-state.ts');
    this.#opened ??= await loaded.ClusterBackup.open(
      url,
      this.#cluster,
      this.#request,
      context,
      await this.#openScratch(),
    );
    return this.#opened;
  }

  async #configuredUrl(): Promise<string> {
    const { context } = this.#cli;
    const file = this.#request.options.configFile ?? context.environment['QUORATE_CONFIG_FILE'] ?? '';
    if (file === '') return '';
    const { readConfiguration } = await import('../serve/read-configuration.ts');
    const { configuration } = readConfiguration([`--config-file=${file}`], context, { isForAnyMember: true });
    return configuration.continuousBackup?.url ?? '';
  }

  /** A sentence that says how far the cluster's history goes back. */
  async #reach(): Promise<string> {
    const revision = await oldestRevision(this.#cluster, this.#request.prefix);
    const atMs = earliestTimeOf(await askMembers(this.#cluster, this.#request.options, this.#cli), revision);
    const time = atMs === null ? '' : `, and the earliest time is --to "${formatTime(atMs)}"`;
    return `In the cluster's history, the earliest revision is --to ${revision}${time}.`;
  }

  /** Null if the revision is compacted. */
  async #inHistory(moment: TargetMoment): Promise<TargetState | null> {
    const { prefix } = this.#request;
    const { revision } = moment;
    try {
      return await pastInHistory(this.#cluster, prefix, moment);
    } catch (cause) {
      if (!hasCode(cause, 'future-revision')) throw cause;
      const present = await revisionOf(this.#cluster, prefix);
      throw new CliError(`revision ${revision} does not exist yet: the cluster is at ${present}`, {
        hint: 'A bare number is a revision. Write a time as "14:05", "2026-12-26 14:05" or "10m ago".',
        cause,
      });
    }
  }
}

/** Searches by reads of one key, because a user may have no other permission than for the prefix. */
async function oldestRevision(cluster: Cluster, prefix: Uint8Array): Promise<number> {
  const key = prefix.length === 0 ? Uint8Array.of(0) : prefix;
  let [low, high] = [1, await revisionOf(cluster, prefix)];
  while (low < high) {
    const revision = Math.floor((low + high) / 2);
    try {
      await cluster.client.rangePage({ key }, { ...cluster.call, revision, keysOnly: true });
      high = revision;
    } catch (error) {
      if (!hasCode(error, 'compacted')) throw error;
      low = revision + 1;
    }
  }
  return low;
}

function notKept(moment: TargetMoment | null, reach: string): CliError {
  if (moment === null) {
    return new CliError(
      'no member knows the revision of that time: it is before the first recorded timestamp',
      {
        hint: `${reach} To go back further, give the backup with --backup-url.`,
      },
    );
  }
  return new CliError(`revision ${moment.revision} is compacted`, {
    hint: `${reach} To go back further, give the backup with --backup-url or --snapshot.`,
  });
}
