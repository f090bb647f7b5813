import type { Entry, RaftStatus, Role } from '@quorate/raft';
import type { Simulation } from '../simulation/simulation.ts';

/** Questions that lessons ask about a simulation. Members are numbers. */

/** The number of the leader with the newest term; 0 if nobody leads. */
export function leaderOf({ cluster }: Simulation): number {
  return Number(cluster.leader()?.id ?? 0);
}

/** The members of the configuration that do not lead, whether they run or not. */
export function othersOf(simulation: Simulation): readonly number[] {
  const leader = leaderOf(simulation);
  const voters = simulation.cluster.leader()?.running.configuration.voters ?? [];
  return voters.map(Number).filter((number) => number !== leader);
}

/** A follower to try things on: the last one. */
export function someFollower(simulation: Simulation): number {
  return othersOf(simulation).at(-1) ?? 1;
}

export function statusOf({ cluster }: Simulation, number: number): RaftStatus | null {
  return cluster.member(number).core?.status() ?? null;
}

export function isRole({ cluster }: Simulation, role: Role): boolean {
  return cluster.running().some((member) => member.running.role === role);
}

export function holds({ cluster }: Simulation, number: number, text: string): boolean {
  return cluster.member(number).log.some((entry) => isCommand(entry, text));
}

/** Whether the member knows that this command is committed. False for 0, the leader while nobody leads. */
export function hasCommitted({ cluster }: Simulation, number: number, text: string): boolean {
  if (number === 0) {
    return false;
  }
  const { core, log } = cluster.member(number);
  return core !== null && log.some((entry) => isCommand(entry, text) && entry.index <= core.commit);
}

/** Whether somebody leads, and all running members have committed everything and agree. */
export function isCalm({ cluster }: Simulation): boolean {
  const leader = cluster.leader()?.running.status();
  return (
    leader !== undefined &&
    leader.commit === leader.lastIndex &&
    cluster.running().every(({ id, running }) => {
      const isMember = leader.peers.some((peer) => peer.id === id) || id === leader.id;
      return !isMember || (running.commit === leader.commit && running.leader === leader.id);
    })
  );
}

/** Whether this much time has passed since the last click. */
export function hasWaited({ happenings, nowMs }: Simulation, ms: number): boolean {
  return nowMs >= (happenings.findLast(({ kind }) => kind === 'action')?.atMs ?? 0) + ms;
}

function isCommand(entry: Entry, text: string): boolean {
  return entry.kind === 'command' && new TextDecoder().decode(entry.data) === text;
}
