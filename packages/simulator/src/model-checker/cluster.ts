import assert from 'node:assert/strict';
import { type LogIndex, type MemberId, type Message, toMemberId } from '@quorate/raft';
import type { Bounds } from './bounds.ts';
import { checkCluster } from './check-cluster.ts';
import type { ClusterHistory } from './history.ts';
import { followsLeader, MemberRunner } from './member.ts';
import type { MemberEvent, Time } from './member-event.ts';
import { isOutdated } from './outdated.ts';
import { Symmetry } from './symmetry.ts';
import { type HistoryRow, type MemberRow, type MemberStepRow, Tables } from './tables.ts';
import { type BoundedKind, type Used, usedMax, useOne, usedOf } from './used.ts';

/**
 * The state of the whole cluster between two events. Immutable.
 *
 * The network is a set of messages, each of which may arrive at any time or never. With unlimited duplicates a message
 * stays in the set, else it is removed when it arrives for the last time. Forwarded commands, their refusals and
 * forwarded reads are always removed, because a transport must not duplicate them.
 */
export type Cluster = {
  readonly members: readonly MemberRow[];
  readonly history: HistoryRow;
  readonly used: Used;
  /** The numbers of the messages in the network, ascending. */
  readonly network: readonly number[];
};

/** A possible next event. */
export type Choice = {
  /** The position of the member. -1 if time passes for all members. */
  readonly at: number;
  readonly event: number;
  /** The bound that the event counts towards, if any. */
  readonly uses: BoundedKind | null;
  /** The message that is removed from the network, or -1. */
  readonly consumes: number;
  /** True if only a member with a leader has this choice. */
  readonly ofFollowers: boolean;
};

export type Outcome =
  | { readonly type: 'next'; readonly cluster: Cluster }
  /** The event changes nothing, or exceeds the bounds. */
  | { readonly type: 'skipped' }
  | { readonly type: 'violation'; readonly reason: string };

const timePasses: Choice = { at: -1, event: -1, uses: 'time', consumes: -1, ofFollowers: false };

const skipped: Outcome = { type: 'skipped' };

/** The behaviour of a cluster within bounds: its first state, the possible events, and the resulting states. */
export class ClusterModel {
  readonly bounds: Bounds;
  readonly symmetry: Symmetry;
  readonly tables: Tables;
  readonly #runner: MemberRunner;
  readonly #ownChoices = new Map<number, readonly Choice[]>();
  readonly #deliveries: (readonly Choice[])[] = [];
  /** The number of steps that the core executed. The results of other steps were already known. */
  coreSteps = 0;

  constructor(bounds: Bounds, options: { readonly symmetric?: boolean } = {}) {
    this.bounds = bounds;
    // Members cannot be exchanged, because a configuration contains their ids.
    const isSymmetric = options.symmetric !== false && bounds.changes === 0;
    this.symmetry = new Symmetry(bounds.members, isSymmetric);
    this.tables = new Tables(this.symmetry);
    this.#runner = new MemberRunner(bounds);
  }

  initial(): Cluster {
    const { tables } = this;
    const members = this.#runner.configuration.voters.map((id) =>
      tables.members.intern(this.#runner.found(id)),
    );
    const entry = members[0]?.log[0];
    assert(entry !== undefined);
    const history: ClusterHistory = {
      leaders: [],
      committed: [{ entry, seenInTerm: 1 }],
      reads: [],
      refused: [],
    };
    return { members, history: tables.histories.intern(history), used: 0, network: [] };
  }

