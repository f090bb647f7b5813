import assert from 'node:assert/strict';
import {
  type BackupOptions,
  BootstrapGuard,
  createdWithout,
  type Description,
  type Logger,
  type Replica,
  ReplicaError,
  runStart,
  sourcesOf,
  type StartOutcome,
  type StartSettings,
} from '@quorate/replica';
import {
  DataDirectory,
  type FileSystem,
  finishReplacement,
  type Identity,
  type LogPlace,
  replaceOwner,
  StorageError,
} from '@quorate/storage';
import { Audience, type RunObserver } from '../cluster/run-observer.ts';
import { SimulatedMember } from '../cluster/simulated-member.ts';
import { type AskedHost, SimulatedStartPeers, startLimits } from '../cluster/simulated-start.ts';
import { storyLogger } from '../cluster/story-logger.ts';
import { Life } from '../host/life.ts';
import { SimulatedClock } from '../host/simulated-clock.ts';
import { urlOfHost } from '../network/host-url.ts';
import type { SlipWorld } from './slip-world.ts';
import { dataPath, type Volume } from './volume.ts';

/** The pause before a process that ended itself starts again, as with a service manager. */
const restartDelayMs = 1000;

/** Why a member can never run again with its data. */
type Loss = 'damaged' | 'data-lost' | 'removed';

/** Sees what happens to the volumes. */
export interface VolumeWatcher {
  /** The operator starts a host with this volume. */
  mounted?(volume: Volume): void;
  /** A member starts on the volume. Returns the observers of its process. */
  starts(volume: Volume, owner: Identity, host: SlipHost): readonly RunObserver[];
  /** That member has stopped itself. */
  stopped(volume: Volume, owner: Identity, error: Error): void;
  /** The host is about to delete the data or to quarantine it, because it has joined a cluster as a new member. */
  replaces(volume: Volume, joined: Identity): void;
}

/** The bucket of the hosts, which also judges what they make of it. */
export interface HostBackup {
  optionsOf(host: number, life: Life): BackupOptions;
  /** A process without usable data has decided. */
  decided(volume: Volume, outcome: StartOutcome): void;
  /** A process has refused its directory, because of an older history in the bucket. */
  refused(volume: Volume, owner: Identity): void;
}

type Process =
  /** The process has no member yet. `answer` is what it tells others meanwhile. */
  | { readonly kind: 'seeking'; readonly life: Life; answer: Description | null }
  | { readonly kind: 'member'; readonly member: SimulatedMember; readonly owner: Identity };

type ProcessParts = {
  readonly life: Life;
  readonly fileSystem: FileSystem;
  readonly clock: SimulatedClock;
  readonly logger: Logger;
  readonly bootstrapGuard: BootstrapGuard | undefined;
};

/** A host that runs a server on whatever volume is mounted, and restarts it when it ends. */
export class SlipHost implements AskedHost {
  readonly #world: SlipWorld;
  readonly #hosts: readonly SlipHost[];
  readonly #watcher: VolumeWatcher;
  readonly #backup: HostBackup | null;
  #volume: Volume | null = null;
  #keptVolume: Volume | null = null;
  #process: Process | null = null;
  /** The disk operations of all replacements so far, and whether one is running. */
  #replacementSteps = 0;
  #isReplacing = false;

  constructor(
    world: SlipWorld,
    hosts: readonly SlipHost[],
    watcher: VolumeWatcher,
    backup: HostBackup | null,
  ) {
    this.#backup = backup;
    this.#world = world;
    this.#hosts = hosts;
    this.#watcher = watcher;
  }

  /** Null while the host is down. */
  get volume(): Volume | null {
    return this.#volume;
  }

  get member(): SimulatedMember | null {
    return this.#process?.kind === 'member' ? this.#process.member : null;
  }

  get replica(): Replica | null {
    return this.member?.replica ?? null;
  }

