import { advice, adviceOf, logged, setting, type Wording } from '@quorate/protocol/internal';
import { isError } from '@quorate/protocol/internal/realms';
import { formatMemberId, type MemberId } from '@quorate/raft';
import type { Clock, Logger } from '@quorate/replica';
import { type Admission, findOwn, findPlace, type Joined } from '@quorate/replica/internal';
import type { Identity } from '@quorate/storage';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import type { Listener } from '../../network/listen/listener.ts';
import { NewMemberAnswers } from '../../network/peer/new-member-answers.ts';
import type { PeerLinks } from '../../network/peer/peer-links.ts';
import { ServerError } from '../../server-error.ts';
import { alreadyStarted, type Asked, ask, pause } from './join-cluster.ts';
import { applyToPeer } from './peer-admission.ts';
import { type SecretUse, showsSecret } from './shows-secret.ts';

/** How a program takes part when its member joins by itself. */
export type JoiningHooks = {
  /**
   * Has the cluster add a member without a cluster secret, after removing the one that it `replaces`. It is called again
   * until the member can join. Default: such a member fails to start.
   */
  readonly admit?: ((peerUrl: string, replaces: bigint | null) => Promise<void>) | undefined;
  /** Called with the reason whenever a member without usable data has to wait for others. */
  readonly onWaiting?: ((reason: string) => void) | undefined;
};

export type FoundOrJoinOptions = JoiningHooks & {
  readonly configuration: Pick<
    ServerConfiguration,
    'name' | 'clusterId' | 'memberId' | 'initialCluster' | 'initialAdvertisePeerUrls'
  > &
    SecretUse &
    Partial<Pick<ServerConfiguration, 'initialClusterState'>>;
  /** Set if the directory has data with which the member cannot run. Such a member never founds a cluster. */
  readonly unusable?: { readonly failure: Error; readonly owner: Identity | null };
  /** Other new members ask here. */
  readonly peerListener: Pick<Listener, 'serve'>;
  readonly links: PeerLinks;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal | undefined;
  /** The pause between two rounds of questions in milliseconds. Default: 500. */
  readonly retryMs?: number;
  /** The time for which the member listens before it founds a cluster, in milliseconds. Default: 3,000. */
  readonly listenMs?: number;
};

const answerTimeoutMs = 2_000;
/** Running members greet the address of a lost one at least once a second. */
const defaultListenMs = 3_000;
/** A member that waits says so again when the reason changes, and after this time, in milliseconds. */
const reportEveryMs = 60_000;

/**
 * Repeats `findPlace` over the network, without a time limit. Resolves to the member's identity when a running cluster has
 * added it, and to null if it founds one. Members that its list lacks may have data and greet it, so it listens first.
 *
 * Rejects with a ServerError: `not-added` or `already-started` if it cannot ask to be added, `clusters-differ`, or
 * `start-cancelled`. Rejects with the failure of unusable data if there is no other member.
 */