  /** The possible events in a state, always in the same order. */
  choices(cluster: Cluster): readonly Choice[] {
    const choices: Choice[] = [];
    const mayRepeat = this.#has(cluster.used, 'duplicates');
    for (const number of cluster.network) {
      for (const choice of this.#deliveriesOf(number)) {
        if (choice.uses !== null && !mayRepeat) continue;
        const receiver = cluster.members[choice.at];
        if (choice.ofFollowers && (receiver === undefined || !followsLeader(receiver.member))) continue;
        choices.push(choice);
      }
    }
    for (const [at, row] of cluster.members.entries()) {
      for (const choice of this.#ownChoicesOf(at, row, cluster.used)) {
        if (choice.uses === null || this.#has(cluster.used, choice.uses)) choices.push(choice);
      }
    }
    if (this.#has(cluster.used, 'time')) choices.push(timePasses);
    return choices;
  }

  take(cluster: Cluster, choice: Choice): Outcome {
    const row = cluster.members[choice.at];
    if (row === undefined) return passTime(cluster);
    const step = this.#step(row, choice.event, usedOf(cluster.used, 'time'));
    if (step.type === 'violation') return step;
    // The event only counts towards a bound or removes a message, which makes no other event possible.
    if (step.next === row && step.isSilent) return skipped;
    if (step.next.member.core.term > this.bounds.termMax) return skipped;
    const members = cluster.members.with(choice.at, step.next);
    try {
      const history = checkCluster(this.tables, members, choice.at, step, this.#asked(cluster, choice));
      this.#checkLeases(members, usedOf(cluster.used, 'time'));
      return {
        type: 'next',
        cluster: {
          members,
          history:
            history === cluster.history.history ? cluster.history : this.tables.histories.intern(history),
          used: choice.uses === null ? cluster.used : useOne(cluster.used, choice.uses),
          network: this.#withoutOutdated(members, changeNetwork(cluster.network, choice.consumes, step.sent)),
        },
      };
    } catch (error) {
      return { type: 'violation', reason: reasonOf(error) };
    }
  }

  #withoutOutdated(members: readonly MemberRow[], network: readonly number[]): readonly number[] {
    const isOfUse = (number: number): boolean => {
      const { message } = this.tables.messages.at(number);
      const receiver = members[Number(message.to) - 1];
      return receiver === undefined || !isOutdated(message, receiver.member);
    };
    return network.every(isOfUse) ? network : network.filter(isOfUse);
  }

  /** Dissertation, 6.4.1: while a leader may answer reads by its lease, no member leads a later term. */
  #checkLeases(members: readonly MemberRow[], time: Time): void {
    const leaders = members.filter(({ member }) => member.core.role.kind === 'leader');
    const latest = Math.max(...leaders.map(({ member }) => member.core.term));
    for (const { member } of leaders) {
      const { id, term } = member.core;
      assert(
        term === latest || !this.#runner.holdsLease(member, time),
        `n${id} may answer reads by its lease of term ${term}, but there is a leader of term ${latest}`,
      );
    }
  }

  #has(used: Used, kind: BoundedKind): boolean {
    const bound = this.bounds[kind];
    return bound === 'unlimited' || usedOf(used, kind) < bound;
  }

