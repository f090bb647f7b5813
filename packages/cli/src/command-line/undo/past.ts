import { CliError, messageOf } from '../cli-error.ts';
import type { ProgressLine } from '../format/progress-line.ts';
import type { Invocation } from '../invocation.ts';
import type { ClusterBackup } from './backup-past.ts';
import { type Cluster, hasCode, type Pair, pagesAt, type ReadPage } from './entries.ts';
import { askMembers, momentAt } from './member-times.ts';
import type { UndoRequest } from './undo-options.ts';

export type PastDescription = {
  readonly source: 'history' | 'backup';
  readonly revision: number;
  /** A time at which the revision was the latest. Null if nobody knows one. */
  readonly atMs: number | null;
  /** Null if a revision was asked for. */
  readonly askedMs: number | null;
};

/** The state that an undo goes back to. */
export type Past = {
  readonly description: PastDescription;
  /** The number of its keys with the prefix. */
  readonly count: number;
  readonly read: ReadPage;
  /** Throws if the pair shows that this is not the cluster's past. */
  readonly check?: (pair: Pair) => void;
};

type Moment = Omit<PastDescription, 'source'>;

/** Finds the state that an undo goes back to: in the cluster's history, or else in the backup. */
export class Pasts implements AsyncDisposable {
  readonly #cluster: Cluster;
  readonly #request: UndoRequest;
  readonly #cli: Invocation;
  readonly #line: ProgressLine;
  #opened: ClusterBackup | null = null;
  #restored: Past | null = null;

  constructor(cluster: Cluster, request: UndoRequest, cli: Invocation, line: ProgressLine) {
    this.#cluster = cluster;
    this.#request = request;
    this.#cli = cli;
    this.#line = line;
  }

  /** Call it again if the history was compacted meanwhile. */
  async open(): Promise<Past> {
    if (this.#restored !== null) return this.#restored;
    const { to, prefix } = this.#request;
    const known = 'revision' in to ? { ...to, atMs: null, askedMs: null } : await this.#askMembers(to.atMs);
    const better = 'atMs' in to ? await this.#askBackup(to.atMs, known) : null;
    const moment = better?.moment ?? known;
    if (moment === null) throw notKept(null);
    const past = better?.isForeign === true ? null : await this.#inHistory(moment);
    if (past !== null) return past;
    const backup = await this.#backup();
    if (backup === null) throw notKept(moment);
    const located =
      better?.located ?? (await backup.locate({ kind: 'revision', revision: moment.revision }, prefix));
    const { revision, ...state } = await backup.restore(located, prefix, {
      progress: (portion, step) => this.#line.update(portion, step),
      warn: (message) => this.#cli.context.stderr.write(`warning: ${message}\n`),
    });
    this.#restored = { description: { source: 'backup', ...moment, revision }, ...state };
    return this.#restored;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#opened?.[Symbol.asyncDispose]();
  }

  async #askMembers(askedMs: number): Promise<Moment | null> {
    const moment = momentAt(await askMembers(this.#cluster, this.#request.options, this.#cli), askedMs);
    return moment === null ? null : { ...moment, askedMs };
  }

  /** Null unless the backup knows a later revision than the members. */
  async #askBackup(askedMs: number, known: Moment | null) {
    const isExact = known?.atMs === askedMs;
    try {
      const backup = await this.#backup();
      if (backup === null) return null;
      const located = await backup.locate({ kind: 'time', wallMs: askedMs }, this.#request.prefix);
      const { revision, wallMs } = located.point;
      const isForeign = !backup.isCurrent(located);
      // A restored cluster does not know what its predecessor did after the restored state.
      if (isExact && !isForeign) return null;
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
    const url = options.backupUrl ?? context.environment['QUORATE_BACKUP_URL'] ?? '';
    if (url === '') return null;
    const loaded = await import('./backup-past.ts');
    this.#opened ??= await loaded.ClusterBackup.open(url, this.#cluster, options, context);
    return this.#opened;
  }

  /** Null if the revision is compacted. */
  async #inHistory(moment: Moment): Promise<Past | null> {
    const { client, call } = this.#cluster;
    const { prefix } = this.#request;
    const { revision } = moment;
    try {
      const { count } = await client.rangePage({ prefix }, { ...call, revision, countOnly: true });
      return { description: { source: 'history', ...moment }, count, read: pagesAt(this.#cluster, revision) };
    } catch (cause) {
      if (hasCode(cause, 'compacted')) return null;
      if (!hasCode(cause, 'future-revision')) throw cause;
      const present = await client.rangePage({ prefix }, { ...call, countOnly: true });
      throw new CliError(`revision ${revision} does not exist yet: the cluster is at ${present.revision}`, {
        hint: 'Digits alone are a revision. Write a time as "14:05", "2026-12-26 14:05" or "10m ago".',
        cause,
      });
    }
  }
}

function notKept(moment: Moment | null): CliError {
  if (moment === null) {
    return new CliError('no member knows the revision of that time: it is before the first mark of time', {
      hint: 'Give a revision, or the backup with --backup-url.',
    });
  }
  return new CliError(`revision ${moment.revision} is compacted`, {
    hint: 'Give the backup with --backup-url, or a later moment.',
  });
}
