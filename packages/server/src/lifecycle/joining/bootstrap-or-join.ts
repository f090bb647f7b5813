import { advice, adviceOf, joinAdvice, logged, setting, type Wording } from '@quorate/protocol/internal';
import { isError } from '@quorate/protocol/internal/realms';
import { formatMemberId, type MemberId } from '@quorate/raft';
import type { Clock, Logger } from '@quorate/replica';
import {
  type Admission,
  findOwn,
  decideStart,
  hasRunBefore,
  type Joined,
  type StartDecision,
} from '@quorate/replica/internal';
import type { Identity } from '@quorate/storage';
import { tokenHashOf } from '../../configuration/cluster-identity.ts';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import type { Listener } from '../../network/listen/listener.ts';
import { NewMemberAnswers } from '../../network/peer/new-member-answers.ts';
import type { PeerLinks } from '../../network/peer/peer-links.ts';
import { ServerError } from '../../server-error.ts';
import { type Asked, ask, pause } from './ask-member.ts';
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

/** The wait of an initial member for an objection. */
export type BootstrapWait = {
  /** Aborted when the member no longer needs the answer. */
  readonly signal: AbortSignal;
  /** Says why the answer takes long. */
  readonly report: (reason: Wording) => void;
};

export type BootstrapOrJoinOptions = JoiningHooks & {
  readonly configuration: Pick<
    ServerConfiguration,
    'name' | 'clusterId' | 'memberId' | 'initialCluster' | 'initialAdvertisePeerUrls'
  > &
    SecretUse &
    Partial<Pick<ServerConfiguration, 'initialClusterState' | 'initialClusterToken' | 'hasGivenToken'>>;
  /** Set if the directory has data with which the member cannot run. Such a member never bootstraps a cluster. */
  readonly unusable?: { readonly failure: Error; readonly owner: Identity | null };
  /** Other new members ask here. */
  readonly peerListener: Pick<Listener, 'serve'>;
  readonly links: PeerLinks;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal | undefined;
  /**
   * Asked at most once, before the member bootstraps a cluster that no other member runs yet. Resolves with the error that refuses
   * the start, or null, and never rejects. The member goes on asking the others meanwhile. Default: nothing objects.
   */
  readonly objectToBootstrap?: ((wait: BootstrapWait) => Promise<ServerError | null>) | undefined;
  readonly limits?: Partial<JoinLimits>;
};

/** Times are in milliseconds. */
type JoinLimits = {
  readonly answerTimeoutMs: number;
  /** The pause between two rounds of questions. */
  readonly retryMs: number;
  /** For how long the member listens before it bootstraps a cluster. Running members greet a lost one at least once a second. */
  readonly listenMs: number;
  /** With the state `new`, for how long it waits for silent initial members. One of them may have been restored. */
  readonly gatherMs: number;
  /** With the state `existing`, the rounds after which a member that cannot ask to be added gives up. */
  readonly roundsMax: number;
};

const defaultLimits: JoinLimits = {
  answerTimeoutMs: 2_000,
  retryMs: 500,
  listenMs: 3_000,
  gatherMs: 2_000,
  roundsMax: 60,
};

/** A member that refuses to bootstrap a cluster answers for so many more rounds, so that the other initial members come to refuse too. */
const refusalRounds = 4;
/** A member that waits says so again when the reason changes, and after this time, in milliseconds. */
const reportEveryMs = 60_000;

/**
 * The only way in for a member without usable data: it repeats `decideStart` over the network. Resolves to the member's identity
 * when it joins a cluster, and to null if it bootstraps one.
 *
 * Rejects with a ServerError: `not-added`, `already-started` or `cluster-unreachable` if it cannot ask to be added,
 * `clusters-differ`, `other-history` or `start-cancelled`. Rejects with the objection of `objectToBootstrap`, or with the failure
 * of unusable data if there is no other member.
 */
export async function bootstrapOrJoin(options: BootstrapOrJoinOptions): Promise<Joined | null> {
  const { configuration, unusable, peerListener, links, clock, signal } = options;
  const { clusterId } = configuration;
  using answers = new NewMemberAnswers({ clusterId, hasData: unusable !== undefined, links, clock });
  peerListener.serve((socket) => answers.accept(socket));
  using search = new Search(options, answers);
  for (;;) {
    const outcome = await search.round();
    if (outcome !== 'again') return outcome;
    await pause(clock, search.retryMs, signal);
  }
}