  #step(row: MemberRow, number: number, time: Time): MemberStepRow {
    const key = number * (usedMax + 1) + time;
    const known = row.steps.get(key);
    if (known !== undefined) return known;
    this.coreSteps++;
    const stepped = this.#execute(row, this.tables.events.at(number).event, time);
    row.steps.set(key, stepped);
    return stepped;
  }

  #execute(row: MemberRow, event: MemberEvent, time: Time): MemberStepRow {
    try {
      const { member, sent, readsReady, readsRefused, commandsRefused } = this.#runner.step(
        row.member,
        event,
        time,
      );
      const isSilent = [sent, readsReady, readsRefused, commandsRefused].every((list) => list.length === 0);
      return {
        type: 'step',
        next: this.tables.members.intern(member),
        sent: sent.map((message) => this.tables.messages.intern(message).number),
        readsReady,
        readsRefused,
        commandsRefused,
        isSilent,
      };
    } catch (error) {
      return { type: 'violation', reason: reasonOf(error) };
    }
  }

  #deliveriesOf(number: number): readonly Choice[] {
    const known = this.#deliveries[number];
    if (known !== undefined) return known;
    const { message } = this.tables.messages.at(number);
    const isCampaign = message.type === 'pre-vote-request' || message.type === 'vote-request';
    const deliveries = [
      ...this.#deliveriesAs({ type: 'deliver', message }, number),
      ...(isCampaign ? this.#deliveriesAs({ type: 'deliver', message, impatient: true }, number) : []),
    ];
    this.#deliveries[number] = deliveries;
    return deliveries;
  }

  #deliveriesAs(event: Extract<MemberEvent, { type: 'deliver' }>, number: number): readonly Choice[] {
    const { message, impatient: ofFollowers = false } = event;
    const to = { at: Number(message.to) - 1, event: this.tables.events.intern(event).number, ofFollowers };
    const last: Choice = { ...to, uses: null, consumes: number };
    if (!mayRepeat(message.type)) return [last];
    if (this.bounds.duplicates === 'unlimited') return [{ ...to, uses: null, consumes: -1 }];
    return [last, { ...to, uses: 'duplicates', consumes: -1 }];
  }

  /** The possible events of a member without a message, within the bounds. */
  #ownChoicesOf(at: number, row: MemberRow, used: Used): readonly Choice[] {
    const command = usedOf(used, 'commands');
    const read = usedOf(used, 'reads');
    const key = (row.number * 8 + command) * 8 + read;
    const known = this.#ownChoices.get(key);
    if (known !== undefined) return known;
    const choices: Choice[] = [];
    for (const { event, uses } of this.#ownEventsOf(row, command, read)) {
      const { number } = this.tables.events.intern(event);
      choices.push({ at, event: number, uses, consumes: -1, ofFollowers: false });
    }
    this.#ownChoices.set(key, choices);
    return choices;
  }

  *#ownEventsOf(
    { member }: MemberRow,
    command: number,
    read: number,
  ): Generator<{ event: MemberEvent; uses: BoundedKind | null }> {
    const { bounds } = this;
    const { role, term, applying } = member.core;
    if (member.writing.length > 0) yield { event: { type: 'persist' }, uses: null };
    for (let kept = 0; kept <= member.writing.length; kept++) {
      for (const applied of new Set([1 as LogIndex, applying.applied])) {
        yield { event: { type: 'crash', kept, applied }, uses: 'crashes' };
      }
    }
    if (role.kind !== 'leader' && term < bounds.termMax) yield { event: { type: 'campaign' }, uses: null };
    const isLed = followsLeader(member);
    if (isLed) yield { event: { type: 'leader-silent' }, uses: 'silences' };
    if (role.kind === 'leader' || (isLed && bounds.forwarding)) {
      yield { event: { type: 'propose', command }, uses: 'commands' };
    }
    if (role.kind === 'leader' || isLed) yield { event: { type: 'read', id: read }, uses: 'reads' };
    if (role.kind !== 'leader') return;
    for (const voters of bounds.changes > 0 ? subsetsOf(bounds.members) : []) {
      yield { event: { type: 'configure', voters }, uses: 'changes' };
    }
    yield { event: { type: 'heartbeat' }, uses: 'heartbeats' };
    yield { event: { type: 'check-quorum' }, uses: null };
    if (role.transfer !== null) yield { event: { type: 'transfer-timeout' }, uses: null };
    for (const peer of role.peers.keys()) {
      yield { event: { type: 'transfer', to: peer }, uses: 'transfers' };
      yield { event: { type: 'unreachable', peer }, uses: 'losses' };
    }
  }

  /** Adds a new read to the history. */
  #asked(cluster: Cluster, choice: Choice): ClusterHistory {
    const { history } = cluster.history;
    if (choice.uses !== 'reads') return history;
    return { ...history, reads: [...history.reads, history.committed.length] };
  }
}

/** All non-empty sets of this many members. */
function subsetsOf(members: number): readonly (readonly MemberId[])[] {
  return Array.from({ length: 2 ** members - 1 }, (_, bits) =>
    Array.from({ length: members }, (__, index) => toMemberId(BigInt(index + 1))).filter(
      (___, index) => ((bits + 1) >>> index) & 1,
    ),
  );
}

function passTime(cluster: Cluster): Outcome {
  return { type: 'next', cluster: { ...cluster, used: useOne(cluster.used, 'time') } };
}

/**
 * A forwarded read must not be duplicated: a leader would queue each copy, so that the number of states would be
 * infinite.
 */
function mayRepeat(type: Message['type']): boolean {
  return type !== 'forwarded-proposals' && type !== 'proposals-refused' && type !== 'forwarded-read';
}

function changeNetwork(
  network: readonly number[],
  consumed: number,
  sent: readonly number[],
): readonly number[] {
  let changed = consumed < 0 ? network : network.filter((number) => number !== consumed);
  for (const number of sent) {
    if (changed.includes(number)) continue;
    let index = changed.length;
    while (index > 0 && (changed[index - 1] ?? 0) > number) index--;
    changed = changed.toSpliced(index, 0, number);
  }
  return changed;
}

function reasonOf(error: unknown): string {
  if (error instanceof Error) return error.message;
  throw new TypeError('the thrown value is not an error', { cause: error });
}
