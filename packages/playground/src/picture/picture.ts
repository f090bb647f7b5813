import {
  type Configuration,
  type Entry,
  isVoter,
  type MemberId,
  membersOf,
  type Message,
  type RaftStatus,
  type Role,
} from '@quorate/raft';
import type { TestCluster, TestMember } from '@quorate/raft/testing';
import type { AnsweredPeers } from '../simulation/answered-peers.ts';

/** The part of a cluster that is drawn: plain data that later steps do not change. */
export type Picture = {
  readonly atMs: number;
  readonly members: readonly MemberPicture[];
  readonly messages: readonly MessagePicture[];
  /** Pairs of members that do not reach each other, the smaller number first. */
  readonly cuts: readonly (readonly [number, number])[];
  /** The highest index that any member has ever known to be committed. */
  readonly commit: number;
  /** The configuration in force at the leader, or at the member with the newest one. */
  readonly configuration: Configuration;
};

export type MemberPicture = {
  readonly number: number;
  readonly condition: 'running' | 'paused' | 'down';
  /** For a member that is down: what its disk has kept. */
  readonly term: number;
  readonly vote: number | null;
  readonly log: readonly Entry[];
  readonly snapshotIndex: number;
  readonly standing: 'voter' | 'learner' | 'joining' | 'leaving' | 'none';
  /** What lives in memory alone; null while the member is down. */
  readonly memory: MemoryPicture | null;
};

export type MemoryPicture = {
  readonly role: Role;
  readonly status: RaftStatus;
  /** How much of the time to the next campaign, or to a leader's next quorum check, has passed: 0 to 1. */
  readonly timer: number;
  /** The answers to a campaign so far. */
  readonly votes: ReadonlyMap<number, boolean>;
  /** The peers that have answered a leader since its election and its last quorum check. */
  readonly heard: readonly number[];
  readonly holdsLease: boolean;
  readonly readsWaiting: number;
};

export type MessagePicture = {
  readonly number: number;
  readonly message: Message;
  /** 0 at the sender, 1 at the receiver. */
  readonly progress: number;
  /** The message gets lost on its way. */
  readonly isDoomed: boolean;
};

export type Surroundings = {
  readonly messages: readonly MessagePicture[];
  readonly answered: AnsweredPeers;
  readonly isPaused: (member: TestMember) => boolean;
  /** The share of the current tick that has passed at a member. */
  readonly tickShare: (member: TestMember) => number;
};

/** Copies what is drawn. */
export function drawCluster(cluster: TestCluster, surroundings: Surroundings): Picture {
  const configuration = newestConfiguration(cluster);
  const visible = [...cluster.members.values()].filter(
    ({ id, log }) => log.length > 0 || membersOf(configuration).includes(id),
  );
  return {
    atMs: cluster.nowMs,
    members: visible.map((member) => drawMember(cluster, member, configuration, surroundings)),
    messages: surroundings.messages,
    cuts: visible.flatMap(({ id }) =>
      visible
        .filter((other) => other.id > id && cluster.isCut(id, other.id))
        .map((other) => [Number(id), Number(other.id)] as const),
    ),
    commit: cluster.checker.commit,
    configuration,
  };
}

function drawMember(
  cluster: TestCluster,
  member: TestMember,
  configuration: Configuration,
  surroundings: Surroundings,
): MemberPicture {
  const { core, disk, id } = member;
  const kept = disk.restore(member.applied, Number.MAX_SAFE_INTEGER);
  const vote = core === null ? kept.hardState.vote : core.state.vote;
  return {
    number: Number(id),
    condition: core === null ? 'down' : surroundings.isPaused(member) ? 'paused' : 'running',
    term: core === null ? kept.hardState.term : core.term,
    vote: vote === null ? null : Number(vote),
    log: core === null ? kept.entries : [...member.log],
    snapshotIndex: disk.snapshot?.index ?? 0,
    standing: standingOf(configuration, id),
    memory: core === null ? null : drawMemory(cluster, member, surroundings),
  };
}

function drawMemory(
  cluster: TestCluster,
  member: TestMember,
  { answered, tickShare }: Surroundings,
): MemoryPicture {
  const { running, options } = member;
  const { role, election } = running.state;
  const [elapsed, total] =
    role.kind === 'leader'
      ? [role.quorumCheckElapsedTicks, options.electionTimeoutTicks]
      : [election.elapsedTicks, election.timeoutTicks];
  const votes = role.kind === 'candidate' || role.kind === 'pre-candidate' ? role.votes : [];
  return {
    role: role.kind,
    status: running.status(),
    timer: Math.min(1, (elapsed + tickShare(member)) / total),
    votes: new Map([...votes].map(([voter, isGranted]) => [Number(voter), isGranted])),
    heard: answered.heardBy(member),
    holdsLease: running.holdsLease(cluster.nowMs),
    readsWaiting: role.kind === 'leader' ? role.rounds.pendingReads : running.state.forwardedReads.size,
  };
}

function standingOf(configuration: Configuration, id: MemberId): MemberPicture['standing'] {
  const { voters, outgoingVoters } = configuration;
  if (isVoter(configuration, id)) {
    const isJoining = outgoingVoters.length > 0 && !outgoingVoters.includes(id);
    return isJoining ? 'joining' : voters.includes(id) ? 'voter' : 'leaving';
  }
  return membersOf(configuration).includes(id) ? 'learner' : 'none';
}

/** The configuration that counts: the leader's, or else the latest one in any log. */
function newestConfiguration(cluster: TestCluster): Configuration {
  const all = [...cluster.members.values()].flatMap((member) =>
    member.core === null ? [] : [member.core.state.configurations.at(-1)],
  );
  const newest = all.reduce((best, each) => ((each?.index ?? 0) > (best?.index ?? 0) ? each : best), all[0]);
  const leader = cluster.leader();
  return (
    leader?.running.configuration ??
    newest?.configuration ?? { voters: [], outgoingVoters: [], learners: [], learnersNext: [], addresses: [] }
  );
}