/** The rounds of one start, and what they remember. */
class Search implements Disposable {
  readonly #options: BootstrapOrJoinOptions;
  readonly #answers: NewMemberAnswers;
  readonly #limits: JoinLimits;
  readonly #report: (reason: Wording) => void;
  readonly #startedMs: number;
  readonly #listed: readonly string[];
  readonly #mayBootstrap: boolean;
  /** Without a secret, a member believes the state `existing`, and `new` until it meets a cluster. Otherwise it finds out. */
  #told: 'new' | 'existing' | null;
  #round = 0;
  #admittedAs: MemberId | null = null;
  readonly #ended = new AbortController();
  #hasAskedForObjection = false;
  /** Undefined until it is known. */
  #objection: ServerError | null | undefined;
  #hasReported = false;
  #refusedInRound = Infinity;

  constructor(options: BootstrapOrJoinOptions, answers: NewMemberAnswers) {
    const { configuration, unusable, clock } = options;
    const { name, initialCluster, initialClusterState: state = 'auto', listenPeerUrls } = configuration;
    this.#options = options;
    this.#answers = answers;
    this.#limits = { ...defaultLimits, ...options.limits };
    const report = reporter(options);
    this.#report = (reason) => {
      this.#hasReported = true;
      report(reason);
    };
    this.#startedMs = clock.monotonicMs();
    // Without a peer URL, a member has nobody to talk to.
    const isAlone = state !== 'existing' && listenPeerUrls?.length === 0;
    this.#listed = isAlone
      ? []
      : initialCluster.filter((each) => each.name !== name).map((each) => each.peerUrl);
    this.#mayBootstrap =
      !unusable && state !== 'existing' && (isAlone || this.#listed.length < initialCluster.length);
    const told = isAlone ? 'new' : state;
    this.#told = unusable || showsSecret(configuration) || told === 'auto' ? null : told;
  }

  [Symbol.dispose](): void {
    this.#ended.abort();
  }

  /** Initial members that are started together must not lose time. */
  get retryMs(): number {
    const { retryMs } = this.#limits;
    return this.#told === 'new' && !this.#hasWaited('gatherMs') ? retryMs / 10 : retryMs;
  }

