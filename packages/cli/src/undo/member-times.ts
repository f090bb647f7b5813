import { QuorateError, type RevisionTimes } from '@quorate/client';
import type { Cluster } from '@quorate/client/undo';
import { locateMembers } from '../connection/located-member.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';

/** A revision, and a time at which it was the latest. */
export type Moment = { readonly revision: number; readonly atMs: number };

/** A member's answer, and this machine's time when it came. */
export type MemberTimes = RevisionTimes & { readonly receivedMs: number };

/** Asks every member, because one may lag or have a wrong clock. Members that do not answer are left out. */
export async function askMembers(
  { client, call }: Cluster,
  options: RequestOptions,
  cli: Invocation,
): Promise<MemberTimes[]> {
  const ask = async (asked: Cluster['client'], endpoint: string): Promise<MemberTimes[]> => {
    try {
      return [{ ...(await asked.revisionTimes(endpoint, call)), receivedMs: Date.now() }];
    } catch (error) {
      if (!(error instanceof QuorateError) || error.code === 'cancelled') throw error;
      return [];
    }
  };
  const given = (await Promise.all(client.endpoints.map((endpoint) => ask(client, endpoint)))).flat();
  const members = await locateMembers(client, call);
  const others = members.flatMap(({ member, endpoint }) =>
    endpoint === null || given.some(({ memberId }) => memberId === member.id) ? [] : [endpoint],
  );
  if (others.length === 0) return given;
  await using direct = await cli.open({ ...options, endpoints: others.join(',') });
  const answers = (await Promise.all(others.map((endpoint) => ask(direct, endpoint)))).flat();
  // From here, an advertised URL may lead to another cluster.
  const isOurs = ({ clusterId, memberId }: MemberTimes): boolean =>
    given.every((each) => each.clusterId === clusterId) &&
    members.some(({ member }) => member.id === memberId);
  return [...given, ...answers.filter(isOurs)];
}

/**
 * The highest revision of which a member knows that it existed at `atMs`. Null if none knows of so early a time.
 */
export function momentAt(answers: readonly MemberTimes[], atMs: number): Moment | null {
  // Marks are stamped by the median of the members' clocks, and newer notes by the clock of the one that answers.
  const medianMs = medianLagMs(answers);
  const moments = answers.flatMap(({ spans, nowMs, receivedMs }): Moment[] => {
    // A clock that is behind stamps revisions too early. So they must be early enough by this machine's clock, too.
    const behindMs = Math.max(0, medianMs, receivedMs - nowMs);
    const span = spans.findLast(({ fromMs }) => fromMs + behindMs <= atMs);
    return span === undefined
      ? []
      : [{ revision: span.revision, atMs: Math.min(atMs, span.untilMs + behindMs) }];
  });
  return moments.sort((a, b) => b.revision - a.revision || b.atMs - a.atMs)[0] ?? null;
}

/** The first whole second for which `momentAt` gives at least this revision. Null if no member knows one. */
export function earliestTimeOf(answers: readonly MemberTimes[], revision: number): number | null {
  const medianMs = medianLagMs(answers);
  const times = answers.flatMap(({ spans, nowMs, receivedMs }) => {
    const span = spans.find((each) => each.revision >= revision);
    return span === undefined ? [] : [span.fromMs + Math.max(0, medianMs, receivedMs - nowMs)];
  });
  return times.length === 0 ? null : Math.ceil(Math.min(...times) / 1_000) * 1_000;
}

/** Less than this may be the time that an answer takes. */
const clocksDifferMs = 5_000;

/**
 * If the cluster's clock and this machine's disagree so that it matters: by how much the cluster's is ahead, and the revision
 * by the clock that `momentAt` has not believed.
 */
export function otherReading(
  answers: readonly MemberTimes[],
  atMs: number,
): { aheadMs: number; revision: number } | null {
  const aheadMs = -medianLagMs(answers);
  if (Math.abs(aheadMs) < clocksDifferMs) return null;
  const revision = momentAt(answers, atMs + Math.abs(aheadMs))?.revision;
  return revision === undefined || revision === momentAt(answers, atMs)?.revision
    ? null
    : { aheadMs, revision };
}

/** By how much the cluster's clock is behind this machine's. */
export function medianLagMs(answers: readonly MemberTimes[]): number {
  const lags = answers.map(({ nowMs, receivedMs }) => receivedMs - nowMs).sort((a, b) => a - b);
  return lags[(lags.length - 1) >> 1] ?? 0;
}
