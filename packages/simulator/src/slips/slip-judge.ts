import { decodeCommand, EngineError, standingStaleReports, type Store, thisMember } from '@quorate/kv';
import { type Entry, type LoggedConfiguration, type MemberId, membersOf, type RaftCore } from '@quorate/raft';
import { type Replica, ReplicaError } from '@quorate/replica';
import { type Identity, StorageError } from '@quorate/storage';
import { CoreInvariants } from '../checkers/core-invariants.ts';
import { KeptCopies } from '../checkers/kept-copies.ts';
import { NoStaleAlarm } from '../checkers/no-stale-alarm.ts';
import { type Holding, OneTimeline, type Position } from '../checkers/one-timeline.ts';
import type { Report, RunObserver } from '../cluster/run-observer.ts';
import { rangeRequest, toBytes, toText } from '../workload/requests.ts';
import type { ClientWatcher } from './slip-client.ts';
import type { SlipHost, VolumeWatcher } from './slip-host.ts';
import type { Volume } from './volume.ts';

export type JudgedFigures = {
  /** The timelines or branches in which a write was acknowledged, and those writes. */
  readonly timelines: number;
  readonly writes: number;
  /** The volumes on which a member stopped because it met another timeline, or was rolled back. */
  readonly otherTimelineStops: number;
  readonly rollbackStops: number;
  /** How often a host gave up its data, and joined as a new member. */
  readonly replacements: number;
  /** The reports that have raised the alarm STALE. */
  readonly staleAlarms: number;
};

/** What the judge knows of one volume. */
type Dossier = {
  readonly copies: KeptCopies;
  /** The members that have run on it, and the last of them. */
  readonly memberIds: Set<MemberId>;
  memberId: MemberId | null;
  /** The last committed configuration that one of them knew. */
  committed: LoggedConfiguration | null;
  /** The members that its log has ever named, and those of them that a later configuration lacks. */
  readonly namedIds: Set<MemberId>;
  readonly removedIds: Set<MemberId>;
  /** The volumes that were mounted on other hosts since its member last started. */
  neighbours: Set<Volume>;
  /** The codes with which its members have stopped. */
  readonly stops: Set<string>;
  /** How often its data was given up. */
  replacements: number;
};

/** Feeds the checkers with what happens on all volumes, and demands a slip that explains each stop of a member. */
export class SlipJudge implements VolumeWatcher, ClientWatcher {
  readonly timelines: OneTimeline;
  readonly #report: Report;
  readonly #hosts: readonly SlipHost[];
  /** In the order of the last start. */
  readonly #dossiers = new Map<Volume, Dossier>();
  /** The ids of the alarms that would be true. */
  readonly #emptyStarts = new Set<string>();
  readonly #raisedIds = new Set<string>();

  constructor(report: Report, hosts: readonly SlipHost[]) {
    this.#report = report;
    this.#hosts = hosts;
    this.timelines = new OneTimeline(report);
  }