  async round(): Promise<Joined | null | 'again'> {
    const { configuration, unusable, signal } = this.#options;
    const [peerUrl = ''] = configuration.initialAdvertisePeerUrls;
    const hasListened = this.#hasWaited('listenMs');
    const others = [...new Set([...this.#listed, ...this.#answers.greeters])].filter(
      (url) => url !== peerUrl,
    );
    if (this.#told === 'existing' && others.length === 0) throw nobodyNamed();
    const [own, decision] = await Promise.all([
      this.#told === null ? ask(peerUrl, this.#options, this.#limits) : null,
      this.#decideStart(peerUrl, others),
    ]);
    if (signal?.aborted === true) throw new ServerError('start-cancelled', 'the start was cancelled');
    this.#round += 1;
    if (own !== null && isTaken(own, this.#answers.id)) {
      return this.#wait(`another process runs as this member at ${peerUrl}: stop one of the two`);
    }
    if (unusable !== undefined && others.length === 0) {
      if (hasListened) throw unusable.failure;
      return 'again';
    }
    switch (decision.kind) {
      case 'join':
        this.#options.logger.info({ resolved: 'joining' }, 'joining the cluster');
        return decision.joined;
      case 'bootstrap':
        return this.#bootstrap(decision, hasListened, others.length === 0);
      case 'apply':
        return this.#apply(decision);
      case 'wait':
        if (decision.isAdded === true) this.#told = 'existing';
        return this.#wait(decision.reason);
      case 'clusters-differ':
      case 'other-history':
      case 'not-added':
      case 'already-started':
        throw new ServerError(decision.kind, decision.reason);
    }
  }

  async #decideStart(peerUrl: string, others: readonly string[]): Promise<StartDecision> {
    const { configuration, unusable } = this.#options;
    const { name, hasGivenToken = false, initialClusterToken = '' } = configuration;
    // A list from DNS has this member under another name.
    const isInitialMember = this.#told === null ? this.#mayBootstrap : this.#told === 'new';
    return decideStart({
      ...{ name, peerUrl, others, admittedAs: this.#admittedAs, heardOf: this.#answers.heardOf },
      initialMember: isInitialMember ? configuration : null,
      former: unusable?.owner ?? null,
      tokenHash: hasGivenToken ? tokenHashOf(initialClusterToken) : undefined,
      isAddedByOthers: this.#told === 'existing',
      isToldNew: this.#told === 'new',
      ask: async (url) => ask(url, this.#options, this.#limits),
    });
  }

  async #bootstrap(
    decision: StartDecision & { kind: 'bootstrap' },
    hasListened: boolean,
    isAlone: boolean,
  ): Promise<null | 'again'> {
    const { hasBegun, isUnanimous } = decision;
    const isToldNew = this.#told === 'new';
    if (hasBegun) this.#refusedInRound = Infinity;
    const objection = hasBegun ? null : await this.#objectionToBootstrap();
    if (objection === undefined) return 'again';
    if (objection !== null) {
      if (!isUnanimous) return this.#wait('waiting for the other initial members, which may have data');
      if (isAlone && (isToldNew || hasListened)) throw objection;
      if (!isAlone) this.#refusedInRound = Math.min(this.#refusedInRound, this.#round + refusalRounds);
      if (this.#round >= this.#refusedInRound) throw objection;
      return 'again';
    }
    const mayGoOn = isToldNew ? isUnanimous || hasBegun || this.#hasWaited('gatherMs') : hasListened;
    if (!mayGoOn) return 'again';
    if (!isToldNew || this.#hasReported || this.#hasWaited('gatherMs'))
      this.#options.logger.info({ resolved: 'joining' }, 'bootstrapping the cluster');
    return null;
  }

  async #apply({ admission, urls, silent }: StartDecision & { kind: 'apply' }): Promise<'again'> {
    if (this.#told === 'existing' && admission.replaces === null && silent.length > 0) {
      return this.#wait(
        advice`no member that answers knows this one, but another may: ${joinAdvice(silent, '; ')}`,
      );
    }
    if (this.#told !== null || !admitsItself(this.#options)) throw mustBeAdded(admission);
    const { clock, onWaiting } = this.#options;
    const slow = clock.setTimer(this.#limits.answerTimeoutMs, () =>
      onWaiting?.('waiting for the cluster to add this member, which needs a running majority of the voters'),
    );
    try {
      // The members take turns, because one may be cut off from the leader.
      const url = urls[(this.#round - 1) % urls.length];
      this.#admittedAs = await apply(admission, url, this.#answers.id, this.#options);
    } catch (error) {
      if (!isError(error)) throw error;
      this.#report(advice`the cluster cannot add this member yet, will keep trying: ${adviceOf(error)}`);
    } finally {
      slow.cancel();
    }
    return 'again';
  }

  async #wait(reason: Wording): Promise<'again'> {
    if (this.#told === 'existing' && this.#round >= this.#limits.roundsMax) {
      throw new ServerError(
        'cluster-unreachable',
        advice`no member of the cluster answers, or too few: ${reason}; check the URLs in ${setting('initial-cluster')}, and that the members run`,
      );
    }
    const objection = this.#objection ?? null;
    if (objection !== null && this.#round >= this.#refusedInRound) throw objection;
    if (objection !== null) this.#report(advice`${reason}. Otherwise ${adviceOf(objection)}`);
    else if (this.#told === 'existing') this.#report(advice`cannot join yet, will keep trying: ${reason}`);
    else this.#report(reason);
    return 'again';
  }

  /** Undefined if it takes longer than a round. What the others have answered is then too old to bootstrap a cluster on. */
  async #objectionToBootstrap(): Promise<ServerError | null | undefined> {
    const { objectToBootstrap, clock } = this.#options;
    if (objectToBootstrap === undefined) return null;
    if (this.#hasAskedForObjection) return this.#objection;
    this.#hasAskedForObjection = true;
    const round = Promise.withResolvers<void>();
    const timer = clock.setTimer(this.#limits.retryMs, round.resolve);
    void objectToBootstrap({ signal: this.#ended.signal, report: this.#report }).then((objection) => {
      this.#objection = objection;
      timer.cancel();
      round.resolve();
    });
    await round.promise;
    return this.#objection;
  }

  #hasWaited(limit: 'listenMs' | 'gatherMs'): boolean {
    return this.#options.clock.monotonicMs() - this.#startedMs >= this.#limits[limit];
  }
}

/** Whether the member has a way to ask the cluster to add it. */
export function admitsItself({
  configuration,
  admit,
}: Pick<BootstrapOrJoinOptions, 'configuration' | 'admit'>): boolean {
  return showsSecret(configuration) || admit !== undefined;
}

async function apply(
  admission: Admission,
  url: string | undefined,
  applicant: MemberId,
  options: BootstrapOrJoinOptions,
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
}: BootstrapOrJoinOptions): (reason: Wording) => void {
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
  if (replaces !== null) return new ServerError('already-started', hasRunBefore(replaces));
  return new ServerError(
    'not-added',
    advice`the cluster runs without ${peerUrl}, or the certificate in ${setting('peer-cert-file')} is not for it: ${{ kind: 'add-member', name, peerUrl }} first, or correct ${setting('initial-advertise-peer-urls')}`,
  );
}

function nobodyNamed(): ServerError {
  return new ServerError(
    'cluster-unreachable',
    advice`${setting('initial-cluster')} names no other member: to join a cluster, name at least one of its members there`,
  );
}
