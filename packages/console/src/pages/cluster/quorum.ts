import type { ClusterReport, MemberReport } from '../../api/cluster-report.ts';
import { shownName } from '../../components/shown-name.ts';

/** How many voters there are, how many of them answer, and how many must run so that writes succeed. */
export type Quorum = { readonly voters: number; readonly answering: number; readonly needed: number };

export function quorumOf(members: readonly MemberReport[]): Quorum {
  const voters = members.filter(({ isLearner }) => !isLearner);
  return {
    voters: voters.length,
    answering: voters.filter((voter) => isAnswering(voter) && !hasHungDisk(voter)).length,
    needed: Math.floor(voters.length / 2) + 1,
  };
}

/** How many more voters may fail before writes stop. Negative if they have stopped. */
export function spareOf({ answering, needed }: Quorum): number {
  return answering - needed;
}

/** The name of the reporter, if the voters that it does not reach are a majority, which may work without it. Otherwise null. */
export function lonelyReporterOf({ members, reporter }: ClusterReport): string | null {
  const silent = members.filter((member) => !member.isLearner && !isAnswering(member));
  if (silent.length < quorumOf(members).needed) return null;
  return shownNameOf(members.find(({ id }) => id === reporter) ?? { name: '', id: reporter });
}

export function isAnswering({ state }: MemberReport): boolean {
  return state !== null;
}

/** Such a member makes reports, but acknowledges no write. */
export function hasHungDisk({ state }: MemberReport): boolean {
  return state !== null && state.diskHungMs > 0;
}

/** A member publishes its name when it starts. */
export function hasStarted({ name, state }: MemberReport): boolean {
  return name !== '' || state !== null;
}

/** The member that leads, according to the members in the latest term. Null if they know none. */
export function leaderOf({ members }: ClusterReport): MemberReport | null {
  const states = members.flatMap(({ state }) => state ?? []);
  const term = latestTermOf(members);
  const known = states.find((state) => state.term === term && state.leader !== null);
  return members.find(({ id }) => id === known?.leader) ?? null;
}

export function latestTermOf(members: readonly MemberReport[]): number {
  return Math.max(0, ...members.map(({ state }) => state?.term ?? 0));
}

/** The name that commands take. */
export function nameOf({ name, id }: Pick<MemberReport, 'name' | 'id'>): string {
  return name || id;
}

/** The name for a sentence or a label. */
export function shownNameOf(member: Pick<MemberReport, 'name' | 'id'>): string {
  return shownName(nameOf(member));
}

/** The member that clients reach at `origin`, such as the one at whose address the page was opened. */
export function memberWithOrigin({ members }: ClusterReport, origin: string): MemberReport | undefined {
  return members.find(({ clientUrls }) =>
    clientUrls.some((url) => URL.canParse(url) && new URL(url).origin === origin),
  );
}