  get figures(): JudgedFigures {
    return {
      timelines: this.servedTimelines.length,
      writes: this.timelines.acknowledged.size,
      otherTimelineStops: this.stoppedWith('other-history').length,
      rollbackStops: this.stoppedWith('damaged').filter(({ harm }) => harm === 'rolled-back').length,
      replacements: [...this.#dossiers.values()].reduce((sum, { replacements }) => sum + replacements, 0),
      staleAlarms: this.#raisedIds.size,
    };
  }

  /** The timelines in which a write was acknowledged. */
  get servedTimelines(): readonly string[] {
    return [
      ...new Set([...this.timelines.acknowledged].flatMap((key) => this.timelines.timelineOf(key) ?? [])),
    ];
  }

  /**
   * The right volumes of a timeline. For each host, that is the one with its present member, which may have replaced an earlier
   * one and have no write yet. Without such a volume, it is the last one that ran with writes of this timeline.
   */
  volumesOf(timeline: string): readonly Volume[] {
    const dossiers = [...this.#dossiers];
    const own = dossiers.filter(([, { copies }]) => copies.timeline === timeline);
    const [latest] = own
      .flatMap(([, { committed }]) => committed ?? [])
      .toSorted((one, other) => other.index - one.index);
    const members = latest === undefined ? [] : membersOf(latest.configuration);
    const present = dossiers.filter(([{ initialMember }, { copies, memberId }]) => {
      // Initial members have the same ids in every timeline.
      const isOwn = copies.timeline === timeline || memberId !== initialMember.id;
      return isOwn && members.some((id) => id === memberId);
    });
    return [...new Map([...own, ...present].map(([volume]) => [volume.initialMember.host, volume])).values()];
  }

  /** The volumes on which a member has stopped with this code. */
  stoppedWith(code: string): readonly Volume[] {
    return [...this.#dossiers].filter(([, { stops }]) => stops.has(code)).map(([volume]) => volume);
  }

  acknowledged(key: string): void {
    this.timelines.acknowledge(key);
  }

  reads(): (volume: Volume, replica: Replica) => void {
    const acknowledgedCount = this.timelines.acknowledged.size;
    return (volume, replica) => this.timelines.observeRead(holdingOf(volume, replica), acknowledgedCount);
  }

  starts(volume: Volume, owner: Identity, host: SlipHost): readonly RunObserver[] {
    const dossier = this.#dossierOf(volume);
    this.#dossiers.delete(volume);
    this.#dossiers.set(volume, dossier);
    dossier.memberIds.add(owner.memberId);
    dossier.memberId = owner.memberId;
    dossier.neighbours = new Set(this.#hosts.flatMap((other) => other.volume ?? []));
    for (const neighbour of dossier.neighbours) this.#dossierOf(neighbour).neighbours.add(volume);
    let observedIndex = 0;
    let durableIndex = Infinity;
    const observer: RunObserver = {
      coreRestored: (_member, core) => noteMembers(dossier, core),
      processDied: () => dossier.copies.crash(durableIndex),
      coreStepped: (_member, core, input, { persist, events, entriesToApply }) => {
        for (const [key, position] of writesIn(entriesToApply)) this.timelines.commit(key, position);
        ({ durableIndex } = core.state.persistence);
        dossier.committed = core.committedConfiguration ?? dossier.committed;
        if (events.some(({ type }) => type === 'configuration-changed')) noteMembers(dossier, core);
        const [first] = persist?.entries ?? [];
        if (persist !== null && first !== undefined)
          dossier.copies.append(first.index, writesIn(persist.entries));
        const { replica } = host;
        if (replica === null || (input.type !== 'applied' && input.type !== 'snapshot-installed')) return;
        const { isInstalling, appliedIndex } = replica.store;
        if (isInstalling || appliedIndex === observedIndex) return;
        observedIndex = appliedIndex;
        if (volume.hasMissedBackup)
          this.#emptyStarts.add(`empty start of history ${replica.status().historyId?.toString(16)}`);
        for (const { id } of standingStaleReports(replica.store)) this.#raisedIds.add(id);
        dossier.copies.observe(appliedIndex, this.timelines.observe(holdingOf(volume, replica)));
      },
    };
    return [observer, new CoreInvariants(this.#report), new NoStaleAlarm(this.#report, this.#emptyStarts)];
  }

  stopped(volume: Volume, owner: Identity, error: Error): void {
    const code = error instanceof ReplicaError || error instanceof StorageError ? error.code : 'unknown';
    this.#dossierOf(volume).stops.add(code);
    if (this.#isExplained(code, volume, owner) || (volume.hasFailed && isDiskFailure(error))) return;
    const explanation = `no slip explains why ${owner.name} stopped on the volume ${volume.name}: ${error.stack ?? error.message}`;
    this.#report({ property: 'member-failure', explanation });
  }

  replaces(volume: Volume, { memberId }: Identity): void {
    this.#dossierOf(volume).replacements += 1;
    const admitting = [...this.#dossiers.values()].filter(({ namedIds }) => namedIds.has(memberId));
    this.#dossierOf(volume).copies.replace(new Set(admitting.flatMap(({ copies }) => copies.writes)));
  }

  #isExplained(code: string, volume: Volume, { memberId }: Identity): boolean {
    switch (code) {
      case 'other-history':
        return [...this.#dossierOf(volume).neighbours].some((other) => this.#mayDiffer(volume, other));
      case 'damaged':
        return volume.harm !== null;
      case 'data-lost':
        return [...this.#dossiers].some(
          ([other, { memberIds }]) => other !== volume && memberIds.has(memberId),
        );
      case 'removed':
        return [...this.#dossiers].some(
          ([other, { removedIds }]) => removedIds.has(memberId) && !this.#areKnownToDiffer(volume, other),
        );
      default:
        return false;
    }
  }

  /** A volume without writes is of another timeline only if the operator has set up the two, or their peers, separately. */
  #mayDiffer(one: Volume, other: Volume): boolean {
    const [own, theirs] = [this.#timelineOf(one), this.#timelineOf(other)];
    if (own !== null && theirs !== null) return own !== theirs;
    const timeline = own ?? theirs;
    const kin = [...this.#dossiers.keys()].filter(
      (each) => timeline !== null && this.#timelineOf(each) === timeline,
    );
    return [other, ...kin].some(({ setup }) => setup !== one.setup);
  }

  #areKnownToDiffer(one: Volume, other: Volume): boolean {
    const [own, theirs] = [this.#timelineOf(one), this.#timelineOf(other)];
    return own !== null && theirs !== null && own !== theirs;
  }

  #timelineOf(volume: Volume): string | null {
    return this.#dossierOf(volume).copies.timeline;
  }

  #dossierOf(volume: Volume): Dossier {
    const dossier = this.#dossiers.get(volume) ?? {
      copies: new KeptCopies(this.#report, volume.name, this.timelines),
      memberIds: new Set(),
      memberId: null,
      committed: null,
      namedIds: new Set(),
      removedIds: new Set(),
      neighbours: new Set(),
      stops: new Set(),
      replacements: 0,
    };
    this.#dossiers.set(volume, dossier);
    return dossier;
  }
}

/** The file that represents an engine is on the simulated disk, too. */
export function isDiskFailure(error: Error): boolean {
  if (error instanceof StorageError) return error.code === 'disk-full' || error.code === 'disk-failed';
  return error instanceof EngineError;
}

export function holdingOf(volume: Volume, replica: Replica): Holding {
  const { clusterId, historyId } = replica.status();
  return { who: `the member on ${volume.name}`, clusterId, historyId, keys: keysOf(replica.store) };
}

/** The keys in the order in which they were written. */
export function keysOf(store: Store): readonly string[] {
  const { kvs } = store.range(rangeRequest({ key: toBytes('w'), rangeEnd: toBytes('x') }), thisMember);
  return kvs.toSorted((one, other) => one.modRevision - other.modRevision).map(({ key }) => toText(key));
}

export function noteMembers(
  { namedIds, removedIds }: Pick<Dossier, 'namedIds' | 'removedIds'>,
  core: RaftCore,
): void {
  for (const { configuration } of core.configurations)
    for (const id of membersOf(configuration)) namedIds.add(id);
  const latest = membersOf(core.configurations.at(-1)?.configuration ?? core.configuration);
  for (const id of namedIds) if (!latest.includes(id)) removedIds.add(id);
}

export function writesIn(entries: readonly Entry[]): ReadonlyMap<string, Position> {
  const writes = new Map<string, Position>();
  for (const entry of entries) {
    const body = entry.kind === 'command' ? decodeCommand(entry.data).body : null;
    if (body?.$case === 'put') writes.set(toText(body.put.key), { index: entry.index, term: entry.term });
  }
  return writes;
}