  get life(): Life | null {
    return this.#process?.kind === 'seeking' ? this.#process.life : (this.member?.life ?? null);
  }

  describe(): Description | null {
    const process = this.#process;
    if (process?.kind !== 'member') return process?.answer ?? null;
    const { clusterId, memberId, tokenHash, origin, unpublished } = process.owner;
    const restoredFrom = sourcesOf(process.owner) ?? undefined;
    const description = process.member.describe();
    if (description?.history !== undefined) {
      return { ...description, memberId, tokenHash, restoredFrom, restoredRevisions: origin };
    }
    // A server announces a restored state while it loads it.
    return unpublished && restoredFrom ? { ...withoutMember(clusterId, true), restoredFrom } : null;
  }

  /** Stops the host if it runs, and starts it with this volume. */
  start(volume: Volume): void {
    this.stop();
    this.#volume = volume;
    this.#watcher.mounted?.(volume);
    this.#world.trace.story('operator', `starts ${volume.initialMember.name} with the volume ${volume.name}`);
    this.#seekAfter(0, volume, null);
  }

  /** Whether its process has refused to give up unusable data that the cluster lacks. */
  get keepsItsData(): boolean {
    return this.#keptVolume !== null && this.#keptVolume === this.#volume;
  }

  /** Kills the process, or cuts the power. */
  stop(): void {
    this.#keptVolume = null;
    const [process, volume] = [this.#process, this.#volume];
    if (process === null || volume === null) return;
    const cutsPower = this.#world.random.chance(0.5);
    this.#process = null;
    this.#volume = null;
    if (process.kind === 'member') return process.member.kill(cutsPower);
    process.life.kill();
    if (cutsPower) volume.disk.losePower();
    else volume.disk.killProcesses();
  }

  #seekAfter(delayMs: number, volume: Volume, loss: Loss | null): void {
    const process: Process = { kind: 'seeking', life: new Life(this.#world.kernel), answer: null };
    this.#process = process;
    this.#isReplacing = false;
    process.life.after(delayMs * 1000, () => {
      const parts = this.#partsOf(process.life, volume);
      const found = this.#findOwner(process, parts, volume, loss).catch((error: unknown) => {
        if (!volume.hasFailed || !isDiskError(error)) throw error;
        this.#world.trace.story(volume.initialMember.name, `ends itself while starting: ${error.message}`);
        volume.disk.killProcesses();
        return null;
      });
      void found.then((owner) => {
        if (owner !== null) return this.#run(volume, owner, parts);
        process.life.kill();
        this.#seekAfter(restartDelayMs, volume, null);
      });
    });
  }

