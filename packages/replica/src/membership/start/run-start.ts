import { advice, adviceOf, logged, type Wording } from '@quorate/text';
import { isError } from '@quorate/protocol/realms';
import { formatMemberId, type MemberId } from '@quorate/raft';
import { sleep } from '../../pause.ts';
import type { Clock, Logger } from '../../ports.ts';
import type { Admission } from '../admission.ts';
import { type Asked, hasUrl, runningOf } from './answers.ts';
import { BackupSearches } from './backup-searches.ts';
import type { BootstrapGuard } from './bootstrap-guard.ts';
import { effectiveState, decideStart } from './decide-start.ts';
import type { StartDecision, StartFacts, StartMemory, StartOutcome, StartSettings } from './start-facts.ts';

/** How a starting process communicates with its peers before it runs as a member of a cluster. */
export interface StartPeers {
  readonly port: {
    /**
     * A random id that distinguishes this process from other processes. The process includes the id in its answer
     * whenever it is asked to describe its cluster (see `ask`).
     */
    readonly id: MemberId;
    /** The peer URLs of running members that have connected to this process and hold the cluster secret. */
    readonly greeters: ReadonlySet<string>;
    /**
     * The highest configuration index that a running member has announced to this process, or 0 if no member has
     * connected. Each member announces the log index of its committed configuration when it connects.
     */
    readonly heardOf: number;
  };
  /** Asks a peer to describe its cluster. Resolves within a timeout, and never rejects. */
  ask(url: string): Promise<Asked>;
  /**
   * Asks the cluster to add this process. `url` is the peer URL of a running member to ask, or undefined if no
   * running member has answered. Resolves with the new member id, or with null if the request succeeded without
   * reporting the id. Rejects if the request fails.
   */
  requestAdmission(url: string | undefined, admission: Admission): Promise<MemberId | null>;
}

export type StartHost = {
  readonly peers: StartPeers;
  /** Searches for a backup of the cluster before a bootstrap. If no guard is given, the search is skipped. */
  readonly bootstrapGuard?: BootstrapGuard | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal?: AbortSignal | undefined;
  readonly onWaiting?: ((reason: string) => void) | undefined;
};

/**
 * A member that cannot start yet logs the reason. It logs a new reason at once, and repeats an unchanged reason after
 * this interval.
 */
const reportEveryMs = 60_000;

/**
 * Decides how this member starts, for example by bootstrapping a cluster or by joining one. Each round queries the
 * peers, passes their answers to `decideStart`, and acts on its decision. Rounds repeat until there is an outcome.
 * Resolves with null if `host.signal` is aborted.
 */
export async function runStart(settings: StartSettings, host: StartHost): Promise<StartOutcome | null> {
  const { bootstrapGuard, clock, logger, signal } = host;
  const { retryMs, gatherMs } = settings.limits;
  const startedMs = clock.monotonicMs();
  const elapsedMs = (): number => clock.monotonicMs() - startedMs;
  const report = reporter(host);
  using searches = new BackupSearches(clock, retryMs);
  let memory: StartMemory = { admittedAs: null, isAdded: false, refusedInRound: null };
  let hasReported = false;
  for (let round = 1; ; round += 1) {
    const known = { ...settings, ...memory, round, listenedMs: elapsedMs() };
    const answers = await askAround(known, host.peers);
    const decide = (): StartDecision =>
      decideStart({ ...known, ...answers, searches: searches.facts, elapsedMs: elapsedMs() });
    if (!signal?.aborted && decide().kind === 'search-backups')
      await searches.begin(bootstrapGuard?.planAtBootstrap());
    if (signal?.aborted === true) return null;
    const decision = decide();
    // Poll faster at first, so that initial members that are started together bootstrap without delay.
    const isGathering = effectiveState(known) === 'new' && elapsedMs() < gatherMs;
    switch (decision.kind) {
      case 'open':
        logger.info({ resolved: 'joining' }, 'the other members have no data, and will join this one');
        return decision;
      case 'bootstrap':
        bootstrapGuard?.bootstraps(decision.passed);
        if (hasReported || !isGathering) logger.info({ resolved: 'joining' }, 'bootstrapping the cluster');
        return decision;
      case 'join':
        logger.info({ resolved: 'joining' }, 'joining the cluster');
        return decision;
      case 'refuse':
        return decision;
      case 'request-admission':
        try {
          memory = { ...memory, admittedAs: await requestAdmission(decision, known, host) };
        } catch (error) {
          if (!isError(error)) throw error;
          report(advice`the cluster cannot add this member yet, will keep trying: ${adviceOf(error)}`);
        }
        break;
      case 'wait':
        memory = { ...memory, ...decision.remember };
        if (decision.reason !== null) report(decision.reason, decision.waitsFor);
        hasReported ||= decision.reason !== null;
        break;
      case 'search-backups':
        break;
    }
    await sleep(clock, isGathering && !memory.isAdded ? retryMs / 10 : retryMs, signal);
  }
}

