import { restoredContent, summarizeSnapshot } from '@quorate/kv';
import { type Configuration, toLogIndex, toTerm } from '@quorate/raft';
import { type RandomStream, seededRandom } from '@quorate/raft/testing';
import { foundLog } from '@quorate/replica';
import { DataDirectory, type Identity, SnapshotDirectory, WriteAheadLog } from '@quorate/storage';
import { MemoryFileSystem } from '@quorate/storage/testing';
import { bootstrapConfiguration } from '../cluster/cluster.ts';
import { durableMemoryMedium, EngineHost, volatileMedium } from '../cluster/engine-host.ts';
import type { MemberIdentity } from '../cluster/run-observer.ts';
import { SimulatedDisk } from '../disk/simulated-disk.ts';
import type { RunPlan } from '../plan/plan.ts';

export const dataPath = '/data';

/** One occasion on which the operator has set up a cluster, with the options that its members get. */
export type Setup = {
  readonly name: string;
  readonly clusterId: bigint;
  readonly tokenHash: bigint;
  readonly initialMembers: readonly MemberIdentity[];
  /** Whether processes get `--start-empty` from now on. */
  startsEmpty: boolean;
};

/** The disk and the engine with one data directory. The operator mounts it on one host, and takes it away again. */
export class Volume {
  readonly name: string;
  readonly setup: Setup;
  readonly initialMember: MemberIdentity;
  readonly disk: SimulatedDisk;
  readonly engines: EngineHost;
  /** What the operator has done to the data. */
  harm: 'rolled-back' | 'log-lost' | null = null;
  /** Whether the operator has mounted it to replace a member. Its host then joins, and never bootstraps. */
  isReplacement = false;
  /** Whether it has bootstrapped a cluster beside a backup with writes that it could not see. */
  hasMissedBackup = false;
  /** Whether operations of the disk were made to fail. */
  hasFailed = false;
  readonly #random: RandomStream;

  /** `name` must be unique in the run, because it chooses the random numbers. */
  constructor(plan: RunPlan, setup: Setup, initialMember: MemberIdentity, name: string) {
    this.name = name;
    this.setup = setup;
    this.initialMember = initialMember;
    this.#random = seededRandom(plan.seed, `slips.volume.${name}`);
    this.disk = new SimulatedDisk(plan.disk, this.#random);
    const medium = plan.engine === 'memory' ? volatileMedium() : durableMemoryMedium();
    this.engines = new EngineHost(medium, this.#random);
  }

  get initialConfiguration(): Configuration {
    return bootstrapConfiguration(this.setup.initialMembers);
  }

  /** The identity of an initial member that has not run yet. */
  get newIdentity(): Identity {
    const { clusterId, tokenHash } = this.setup;
    return {
      clusterId,
      tokenHash,
      memberId: this.initialMember.id,
      name: this.initialMember.name,
      unpublished: true,
    };
  }

  /** Fills this empty volume with what another one has at this moment, as a snapshot of a virtual machine does. */
  async copyFrom(original: Volume): Promise<void> {
    this.engines.copyFrom(original.engines);
    const files = [...original.disk.files()].map(({ path }) => ({ path, bytes: original.disk.peek(path) }));
    const fileSystem = new MemoryFileSystem(this.disk);
    const directories = new Set([dataPath, ...files.map(({ path }) => path.slice(0, path.lastIndexOf('/')))]);
    for (const directory of directories) await fileSystem.makeDirectory(directory);
    for (const { path, bytes } of files) {
      const file = await fileSystem.open(path, 'create');
      await file.write(bytes, 0);
      await file.sync();
      await file.close();
    }
    for (const directory of ['/', ...directories]) await fileSystem.syncDirectory(directory);
  }

  /** Fills this empty volume as the server's restore does. Every restore of one snapshot gives the same `clusterId`. */
  async restore(chunks: readonly Uint8Array[], clusterId: bigint): Promise<void> {
    const fileSystem = new MemoryFileSystem(this.disk);
    const content = async function* (): AsyncGenerator<Uint8Array> {
      yield* chunks;
    };
    const { revision, formatVersion } = await summarizeSnapshot(content());
    const sourceId = this.setup.clusterId;
    const origin = { sourceId, sourceRevision: revision, startRevision: revision, replaces: [] };
    const identity = { ...this.newIdentity, clusterId, origin };
    await DataDirectory.create({ fileSystem, path: dataPath, identity }, async (parts) => {
      const description = { index: toLogIndex(1), term: toTerm(1), configuration: this.initialConfiguration };
      const snapshots = await SnapshotDirectory.open(fileSystem, parts.snapshotDirectory);
      const writer = await snapshots.create({ clusterId, description });
      const restoration = { appliedIndex: 1, appliedTerm: 1, bumpRevision: 0, markCompacted: false };
      for await (const chunk of restoredContent(content, restoration)) await writer.write(chunk);
      await writer.finish();
      const log = await WriteAheadLog.open({
        fileSystem,
        directory: parts.logDirectory,
        random: this.#random,
      });
      await foundLog(log, this.initialConfiguration);
      await log.close();
      return formatVersion;
    });
  }

  /** Deletes the files of the log. No process may use the volume. */
  loseLog(): void {
    this.harm = 'log-lost';
    const paths = [...this.disk.files()].map(({ path }) => path);
    for (const path of paths) if (path.startsWith(`${dataPath}/log/`)) this.disk.delete(path);
  }
}