  /** Crashes at the planned step of a replacement. The next process reaches no peer at first, so only its disk tells it who it is. */
  #reachDisk(): void {
    if (!this.#isReplacing) return;
    const { slips, kernel, network, trace } = this.#world;
    const volume = this.#volume;
    this.#replacementSteps += 1;
    if (this.#replacementSteps !== slips.replacementCrashStep || volume === null) return;
    const { host, name } = volume.initialMember;
    trace.story(name, `crashes at step ${this.#replacementSteps} of its replacement`);
    for (const other of this.#hosts.keys()) if (other !== host) network.paths.block(host, other);
    kernel.schedule(2 * startLimits.gatherMs * 1000, () => network.heal());
    this.start(volume);
  }

  /** Whether the next process lacks the backup's options. The other slips count on hosts that do not restart by themselves. */
  #runsScript({ disk }: Volume): boolean {
    const { kind, addsBackupLater } = this.#world.slips;
    const isSwap = kind === 'missing-volumes' || kind === 'reused-addresses' || kind === 'second-restore';
    return isSwap && addsBackupLater === true && [...disk.files()].length === 0;
  }

  #partsOf(life: Life, volume: Volume): ProcessParts {
    const {
      initialMember: { host, name },
      disk,
      setup,
    } = volume;
    const { kernel, trace, plan } = this.#world;
    const parts = {
      life,
      fileSystem: disk.mount({ kernel, life, trace, who: name, reached: () => this.#reachDisk() }),
      clock: new SimulatedClock(kernel, life, {
        rate: plan.clockRates[host] ?? 1,
        leapMs: 0,
        wallOffsetMs: 0,
      }),
      logger: storyLogger(trace, name),
    };
    const backup = this.#runsScript(volume) ? undefined : this.#backup?.optionsOf(host, life);
    const bootstrapGuard =
      backup &&
      new BootstrapGuard({
        ...parts,
        ...{
          backup,
          folder: undefined,
          dataDir: dataPath,
          startsEmpty: setup.startsEmpty,
          bootstrapId: setup.clusterId,
        },
        initialMembers: async () => ({ clusterId: setup.clusterId, members: setup.initialMembers }),
        restoreStep: async ({ source }) => `restore ${source}`,
      });
    return { ...parts, bootstrapGuard };
  }

  #settingsOf(
    { initialMember: { host, name }, setup, newIdentity: ids, isReplacement }: Volume,
    owner: Identity | null,
  ): StartSettings {
    const { slips } = this.#world;
    return {
      ...{
        name,
        ids,
        peerUrl: urlOfHost(host),
        tokenHash: setup.tokenHash,
        isListed: true,
        limits: startLimits,
      },
      listed: setup.initialMembers.filter((each) => each.host !== host).map((each) => urlOfHost(each.host)),
      state: isReplacement ? 'existing' : 'new',
      hasSecret: isReplacement || !slips.isToldNew,
      canRequestAdmission: isReplacement || slips.replacesItself,
      directory: owner === null ? { kind: 'empty' } : { kind: 'unusable', owner },
    };
  }

  /** Resolves with the member that will run on the volume, or with null if the process refuses to start. */
  async #findOwner(
    process: Process & { kind: 'seeking' },
    parts: ProcessParts,
    volume: Volume,
    loss: Loss | null,
  ): Promise<Identity | null> {
    const { kernel, network, trace, plan, random } = this.#world;
    const { life, fileSystem } = parts;
    const { host, name } = volume.initialMember;
    const place = { fileSystem, path: dataPath, random, segmentMaxBytes: plan.segmentMaxBytes };
    const former = await ownerOf(place, volume);
    if (former !== null && loss === null)
      return (await this.#isRefused(former, parts, volume)) ? null : former;
    process.answer = withoutMember(volume.setup.clusterId, former !== null);
    const peers = new SimulatedStartPeers({ kernel, network, life, host, hosts: this.#hosts });
    const outcome = await runStart(this.#settingsOf(volume, former), { ...parts, peers });
    assert(outcome !== null);
    const startsEmpty = parts.bootstrapGuard?.options.startsEmpty === true;
    assert(!startsEmpty || outcome.kind !== 'refuse' || outcome.code !== 'backup-exists');
    if (!startsEmpty) this.#backup?.decided(volume, outcome);
    this.#keptVolume = outcome.kind === 'refuse' && outcome.code === 'other-history' ? volume : null;
    if (outcome.kind === 'refuse') {
      trace.story(name, String(outcome.reason));
      // The operator takes the advice of the refusal.
      volume.setup.startsEmpty ||= outcome.code === 'backup-exists';
      return null;
    }
    const given = parts.bootstrapGuard === undefined ? [] : (['backup-url'] as const);
    const lacking = this.#backup && createdWithout(given, volume.setup.startsEmpty, parts.clock.wallMs());
    const owner =
      outcome.kind === 'join' ? { ...outcome.joined, name } : { ...volume.newIdentity, ...lacking };
    if (former === null) return owner;
    trace.story(owner.name, `gives up its data, which is unusable (${loss}), and joins as a new member`);
    this.#watcher.replaces(volume, owner);
    this.#isReplacing = true;
    if (loss !== 'damaged') await removeEngineFiles(fileSystem);
    await replaceOwner({ ...place, successor: owner, oldData: loss === 'damaged' ? 'quarantine' : 'delete' });
    this.#isReplacing = false;
    return owner;
  }

  /** Searches the backup at the first start that has one, as a server does. */
  async #isRefused(owner: Identity, { bootstrapGuard }: ProcessParts, volume: Volume): Promise<boolean> {
    const refusal = (await bootstrapGuard?.searchOlderHistory(owner, startLimits, undefined)) ?? null;
    if (refusal === null) return false;
    this.#backup?.refused(volume, owner);
    this.#world.trace.story(owner.name, String(refusal));
    // The operator keeps the data.
    volume.setup.startsEmpty = true;
    return true;
  }

  #run(volume: Volume, owner: Identity, { life, bootstrapGuard }: ProcessParts): void {
    const { plan, slips, kernel, trace, network, transfers, random } = this.#world;
    const { host, name } = volume.initialMember;
    const member = new SimulatedMember({
      ...{ plan, kernel, trace, network, transfers, random, owner },
      identity: { host, name, id: owner.memberId },
      disk: volume.disk,
      engines: volume.engines,
      skew: { rate: plan.clockRates[host] ?? 1, leapMs: 0, wallOffsetMs: 0 },
      origin: { initialConfiguration: volume.initialConfiguration, joinedAt: null, joinedPeers: [] },
      release: 'new',
      backupOf: () => bootstrapGuard && this.#backup?.optionsOf(host, life),
      afterOpening: async (replica) => bootstrapGuard?.watch(replica),
      audience: new Audience(this.#watcher.starts(volume, owner, this)),
      ended: (_, { error }) => {
        this.#watcher.stopped(volume, owner, error);
        const loss = slips.replacesItself ? lossOf(error) : null;
        this.#seekAfter(loss === null ? restartDelayMs : 0, volume, loss);
      },
    });
    this.#process = { kind: 'member', member, owner };
    member.start(life);
    // The operator adds the backup to a process that lacks it.
    if (this.#backup !== null && bootstrapGuard === undefined)
      life.after(random.pick([5, 100, 1000, 3000]) * 1000, () => this.start(volume));
  }
}

/** Null if the directory is empty. Completes a replacement that was interrupted, as the start of a server does. */
async function ownerOf(place: LogPlace, { disk }: Volume): Promise<Identity | null> {
  const owner = await DataDirectory.identityOf(place.fileSystem, dataPath);
  if (owner === null && [...disk.files()].length === 0) return null;
  return (await finishReplacement(place)) ? DataDirectory.identityOf(place.fileSystem, dataPath) : owner;
}

/** The storage deletes only the files of the built-in engines, and a simulated engine has another. */
async function removeEngineFiles(fileSystem: FileSystem): Promise<void> {
  const directory = `${dataPath}/state`;
  for (const name of await fileSystem.list(directory)) await fileSystem.remove(`${directory}/${name}`);
  await fileSystem.syncDirectory(directory);
}

/** An error of the storage, or of the file system below it. */
function isDiskError(error: unknown): error is Error {
  const codes: readonly unknown[] = ['disk-full', 'disk-failed', 'ENOSPC', 'EIO'];
  return error instanceof Error && 'code' in error && codes.includes(error.code);
}

function withoutMember(clusterId: bigint, hasData: boolean): Description {
  return { clusterId, committed: null, started: [], isIncomplete: hasData };
}

/** The failures after which a server replaces its member. */
function lossOf(error: Error): Loss | null {
  if (error instanceof StorageError) return error.code === 'damaged' ? 'damaged' : null;
  if (!(error instanceof ReplicaError)) return null;
  if (error.code === 'inconsistent-data') return 'damaged';
  return error.code === 'removed' || error.code === 'data-lost' ? error.code : null;
}
