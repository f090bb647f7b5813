import { tmpdir } from 'node:os';
import { BackupError } from '@quorate/backup/internal';
import type {
  BackupReader,
  Moment,
  ReplayObserver,
  StoreAside,
  Target,
} from '@quorate/backup/internal/reader';
import { EngineError } from '@quorate/kv';
import { RangeRequest } from '@quorate/protocol';
import { printable } from '@quorate/protocol/printable';
import { openReader } from '../backup/open-reader.ts';
import { CliError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { formatId } from '../format/units.ts';
import { type Cluster, type Entry, hasCode, type Pair, type ReadPage, rangeOf } from './entries.ts';
import type { UndoOptions } from './undo-options.ts';

/** A state of the backup, restored aside. */
export type BackupState = {
  readonly revision: number;
  readonly count: number;
  readonly read: ReadPage;
  /** Throws if the pair shows that this is not the cluster's past. */
  readonly check: (pair: Pair) => void;
};

/** So many keys of the whole store are compared with the backup, because the prefix may have none left. */
const witnessesMax = 200;
const otherHistory =
  'It is from another history, as after a cluster was founded again. Choose another with --chain, or restore it as a cluster of its own with "quorate backup restore".';

/** The backup of the cluster that is put back. */
export class ClusterBackup implements AsyncDisposable {
  readonly #reader: BackupReader;
  readonly #cluster: Cluster;
  /** The user has named a cluster or a chain, such as the one that this cluster was restored from. */
  readonly #isChosen: boolean;
  #aside: StoreAside | null = null;

  static async open(
    url: string,
    cluster: Cluster,
    options: UndoOptions,
    context: Context,
  ): Promise<ClusterBackup> {
    const id = options.cluster ?? formatId(await clusterIdOf(cluster));
    const reader = await openReader(url, { ...options, cluster: id }, context, cluster.call.signal);
    const ids = new Set(reader.catalog.chains.map(({ clusterId }) => formatId(clusterId)));
    if (options.cluster === undefined && ids.size > 0 && !ids.has(id)) {
      throw new CliError(`the backup is of cluster ${[...ids].join(', ')}, and this cluster is ${id}`, {
        hint: 'If this cluster was restored from that one, name it with --cluster.',
      });
    }
    return new ClusterBackup(reader, cluster, (options.cluster ?? options.chain) !== undefined);
  }

  private constructor(reader: BackupReader, cluster: Cluster, isChosen: boolean) {
    this.#reader = reader;
    this.#cluster = cluster;
    this.#isChosen = isChosen;
  }

  async locate(target: Target, prefix: Uint8Array): Promise<Moment> {
    const moment = await this.#reader.locate(target).catch((cause: unknown) => {
      const hasOthers = this.#reader.chains().length < this.#reader.catalog.chains.length;
      if (this.#isChosen || !hasOthers || !(cause instanceof BackupError) || cause.code !== 'moment')
        throw cause;
      throw new CliError(cause.message, {
        hint: `The backup has other clusters, too. If this cluster was restored from one, name it with --cluster.`,
        cause,
      });
    });
    const { client, call } = this.#cluster;
    const { revision } = await client.rangePage({ prefix }, { ...call, countOnly: true });
    const reached = (this.#isChosen ? moment.point : moment.span.end).revision;
    if (reached <= revision) return moment;
    const message = `the backup has revision ${reached}, and the cluster is only at ${revision}`;
    throw new CliError(message, { hint: otherHistory });
  }

  /** Whether it is the chain that the cluster writes, so that its revisions are the cluster's. */
  isCurrent({ chain }: Moment): boolean {
    return !this.#isChosen && chain === this.#reader.chains().at(-1);
  }

  /** The state can be read until this is disposed of. */
  async restore(moment: Moment, prefix: Uint8Array, observer: ReplayObserver): Promise<BackupState> {
    await this.#aside?.close();
    this.#aside = await this.#reader.openStore(moment, observer).catch(reworded);
    const { store } = this.#aside;
    const range = (request: Partial<RangeRequest>) => store.range(RangeRequest.create(request));
    const { revision } = store;
    const check = ({ key, past, present }: Pair): void => {
      if (present === null || isLaterStateOf(past, present, revision)) return;
      const message = `the backup contradicts the cluster: ${printable(key)} was not the same at revision ${revision}`;
      throw new CliError(message, { hint: otherHistory });
    };
    for (const present of await this.#witnesses()) {
      const past = range({ key: present.key, keysOnly: true }).kvs[0] ?? null;
      check({ key: present.key, past, present });
    }
    const read: ReadPage = async ({ from, to = Uint8Array.of(0) }, limit) => {
      // This lets Ctrl-C through, also if the cluster has no keys to read.
      await this.#aside?.pause();
      const { kvs, more } = range({ key: from, rangeEnd: to, limit });
      return { items: kvs, more };
    };
    const { from, to = Uint8Array.of(0) } = rangeOf(prefix);
    return { revision, count: range({ key: from, rangeEnd: to, countOnly: true }).count, read, check };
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

async function clusterIdOf({ client, call }: Cluster): Promise<bigint> {
  const statuses = client.endpoints.map((endpoint) => client.status(endpoint, call));
  const { clusterId } = await Promise.any(statuses).catch((error: unknown) => {
    throw error instanceof AggregateError ? error.errors[0] : error;
  });
  return clusterId;
}

function reworded(cause: unknown): never {
  if (!(cause instanceof EngineError)) throw cause;
  const problem = cause.code === 'disk-full' ? 'no space is left' : cause.message;
  const hint = 'Set TMPDIR to a directory with room for the whole store.';
  throw new CliError(`cannot restore the backup in ${tmpdir()}: ${problem}`, { hint, cause });
}
