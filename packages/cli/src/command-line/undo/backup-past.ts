import { tmpdir } from 'node:os';
import { BackupError } from '@quorate/backup/internal';
import type {
  BackupReader,
  Moment,
  ReplayObserver,
  StoreAside,
  Target,
} from '@quorate/backup/internal/reader';
import {
  type Cluster,
  type Entry,
  hasCode,
  type Pair,
  type Past,
  type PastMoment,
  pastInStore,
  revisionOf,
} from '@quorate/client/internal/undo';
import { EngineError, thisMember } from '@quorate/kv';
import { RangeRequest } from '@quorate/protocol';
import { printable } from '@quorate/protocol/printable';
import { openReader } from '../backup/open-reader.ts';
import { CliError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { formatId } from '../format/units.ts';
import type { UndoCommand } from './undo-options.ts';

/** So many keys of the whole store are compared with the backup, because the prefix may have none left. */
const witnessesMax = 200;
const otherHistory =
  'It is from another history, as after a cluster was founded again. Choose another with --chain, or restore it as a cluster of its own with "quorate backup restore".';

/** The backup of the cluster that is put back. */
export class ClusterBackup implements AsyncDisposable {
  readonly #reader: BackupReader;
  readonly #cluster: Cluster;
  readonly #prefix: Uint8Array;
  /** The user has named a chain or another cluster, whose history need not be this cluster's. */
  readonly #isChosen: boolean;
  #aside: StoreAside | null = null;

  static async open(
    url: string,
    cluster: Cluster,
    { options, clusterId, origin, prefix }: UndoCommand,
    context: Context,
  ): Promise<ClusterBackup> {
    const id = options.cluster ?? formatId(clusterId);
    const reader = await openReader(url, { ...options, cluster: id }, context, cluster.call.signal);
    const ids = new Set(reader.catalog.chains.map((chain) => formatId(chain.clusterId)));
    if (options.cluster === undefined && ids.size > 0 && !ids.has(id)) {
      throw new CliError(`the backup is of cluster ${[...ids].join(', ')}, and this cluster is ${id}`, {
        hint: 'If this cluster was restored from that one, name it with --cluster.',
      });
    }
    return new ClusterBackup(reader, cluster, prefix, origin !== '');
  }

  private constructor(reader: BackupReader, cluster: Cluster, prefix: Uint8Array, isChosen: boolean) {
    this.#prefix = prefix;
    this.#reader = reader;
    this.#cluster = cluster;
    this.#isChosen = isChosen;
  }

  async locate(target: Target): Promise<Moment> {
    const moment = await this.#reader.locate(target).catch((cause: unknown) => {
      const hasOthers = this.#reader.chains().length < this.#reader.catalog.chains.length;
      if (this.#isChosen || !hasOthers || !(cause instanceof BackupError) || cause.code !== 'moment')
        throw cause;
      throw new CliError(cause.message, {
        hint: `The backup has other clusters, too. If this cluster was restored from one, name it with --cluster.`,
        cause,
      });
    });
    if (this.#isChosen) return moment;
    const revision = await revisionOf(this.#cluster, this.#prefix);
    const reached = moment.span.end.revision;
    if (reached <= revision) return moment;
    const message = `the backup has revision ${reached}, and the cluster is only at ${revision}`;
    throw new CliError(message, { hint: otherHistory });
  }

  /** Whether it is the chain that the cluster writes, so that its revisions are the cluster's. */
  isCurrent({ chain }: Moment): boolean {
    return chain === this.#reader.chains().at(-1);
  }

  /** The state can be read until this is disposed of. */
  async restore(located: Moment, moment: PastMoment, observer: ReplayObserver): Promise<Past> {
    await this.#aside?.close();
    this.#aside = await this.#reader.openStore(located, observer).catch(reworded);
    const { store } = this.#aside;
    const { revision } = store;
    // Whoever can read the backup has all of its keys. The cluster decides which of them the user may write.
    const range = (request: Partial<RangeRequest>) => store.range(RangeRequest.create(request), thisMember);
    const restored = await pastInStore(this.#prefix, { ...moment, revision }, async (request) => {
      // This lets Ctrl-C through, also if the cluster has no keys to read.
      await this.#aside?.pause();
      return range(request);
    });
    if (this.#isChosen) return restored;
    const check = ({ key, past, present }: Pair): void => {
      if (present === null || isLaterStateOf(past, present, revision)) return;
      const message = `the backup contradicts the cluster: ${printable(key)} was not the same at revision ${revision}`;
      throw new CliError(message, { hint: otherHistory });
    };
    for (const present of await this.#witnesses()) {
      const past = range({ key: present.key, keysOnly: true }).kvs[0] ?? null;
      check({ key: present.key, past, present });
    }
    return { ...restored, check };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#aside?.close();
  }

  async #witnesses(): Promise<readonly Entry[]> {
    const { client, call } = this.#cluster;
    try {
      return (await client.rangePage({ prefix: '' }, { ...call, keysOnly: true, limit: witnessesMax })).items;
    } catch (error) {
      // The keys of the prefix are compared in any case.
      if (hasCode(error, 'permission-denied')) return [];
      throw error;
    }
  }
}

/** Whether a key can have been `past` at `revision`. */
function isLaterStateOf(past: Entry | null, present: Entry, revision: number): boolean {
  if (present.createRevision > revision) return true;
  if (past === null || past.createRevision !== present.createRevision) return false;
  if (present.modRevision > revision) return true;
  return past.modRevision === present.modRevision && Buffer.compare(past.value, present.value) === 0;
}

function reworded(cause: unknown): never {
  if (!(cause instanceof EngineError)) throw cause;
  const problem = cause.code === 'disk-full' ? 'no space is left' : cause.message;
  const hint = 'Set TMPDIR to a directory with room for the whole store.';
  throw new CliError(`cannot restore the backup in ${tmpdir()}: ${problem}`, { hint, cause });
}
