import assert from 'node:assert/strict';
import { BackupError } from '@quorate/backup';
import type { BackupReader, Target } from '@quorate/backup/reader';
import { openSource, type Source } from '@quorate/backup/source';
import {
  type Cluster,
  type Entry,
  hasCode,
  type Pair,
  type TargetState,
  type TargetMoment,
  revisionOf,
} from '@quorate/client/undo';
import { printable } from '@quorate/text/printable';
import { openReader } from '../backup/open-reader.ts';
import { CliError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { formatId } from '../format/units.ts';
import type { RestoredTargetState } from './restored-target-state.ts';
import type { UndoCommand } from './undo-options.ts';

/** It holds nothing that must be disposed of, because its content is not read. */
export type Located = Extract<Source, { kind: 'moment' }>;

/** So many keys of the whole store are compared with the backup, because the prefix may have none left. */
const witnessesMax = 200;
const otherTimeline =
  'It is from another history, for example because the cluster was bootstrapped again. Choose another with --chain, or restore it as a cluster of its own with "quorate backup restore".';

/** The backup of the cluster that is put back. */
export class ClusterBackup {
  readonly #reader: BackupReader;
  readonly #cluster: Cluster;
  readonly #prefix: Uint8Array;
  /** The user has named a chain or another cluster, whose timeline need not be this cluster's. */
  readonly #isChosen: boolean;
  readonly #restored: RestoredTargetState;

  static async open(
    url: string,
    cluster: Cluster,
    { options, clusterId, origin, prefix }: UndoCommand,
    context: Context,
    restored: RestoredTargetState,
  ): Promise<ClusterBackup> {
    const id = formatId(clusterId);
    const reader = await openReader(
      url,
      origin === '' ? { ...options, cluster: id } : options,
      context,
      cluster.call.signal,
    );
    const ids = new Set(reader.catalog.chains.map((chain) => formatId(chain.clusterId)));
    if (origin === '' && ids.size > 0 && !ids.has(id)) {
      throw new CliError(`the backup is of cluster ${[...ids].join(', ')}, and this cluster is ${id}`, {
        hint: `If this cluster was restored from there, name it with ${clusterFlags(ids)}.`,
      });
    }
    return new ClusterBackup(reader, cluster, prefix, origin !== '', restored);
  }

  private constructor(
    reader: BackupReader,
    cluster: Cluster,
    prefix: Uint8Array,
    isChosen: boolean,
    restored: RestoredTargetState,
  ) {
    this.#restored = restored;
    this.#prefix = prefix;
    this.#reader = reader;
    this.#cluster = cluster;
    this.#isChosen = isChosen;
  }

  async locate(target: Target): Promise<Located> {
    const source = await openSource({ reader: this.#reader, target }, this.#restored.observer).catch(
      (cause: unknown) => {
        const others = new Set(this.#reader.catalog.chains.map((chain) => formatId(chain.clusterId)));
        for (const { clusterId } of this.#reader.chains()) others.delete(formatId(clusterId));
        if (this.#isChosen || others.size === 0 || !(cause instanceof BackupError) || cause.code !== 'moment')
          throw cause;
        throw new CliError(cause.message, {
          hint: `The backup has other clusters, too. If this cluster was restored from one, name it with ${clusterFlags(others)}.`,
          cause,
        });
      },
    );
    assert(source.kind === 'moment');
    if (this.#isChosen) return source;
    const revision = await revisionOf(this.#cluster, this.#prefix);
    const reached = source.moment.span.end.revision;
    if (reached <= revision) return source;
    const message = `the backup has revision ${reached}, and the cluster is only at ${revision}`;
    throw new CliError(message, { hint: otherTimeline });
  }

  /** Whether it is the chain that the cluster writes, so that its revisions are the cluster's. */
  isCurrent({ moment }: Located): boolean {
    return moment.chain === this.#reader.chains().at(-1);
  }

  async restore(located: Located, moment: TargetMoment): Promise<TargetState> {
    const restored = await this.#restored.from(located, moment);
    const { revision } = restored.description;
    if (this.#isChosen) return restored;
    const check = ({ key, past, present }: Pair): void => {
      if (present === null || isLaterStateOf(past, present, revision)) return;
      const message = `the backup contradicts the cluster: ${printable(key)} was not the same at revision ${revision}`;
      throw new CliError(message, { hint: otherTimeline });
    };
    for (const present of await this.#witnesses()) {
      const { key, value } = present;
      const [past] = (await restored.read({ from: key, to: Buffer.concat([key, Uint8Array.of(0)]) }, 1))
        .items;
      // Witnesses are read without their values.
      check({ key, past: past === undefined ? null : { ...past, value }, present });
    }
    return { ...restored, check };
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

function clusterFlags(ids: ReadonlySet<string>): string {
  return [...ids].map((id) => `--cluster ${id}`).join(' or ');
}

/** Whether a key can have been `past` at `revision`. */
function isLaterStateOf(past: Entry | null, present: Entry, revision: number): boolean {
  if (present.createRevision > revision) return true;
  if (past === null || past.createRevision !== present.createRevision) return false;
  if (present.modRevision > revision) return true;
  return past.modRevision === present.modRevision && Buffer.compare(past.value, present.value) === 0;
}
