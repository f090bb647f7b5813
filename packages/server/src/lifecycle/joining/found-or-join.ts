import { advice, joinAdvice, logged, setting, type Wording } from '@quorate/protocol/internal';
import type { LogIndex } from '@quorate/raft';
import type { Clock, Logger } from '@quorate/replica';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import type { Listener } from '../../network/listen/listener.ts';
import type { ClusterDescription } from '../../network/peer/inquiry.ts';
import { NewMemberAnswers } from '../../network/peer/new-member-answers.ts';
import type { PeerLinks } from '../../network/peer/peer-links.ts';
import { ServerError } from '../../server-error.ts';
import { admitted, type Asked, ask, findOwn, type Joined, pause } from './join-cluster.ts';

export type FoundOrJoinOptions = {
  readonly configuration: Pick<
    ServerConfiguration,
    'name' | 'clusterId' | 'memberId' | 'initialCluster' | 'initialAdvertisePeerUrls'
  >;
  /** Other new members ask here. */
  readonly peerListener: Pick<Listener, 'serve'>;
  readonly links: PeerLinks;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal | undefined;
  /** The pause between two rounds of questions in milliseconds. Default: 1,000. */
  readonly retryMs?: number;
  /** The time for which the member listens before it founds a cluster, in milliseconds. Default: 3,000. */
  readonly listenMs?: number;
};

const answerTimeoutMs = 2_000;
/** Running members greet the address of a lost one at least once a second. */
const defaultListenMs = 3_000;
/** The log index of the configuration with which a cluster is founded. */
const foundingIndex = 1;
/** A member that waits says so again when the reason changes, and after this time, in milliseconds. */
const reportEveryMs = 60_000;

/**
 * Finds out how a member without data starts, when its configuration does not say so. Resolves to its identity if a
 * running cluster has added it, and to null if it founds one.
 *
 * A member founds the cluster only after all other founding members have answered, and none knows that this one has run
 * or was removed. An answer does not count while its member reads its log, because it may find that there. If it asked
 * fewer of them, those that have lost their data could be a majority, and found a second cluster beside the remains of
 * the first. So this waits without limit for a member that does not answer. All founding members may have lost their
 * data while members that joined later still have theirs. These greet it, so it listens first.
 *
 * It also waits while another process runs as this member, because the cluster would replace a healthy member.
 *
 * Rejects with a ServerError: `not-added` or `already-started` if a running cluster must add this member first,
 * `clusters-differ`, or `start-cancelled`.
 */
export async function foundOrJoin(options: FoundOrJoinOptions): Promise<Joined | null> {
  const { configuration, peerListener, clock, logger, signal } = options;
  const { clusterId, memberId, initialAdvertisePeerUrls } = configuration;
  const [peerUrl = ''] = initialAdvertisePeerUrls;
  const others = configuration.initialCluster
    .filter(({ name }) => name !== configuration.name)
    .map(({ peerUrl }) => peerUrl);
  using answers = new NewMemberAnswers(clusterId, memberId, clock);
  peerListener.serve((socket) => answers.accept(socket));
  const sinceMs = clock.monotonicMs();
  let reported = { reason: '', atMs: sinceMs };
  for (;;) {
    const [own, asked] = await Promise.all([
      ask(peerUrl, options, { answerTimeoutMs }),
      Promise.all(others.map(async (url) => ask(url, options, { answerTimeoutMs }))),
    ]);
    if (signal?.aborted === true) throw new ServerError('start-cancelled', 'the start was cancelled');
    const found = isRunning(own) ? 'taken' : judge(asked, configuration, answers.heardOf);
    const isJoining = found !== null && typeof found !== 'string';
    const decision = isJoining && !(await isConfirmed(found, asked, options)) ? 'unconfirmed' : found;
    const isEarly = clock.monotonicMs() - sinceMs < (options.listenMs ?? defaultListenMs);
    if (typeof decision !== 'string' && (decision !== null || !isEarly)) return decision;
    if (decision !== null) {
      const reason = explainWaiting(decision, peerUrl, asked);
      if (String(reason) !== reported.reason || clock.monotonicMs() - reported.atMs >= reportEveryMs) {
        reported = { reason: String(reason), atMs: clock.monotonicMs() };
        logger.warn(...logged({}, reason));
      }
    }
    await pause(clock, options.retryMs ?? 1_000, signal);
  }
}

/** Why a member cannot start yet. */
type Obstacle =
  /** Another process runs as this member. */
  | 'taken'
  /** A running member has a later configuration than those that answer. */
  | 'outdated'
  /** Less than a majority says that this member was added. */
  | 'unconfirmed'
  /** A founding member does not answer, or cannot say everything yet. */
  | 'unknown';