export async function foundOrJoin(options: FoundOrJoinOptions): Promise<Joined | null> {
  const { configuration, unusable, peerListener, links, clock, signal } = options;
  const { name, clusterId, initialCluster, initialClusterState, initialAdvertisePeerUrls } = configuration;
  const [peerUrl = ''] = initialAdvertisePeerUrls;
  const listed = initialCluster.filter((member) => member.name !== name).map((member) => member.peerUrl);
  const mayFound = !unusable && initialClusterState !== 'existing' && listed.length < initialCluster.length;
  const seeker = {
    name,
    peerUrl,
    founder: mayFound ? configuration : null,
    former: unusable?.owner ?? null,
    admittedAs: null as MemberId | null,
    ask: async (url: string) => ask(url, options, { answerTimeoutMs }),
  };
  using answers = new NewMemberAnswers({ clusterId, hasData: unusable !== undefined, links, clock });
  peerListener.serve((socket) => answers.accept(socket));
  const listenUntilMs = clock.monotonicMs() + (options.listenMs ?? defaultListenMs);
  const report = reporter(options);
  for (let round = 0; ; round += 1) {
    const hasListened = clock.monotonicMs() >= listenUntilMs;
    const others = [...new Set([...listed, ...answers.greeters])].filter((url) => url !== peerUrl);
    const [own, place] = await Promise.all([
      seeker.ask(peerUrl),
      findPlace({ ...seeker, others, heardOf: answers.heardOf }),
    ]);
    if (signal?.aborted === true) throw new ServerError('start-cancelled', 'the start was cancelled');
    if (isTaken(own, answers.id)) {
      report(`another process runs as this member at ${peerUrl}: stop one of the two`);
    } else if (unusable !== undefined && others.length === 0) {
      if (hasListened) throw unusable.failure;
    } else if (place.kind === 'apply') {
      const { admission, urls } = place;
      if (!admitsItself(options)) throw mustBeAdded(admission);
      try {
        // The members take turns, because one may be cut off from the leader.
        seeker.admittedAs = await apply(admission, urls[round % urls.length], answers.id, options);
      } catch (error) {
        if (!isError(error)) throw error;
        report(advice`the cluster cannot add this member yet, will keep trying: ${adviceOf(error)}`);
      }
    } else if (place.kind === 'clusters-differ') throw new ServerError(place.kind, place.reason);
    else if (place.kind === 'wait') report(place.reason);
    else if (place.kind === 'join' || hasListened) {
      options.logger.info({ resolved: 'joining' }, `${place.kind}ing the cluster`);
      return place.kind === 'join' ? place.joined : null;
    }
    await pause(clock, options.retryMs ?? 500, signal);
  }
}

/** Whether the member has a way to ask the cluster to add it. */
export function admitsItself({
  configuration,
  admit,
}: Pick<FoundOrJoinOptions, 'configuration' | 'admit'>): boolean {
  return showsSecret(configuration) || admit !== undefined;
}

async function apply(
  admission: Admission,
  url: string | undefined,
  applicant: MemberId,
  options: FoundOrJoinOptions,
): Promise<MemberId | null> {
  const { peerUrl, replaces } = admission;
  let id: MemberId | null = null;
  if (options.admit !== undefined) await options.admit(peerUrl, replaces);
  else if (url === undefined) throw mustBeAdded(admission);
  else id = await applyToPeer(url, { ...admission, applicant }, options);
  const instead = replaces === null ? '' : ` in place of ${formatMemberId(replaces)}`;
  options.logger.info({}, `the cluster has added this member${instead}`);
  return id;
}

/** Returns a function that says why the start waits, without flooding the log. */
export function reporter({
  clock,
  logger,
  onWaiting,
  signal,
}: FoundOrJoinOptions): (reason: Wording) => void {
  /** The reasons of different members alternate. */
  const reported = new Set<string>();
  let sinceMs = clock.monotonicMs();
  return (reason) => {
    if (signal?.aborted === true) return;
    if (clock.monotonicMs() - sinceMs >= reportEveryMs) {
      reported.clear();
      sinceMs = clock.monotonicMs();
    }
    if (!reported.has(String(reason))) logger.warn(...logged({ standing: 'joining' }, reason));
    reported.add(String(reason));
    onWaiting?.(String(reason));
  };
}

/** Whether another process with data answers at this member's own URL. The cluster would replace a healthy member. */
function isTaken(own: Asked, self: MemberId): boolean {
  if ('problem' in own) return own.isUnknown;
  const { description, url } = own;
  if (description.memberId === self) return false;
  return description.isIncomplete || findOwn(description, url)?.address.id === description.memberId;
}

function mustBeAdded({ name, peerUrl, replaces }: Admission): ServerError {
  if (replaces !== null) return alreadyStarted(replaces);
  return new ServerError(
    'not-added',
    advice`the cluster runs without ${peerUrl}, or the certificate in ${setting('peer-cert-file')} is not for it: ${{ kind: 'add-member', name, peerUrl }}`,
  );
}
