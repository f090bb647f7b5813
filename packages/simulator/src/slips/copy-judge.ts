import assert from 'node:assert/strict';
import { standingStaleReports } from '@quorate/kv';
import { type Input, membersOf, type Output, type RaftCore } from '@quorate/raft';
import { type Replica, ReplicaError } from '@quorate/replica';
import { type Identity, StorageError } from '@quorate/storage';
import { Branches } from '../checkers/branches.ts';
import { CoreInvariants } from '../checkers/core-invariants.ts';
import type { RunObserver } from '../cluster/run-observer.ts';
import type { Life } from '../host/life.ts';
import {
  areApart,
  bootstrap,
  contains,
  type Leadership,
  type LogPosition,
  repeatTerm,
} from './log-position.ts';
import { haveRivalMajorities } from './rival-majorities.ts';
import type { RestoredSpan } from './slip-backup.ts';
import type { ClientWatcher } from './slip-client.ts';
import type { SlipHost, VolumeWatcher } from './slip-host.ts';
import { holdingOf, isDiskFailure, type JudgedFigures, noteMembers, writesIn } from './slip-judge.ts';
import type { SlipWorld } from './slip-world.ts';
import type { Volume } from './volume.ts';
import { VolumeRecord } from './volume-record.ts';

/** Judges a run in which members are set back to old copies of their volumes. DESIGN.md, "Old copies", has the rules. */
export class CopyJudge implements VolumeWatcher, ClientWatcher {
  readonly timelines: Branches;
  /** The last entry that was committed before the first copy was mounted. */
  realEnd: LogPosition = { leadership: bootstrap, index: 0 };
  /** The writes that the operator has seen in the backup. */
  backedUp: readonly RestoredSpan[] = [];
  /** The latest read that lacked a write which a member or the backup could prove. */
  staleRead: { readonly atUs: number; readonly what: string } | null = null;
  readonly #world: SlipWorld;
  readonly #hosts: readonly SlipHost[];
  readonly #records = new Map<Volume, VolumeRecord>();
  /** The last volume of each host. */
  readonly #mounted = new Map<number, Volume>();
  /** For each volume, the ends of the logs that other hosts have had since its member last started. */
  readonly #met = new Map<Volume, Map<Leadership, LogPosition>>();
  /** By member id and term. If an old copy repeats both, the earlier process has ended. */
  readonly #leaderships = new Map<string, Leadership>();
  /** The entries by which any volume has applied a write. */
  readonly #appliedEntries: LogPosition[] = [];
  readonly #stops = { 'other-history': new Set<Volume>(), damaged: new Set<Volume>() };
  /** For each process, the writes that were acknowledged when its member started. */
  readonly #earlierWrites = new Map<Life, ReadonlySet<string>>();
  readonly #reportIds = new Set<string>();
  /** When a host last got another volume. Null before the slip. */
  #changedAtUs: number | null = null;
  #replacements = 0;

  constructor(world: SlipWorld, hosts: readonly SlipHost[]) {
    this.#world = world;
    this.#hosts = hosts;
    this.timelines = new Branches(world.report);
  }

  get figures(): JudgedFigures {
    return {
      timelines: this.timelines.count,
      writes: this.timelines.acknowledged.size,
      otherTimelineStops: this.#stops['other-history'].size,
      rollbackStops: this.#stops.damaged.size,
      replacements: this.#replacements,
      staleAlarms: this.#reportIds.size,
    };
  }

  get records(): ReadonlyMap<Volume, VolumeRecord> {
    return this.#records;
  }

  recordOf(volume: Volume): VolumeRecord {
    const record = this.#records.get(volume) ?? new VolumeRecord();
    this.#records.set(volume, record);
    return record;
  }

  copies(original: Volume, copy: Volume): void {
    this.#records.set(copy, this.recordOf(original).copy());
  }

  mounted(volume: Volume): void {
    const before = this.#mounted.get(volume.initialMember.host) ?? volume;
    this.#mounted.set(volume.initialMember.host, volume);
    this.recordOf(volume).refusal = null;
    if (before === volume) return;
    this.#changedAtUs = this.#world.kernel.nowUs;
    this.timelines.changeVolumes();
  }

  acknowledged(key: string): void {
    this.timelines.acknowledge(key);
  }

