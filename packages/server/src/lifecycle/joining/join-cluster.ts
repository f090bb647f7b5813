import {
  advice,
  adviceOf,
  flags,
  joinAdvice,
  logged,
  setting,
  type Wording,
} from '@quorate/protocol/internal';
import { isError } from '@quorate/protocol/internal/realms';
import type { MemberId } from '@quorate/raft';
import type { Clock, Logger } from '@quorate/replica';
import { findOwn, type Found, type Joined } from '@quorate/replica/internal';
import type { FoundingMember } from '../../configuration/founding-members.ts';
import { type ClusterDescription, ForeignCertificate, inquire } from '../../network/peer/inquiry.ts';
import type { PeerLinks } from '../../network/peer/peer-links.ts';
import { ServerError } from '../../server-error.ts';

export type JoinOptions = {
  readonly name: string;
  /** The URL with which this member was added. */
  readonly peerUrl: string;
  /** The members to ask, from `initial-cluster`. This member's own URL is skipped. */
  readonly members: readonly FoundingMember[];
  readonly links: PeerLinks;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal | undefined;
  readonly limits?: JoinLimits;
};

/** Times are in milliseconds. */
export type JoinLimits = {
  readonly answerTimeoutMs: number;
  readonly retryMs: number;
  /** The number of attempts before the start fails. */
  readonly roundsMax: number;
};

const defaultJoinLimits: JoinLimits = { answerTimeoutMs: 2_000, retryMs: 1_000, roundsMax: 30 };

export type Asked = { readonly url: string } & (
  | { readonly description: ClusterDescription }
  | { readonly problem: Wording; readonly isUnknown: boolean }
);

/**
 * Asks the members of a cluster for the id that this member got when it was added. Nothing has been written yet.
 * Repeats the question while a member does not answer, but not if the cluster does not know this member.
 *
 * Rejects with a ServerError: `cluster-unreachable`, `clusters-differ`, `not-added`, `already-started`, or
 * `start-cancelled`.
 */
export async function joinCluster(options: JoinOptions): Promise<Joined> {
  const { peerUrl, members, logger, clock, signal } = options;
  const limits = options.limits ?? defaultJoinLimits;
  const urls = members.map((member) => member.peerUrl).filter((url) => url !== peerUrl);
  if (urls.length === 0) {
    throw new ServerError(
      'cluster-unreachable',
      advice`${setting('initial-cluster')} names no other member: to join a cluster, name at least one of its members there`,
    );
  }
  for (let round = 1; ; round += 1) {
    const asked = await Promise.all(urls.map(async (url) => ask(url, options, limits)));
    if (signal?.aborted === true) throw new ServerError('start-cancelled', 'the start was cancelled');
    const joined = judge(asked, options);
    if (joined !== null) return joined;
    const problems = joinAdvice(asked.map(explain), '; ');
    if (round >= limits.roundsMax) {
      throw new ServerError(
        'cluster-unreachable',
        advice`no member of the cluster answers: ${problems}; check the URLs in ${setting('initial-cluster')}, and that the members run`,
      );
    }
    if (round === 1) logger.warn(...logged({}, advice`cannot join yet, will keep trying: ${problems}`));
    await pause(clock, limits.retryMs, signal);
  }
}

/** Asks the member at a peer URL for its cluster. */
export async function ask(
  url: string,
  { links, clock, signal }: Pick<JoinOptions, 'links' | 'clock' | 'signal'>,
  { answerTimeoutMs: timeoutMs }: Pick<JoinLimits, 'answerTimeoutMs'>,
): Promise<Asked> {
  try {
    return { url, description: await inquire(url, { links, clock, timeoutMs, signal }) };
  } catch (error) {
    const problem = isError(error) ? adviceOf(error) : String(error);
    return { url, problem, isUnknown: error instanceof ForeignCertificate };
  }
}

/** Returns null if the members must be asked again. */
function judge(asked: readonly Asked[], { name, peerUrl }: JoinOptions): Joined | null {
  const answers = asked.flatMap((each) => ('description' in each ? [each] : []));
  const [first] = answers;
  if (first === undefined) {
    if (!asked.every((each) => 'isUnknown' in each && each.isUnknown)) return null;
    throw new ServerError(
      'not-added',
      advice`no member knows ${peerUrl}, or the certificate in ${setting('peer-cert-file')} is not for it: ${{ kind: 'add-member', name, peerUrl }} first, or correct the names in the certificate`,
    );
  }
  const { clusterId } = first.description;
  const other = answers.find((each) => each.description.clusterId !== clusterId);
  if (other !== undefined) {
    throw new ServerError(
      'clusters-differ',
      advice`${first.url} belongs to cluster ${clusterId.toString(16)}, and ${other.url} to cluster ${other.description.clusterId.toString(16)}: name the members of one cluster in ${setting('initial-cluster')}`,
    );
  }
  let latest: Found | null = null;
  for (const { description } of answers) {
    const found = findOwn(description, peerUrl);
    if (found !== null && (latest === null || found.index > latest.index)) latest = found;
  }
  const restoredFrom = answers.find((each) => each.description.restoredFrom)?.description.restoredFrom;
  if (latest !== null) return { ...admitted(latest, clusterId, name), ...(restoredFrom && { restoredFrom }) };
  // A member that does not answer may have a later configuration.
  if (answers.length < asked.length) return null;
  throw new ServerError(
    'not-added',
    advice`no member of cluster ${clusterId.toString(16)} knows ${peerUrl}: ${{ kind: 'add-member', name, peerUrl }} first, or correct ${setting('initial-advertise-peer-urls')}`,
  );
}

export function alreadyStarted(member: MemberId): ServerError {
  const id = member.toString(16);
  return new ServerError(
    'already-started',
    advice`the member at this URL (${id}) has run before, and its data is not in this data directory: ${{ kind: 'find-data-or-rejoin', id }}`,
  );
}

/**
 * Refuses a member that has run before, because without its data it would forget its votes and acknowledged entries.
 */
function admitted(
  { address, peers, index, isVoter, hasStarted }: Found,
  clusterId: bigint,
  name: string,
): Joined {
  if (isVoter || hasStarted) throw alreadyStarted(address.id);
  if (address.name !== '' && address.name !== name) {
    throw new ServerError(
      'not-added',
      advice`the member at this URL was added as ${address.name}, and this is ${name}: start it with ${flags({ name: address.name })}`,
    );
  }
  return { clusterId, memberId: address.id, joinedAt: index, joinedPeers: peers };
}

function explain(asked: Asked): Wording {
  return 'problem' in asked
    ? advice`${asked.url}: ${asked.problem}`
    : `${asked.url} does not know this member`;
}

export async function pause(clock: Clock, delayMs: number, signal: AbortSignal | undefined): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const timer = clock.setTimer(delayMs, resolve);
  const end = (): void => resolve();
  signal?.addEventListener('abort', end);
  await promise;
  signal?.removeEventListener('abort', end);
  timer.cancel();
}