function explainWaiting(obstacle: Obstacle, peerUrl: string, asked: readonly Asked[]): Wording {
  switch (obstacle) {
    case 'taken':
      return `another process runs as this member at ${peerUrl}: stop one of the two`;
    case 'outdated':
      return 'a running member greets this one and has later data than the founding members, so no second cluster is founded: start them with their data, or recover the cluster from that member';
    case 'unconfirmed':
      return 'waiting until a majority of the members says that this one was added and has not run yet';
    case 'unknown':
      return advice`waiting for the founding members: ${joinAdvice(asked.map(explain), '; ')}`;
  }
}

/** Whether a running member has answered at this member's own URL, and not this process. */
function isRunning(own: Asked): boolean {
  if ('problem' in own) return own.isUnknown;
  const { description, url } = own;
  return description.isIncomplete || findOwn(description, url)?.address.id === description.memberId;
}

/**
 * Whether a majority of the voters says that the member was added and has not run yet. A single one may lag behind, and
 * not know that this member has voted and has lost its data since.
 */
async function isConfirmed(
  { memberId }: Joined,
  asked: readonly Asked[],
  options: FoundOrJoinOptions,
): Promise<boolean> {
  const [peerUrl = ''] = options.configuration.initialAdvertisePeerUrls;
  const { voters = [], addresses = [] } =
    latestOf(answersOf(asked))?.description.settled?.configuration ?? {};
  const urls = addresses
    .filter(({ id }) => voters.includes(id))
    .flatMap(({ peerUrls }) => peerUrls.slice(0, 1));
  const answers = answersOf(
    await Promise.all(urls.map(async (url) => ask(url, options, { answerTimeoutMs }))),
  );
  const agreeing = answers.filter(({ description }) => {
    const own = description.isIncomplete ? null : findOwn(description, peerUrl);
    return own?.address.id === memberId && !own.isVoter && !own.hasStarted;
  });
  return agreeing.length * 2 > voters.length;
}

function answersOf(asked: readonly Asked[]): readonly Answer[] {
  return asked.flatMap((each) => ('description' in each ? [each] : []));
}

type Configured = FoundOrJoinOptions['configuration'];
type Answer = { readonly url: string; readonly description: ClusterDescription };

/** Returns the obstacle if the members must be asked again. `heardOf` is the latest configuration of a running member. */
function judge(
  asked: readonly Asked[],
  configuration: Configured,
  heardOf: LogIndex,
): Joined | null | Obstacle {
  const { name, initialCluster, initialAdvertisePeerUrls } = configuration;
  const [peerUrl = ''] = initialAdvertisePeerUrls;
  const isFounder = initialCluster.some((member) => member.name === name);
  const answers = answersOf(asked);
  const isCertain =
    answers.length === asked.length && !answers.some(({ description }) => description.isIncomplete);
  const latest = latestOf(answers);
  const isOutdated = heardOf > Math.max(foundingIndex, latest === null ? 0 : indexOf(latest));
  const founds = !isFounder || !isCertain ? 'unknown' : isOutdated ? 'outdated' : null;
  if (latest === null) {
    if (asked.some((each) => 'isUnknown' in each && each.isUnknown)) throw notAdded(name, peerUrl);
    return founds;
  }
  const { clusterId } = latest.description;
  const own = findOwn(latest.description, peerUrl);
  if (own === null) throw notAdded(name, peerUrl);
  const { id } = own.address;
  const hasStarted = answers.some(({ description }) => description.started.includes(id));
  const isNamed = isFounder && id === configuration.memberId && clusterId === configuration.clusterId;
  if (isNamed && !hasStarted) return founds;
  return admitted({ ...own, hasStarted }, clusterId, name);
}

/** The answer with the latest configuration, or null if no cluster runs yet. */
function latestOf(answers: readonly Answer[]): Answer | null {
  const running = answers
    .filter(({ description }) => description.settled !== null)
    .toSorted((left, right) => indexOf(right) - indexOf(left));
  const [latest] = running;
  const other = running.find(({ description }) => description.clusterId !== latest?.description.clusterId);
  if (latest !== undefined && other !== undefined) {
    throw new ServerError(
      'clusters-differ',
      advice`${latest.url} and ${other.url} belong to different clusters: name the members of one cluster in ${setting('initial-cluster')}`,
    );
  }
  return latest ?? null;
}

function indexOf({ description }: Answer): number {
  return description.settled?.index ?? 0;
}

function notAdded(name: string, peerUrl: string): ServerError {
  return new ServerError(
    'not-added',
    advice`the cluster runs without ${peerUrl}, or the certificate in ${setting('peer-cert-file')} is not for it: ${{ kind: 'add-member', name, peerUrl }}`,
  );
}

function explain(asked: Asked): Wording {
  if ('description' in asked && asked.description.isIncomplete) {
    return `${asked.url} has data, and has not read all of it yet`;
  }
  return 'problem' in asked ? advice`${asked.url}: ${asked.problem}` : `${asked.url} is ready`;
}