  reads(): (volume: Volume, replica: Replica) => void {
    const { kernel, plan } = this.#world;
    const start = this.timelines.beginRead();
    // A leader with a lease answers without asking the hosts, whose volumes may have changed.
    const leaseUs = plan.reads === 'lease' ? plan.tickMs * plan.electionTimeoutTicks * 1000 : 0;
    const confirmedUs = kernel.nowUs - leaseUs;
    return (volume, replica) => {
      if (this.#changedAtUs !== null && this.#changedAtUs >= confirmedUs) return;
      const holding = holdingOf(volume, replica);
      const members = membersOf(replica.status().configuration);
      const mounted = this.#hosts.flatMap((host) => (host.volume === null ? [] : this.recordOf(host.volume)));
      const isOfRivalMajority = (key: string): boolean =>
        mounted.some(
          (other) => other.writes.has(key) && haveRivalMajorities(this.recordOf(volume), other, mounted),
        );
      for (const key of this.timelines.observeRead(holding, start, isOfRivalMajority)) {
        const what = `${holding.who} serves without the acknowledged ${key}`;
        const holders = mounted.filter(
          ({ writes, memberId }) => writes.has(key) && members.some((id) => id === memberId),
        );
        if (this.#changedAtUs === null || holders.length * 2 > members.length) this.#fail('branches', what);
        if (this.#isProvenByBackup(key, holding.keys) || holders.some(({ isSetBack }) => !isSetBack))
          this.staleRead = { atUs: kernel.nowUs, what };
      }
    };
  }

  starts(volume: Volume, owner: Identity, host: SlipHost): readonly RunObserver[] {
    const record = this.recordOf(volume);
    record.memberId = owner.memberId;
    this.#met.set(volume, new Map());
    assert(host.life !== null);
    this.#earlierWrites.set(host.life, new Set(this.timelines.acknowledged));
    let leader = bootstrap;
    let observedIndex = 0;
    const observer: RunObserver = {
      coreRestored: (_member, core) => {
        record.restored(core);
        noteMembers(record, core);
      },
      coreStepped: (_member, core, input, output) => {
        leader = this.#leaderAfter(record, core, input, output) ?? leader;
        this.#stepped(volume, leader, core, input, output);
        const { replica } = host;
        if (replica === null || (input.type !== 'applied' && input.type !== 'snapshot-installed')) return;
        if (replica.store.isInstalling || replica.store.appliedIndex === observedIndex) return;
        observedIndex = replica.store.appliedIndex;
        this.#observe(volume, replica);
      },
    };
    return [observer, new CoreInvariants(this.#world.report)];
  }

  stopped(volume: Volume, owner: Identity, error: Error): void {
    if (volume.hasFailed && isDiskFailure(error)) return;
    const code = error instanceof ReplicaError || error instanceof StorageError ? error.code : 'unknown';
    const record = this.recordOf(volume);
    if (this.#changedAtUs === null || !this.#isExplained(code, volume, owner)) {
      const explanation = `no slip explains why ${owner.name} stopped on the volume ${volume.name}: ${error.stack ?? error.message}`;
      this.#fail('member-failure', explanation);
    }
    record.refusal = code;
    record.isSetBack ||= code === 'damaged';
    if (code === 'damaged' || code === 'other-history') this.#stops[code].add(volume);
  }

  replaces(volume: Volume, { memberId }: Identity): void {
    this.#replacements += 1;
    const admitting = [...this.#records.values()].filter(({ namedIds }) => namedIds.has(memberId));
    const lost = [...this.recordOf(volume).writes.keys()].find(
      (key) => this.timelines.acknowledged.has(key) && !admitting.some(({ writes }) => writes.has(key)),
    );
    if (lost !== undefined)
      this.#fail('kept-copies', `the volume ${volume.name} is given up for a cluster that lacks ${lost}`);
    this.#records.set(volume, new VolumeRecord());
  }

  /**
   * A leader takes what others have uploaded while it ran for the writes of a copy that runs beside its cluster. If it begins a later
   * chain for the branch that serves, its successors continue that one.
   */
  #isProvenByBackup(key: string, served: readonly string[]): boolean {
    const proof = this.backedUp.findLast(({ writes }) => writes.includes(key));
    if (proof === undefined) return false;
    const leaders = this.#hosts.flatMap(({ member }) =>
      member?.core?.role === 'leader' ? (member.life ?? []) : [],
    );
    const predecessors = this.backedUp
      .filter(({ chain, writes }) => chain > proof.chain && writes.every((each, at) => served[at] === each))
      .flatMap(({ beganBy }) => beganBy ?? []);
    return [...leaders, ...predecessors].every((life) => this.#earlierWrites.get(life)?.has(key) !== false);
  }

  /** The leader that this step shows, if any. */
  #leaderAfter(
    record: VolumeRecord,
    core: RaftCore,
    input: Input,
    { persist }: Output,
  ): Leadership | undefined {
    const [first] = persist?.entries ?? [];
    const { role } = core.state;
    if (role.kind === 'leader' && first?.index === role.termStart) {
      const leadership = { term: first.term, index: first.index, previous: record.last.leadership };
      this.#leaderships.set(`${record.memberId} ${first.term}`, leadership);
      return leadership;
    }
    if (input.type !== 'message' || input.message.from !== core.leader) return undefined;
    return this.#leaderships.get(`${core.leader} ${core.term}`);
  }

  #stepped(volume: Volume, leader: Leadership, core: RaftCore, input: Input, output: Output): void {
    const record = this.recordOf(volume);
    const entries = output.persist?.entries ?? [];
    if (entries.length > 0 || input.type === 'snapshot-installed') record.follow(leader, core);
    if (core.role === 'leader')
      for (const entry of entries) for (const key of writesIn([entry]).keys()) this.timelines.propose(key);
    record.stepped(core);
    for (const [key, { index }] of writesIn(output.entriesToApply)) {
      if (record.writes.has(key)) continue;
      record.writes.set(key, index);
      this.#appliedEntries.push({ leadership: record.last.leadership, index });
    }
    if (output.events.some(({ type }) => type === 'configuration-changed')) noteMembers(record, core);
    if (this.#changedAtUs === null && record.committed.index > this.realEnd.index)
      this.realEnd = record.committed;
    for (const other of this.#mounted.values())
      if (other !== volume) this.#met.get(other)?.set(record.last.leadership, record.last);
  }

  #observe(volume: Volume, replica: Replica): void {
    const { store } = replica;
    const { writes, last } = this.recordOf(volume);
    const keys = new Set(this.timelines.observe(holdingOf(volume, replica)));
    for (const [key, index] of writes) {
      if (index <= store.appliedIndex && !keys.has(key))
        this.#fail('kept-copies', `the volume ${volume.name} has lost ${key} at index ${store.appliedIndex}`);
    }
    for (const key of keys) if (!writes.has(key)) writes.set(key, store.appliedIndex);
    for (const { id, description } of standingStaleReports(store)) {
      if (this.#reportIds.has(id)) continue;
      this.#reportIds.add(id);
      // If two branches have each committed their own entry of a retried write, each lacks that of the other.
      const lacksEntry = this.#appliedEntries.some((entry) => areApart(entry, last));
      if (this.#changedAtUs === null || (this.timelines.applied.isSubsetOf(keys) && !lacksEntry))
        this.#fail('false-alarm', `${volume.name} lacks no write, and has the alarm STALE: ${description}`);
    }
  }

  #isExplained(code: string, volume: Volume, { memberId }: Identity): boolean {
    const { last, committed, isSetBack } = this.recordOf(volume);
    const others = [...this.#records].flatMap(([other, record]) => (other === volume ? [] : record));
    const neighbours = [...this.#mounted.values()].filter((other) => other !== volume);
    const met = [
      ...(this.#met.get(volume)?.values() ?? []),
      ...neighbours.map((each) => this.recordOf(each).last),
    ];
    switch (code) {
      case 'other-history':
        return met.some((other) => areApart(last, other) || repeatTerm(last, other));
      case 'damaged': {
        const hasTwin = [...this.#records.keys()].some(
          (other) => other !== volume && other.initialMember.host === volume.initialMember.host,
        );
        return isSetBack || (hasTwin && met.some((other) => contains(other, committed)));
      }
      case 'removed': {
        // A new member of one branch cannot tell the other from its own until it has entries.
        const admitting = others.filter(({ namedIds }) => namedIds.has(memberId));
        const turnsAway = (other: VolumeRecord): boolean =>
          !other.namedIds.has(memberId) &&
          !areApart(other.committed, committed) &&
          admitting.some((each) => areApart(each.committed, other.committed));
        return others.some((other) => other.removedIds.has(memberId) || turnsAway(other));
      }
      default:
        return false;
    }
  }

  #fail(property: string, explanation: string): void {
    this.#world.report({ property, explanation });
  }
}