/**
 * Asks peers to describe their cluster. First asks the peers that are in `initial-cluster` or have connected to this
 * process. Then takes the latest configuration from their answers, and asks those of its members that have not been
 * asked yet. The second step is needed because `initial-cluster` may be years out of date.
 */
async function askAround(
  known: StartSettings & StartMemory,
  peers: StartPeers,
): Promise<Pick<StartFacts, 'others' | 'asked' | 'atOwnUrl' | 'heardOf'>> {
  const { peerUrl, listed, directory } = known;
  const { id: self, greeters, heardOf } = peers.port;
  const askAll = async (urls: readonly string[]): Promise<Asked[]> =>
    Promise.all(urls.map(async (url) => peers.ask(url)));
  if (directory.kind === 'lone')
    return { others: listed, asked: await askAll(listed), atOwnUrl: null, heardOf };
  const others = [...new Set([...listed, ...greeters])].filter((url) => url !== peerUrl);
  const [own, asked] = await Promise.all([
    effectiveState(known) === 'auto' ? peers.ask(peerUrl) : null,
    askAll(others),
  ]);
  const running = runningOf(asked);
  const further = (running[0]?.committed.configuration.addresses ?? [])
    .filter(({ id }) => !running.some(({ memberId }) => memberId === id))
    .filter(({ peerUrls }) => !peerUrls.some((url) => hasUrl([peerUrl, ...others], url)))
    .flatMap(({ peerUrls }) => peerUrls.slice(0, 1));
  const isSelf = own !== null && 'description' in own && own.description.memberId === self;
  return { others, asked: [...asked, ...(await askAll(further))], atOwnUrl: isSelf ? null : own, heardOf };
}

async function requestAdmission(
  { admission, urls }: StartDecision & { kind: 'request-admission' },
  { round, limits }: Pick<StartFacts, 'round' | 'limits'>,
  { peers, clock, logger, onWaiting }: StartHost,
): Promise<MemberId | null> {
  const slow = clock.setTimer(limits.answerTimeoutMs, () =>
    onWaiting?.('waiting for the cluster to add this member, which needs a running majority of the voters'),
  );
  // Ask the members in round-robin order, because one of them may be partitioned from the leader.
  const id = await peers
    .requestAdmission(urls[(round - 1) % urls.length], admission)
    .finally(() => slow.cancel());
  const instead = admission.replaces === null ? '' : ` in place of ${formatMemberId(admission.replaces)}`;
  logger.info({}, `the cluster has added this member${instead}`);
  return id;
}

/**
 * Returns a function that reports why this member cannot start yet. The function passes every reason to `onWaiting`,
 * but logs each distinct reason only once in an interval of `reportEveryMs`.
 */
function reporter({
  clock,
  logger,
  onWaiting,
  signal,
}: StartHost): (reason: Wording, waitsFor?: 'backup') => void {
  /** All reasons logged since `sinceMs`. A set is needed, because reasons can alternate between rounds. */
  const reported = new Set<string>();
  let sinceMs = clock.monotonicMs();
  return (reason, waitsFor) => {
    if (signal?.aborted === true) return;
    if (clock.monotonicMs() - sinceMs >= reportEveryMs) {
      reported.clear();
      sinceMs = clock.monotonicMs();
    }
    if (!reported.has(String(reason)))
      logger.warn(...logged({ standing: 'joining', ...(waitsFor && { waitsFor }) }, reason));
    reported.add(String(reason));
    onWaiting?.(String(reason));
  };
}
