import { advice, flags, sameUrl, setting } from '@quorate/text';
import type { MemberAddress } from '@quorate/raft';
import { sleep } from '@quorate/replica';
import { type FileSystem, findLog, type Identity } from '@quorate/storage';
import { clusterIdentity } from '../../configuration/cluster-identity.ts';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import { NewMemberAnswers } from '../../network/peer/new-member-answers.ts';
import { ServerError } from '../../server-error.ts';
import { wasRecovered } from '../recovery/recovery-marks.ts';
import { isForceSpent } from '../recovery/restart-alone.ts';
import { type BootstrapOrJoinOptions, startOverNetwork } from './bootstrap-or-join.ts';

type LoneStartOptions = Pick<
  BootstrapOrJoinOptions,
  'peerListener' | 'links' | 'clock' | 'logger' | 'signal' | 'onWaiting'
> & {
  /** Returns the configuration with a complete `initialCluster`, which comes from DNS if discovery is configured. */
  readonly initialMembers: () => Promise<ServerConfiguration>;
  readonly configuration: ServerConfiguration;
  readonly fileSystem: FileSystem;
  /**
   * Whether the member is embedded in a program. If so, and if it has no cluster secret, `refuseLoneStart` applies a
   * stricter check.
   *
   * The normal check exempts two kinds of member that are alone in their cluster although `initial-cluster` lists
   * others: a member that was recovered with `force-new-cluster`, and the last remaining member of a larger cluster.
   * The stricter check exempts neither, because the embedding program can correct `initial-cluster`.
   */
  readonly isEmbedded?: boolean | undefined;
};

/**
 * How long `warnOthers` delays the refusal to start. During the delay, peers can ask this member whether it has
 * data. The delay is long enough for new members to ask, if they are started at the same time as this member.
 */
const warningMs = 2_000;

/**
 * Prevents split brain when a member has run as a cluster of one, and `initial-cluster` now lists other members. Those
 * members could bootstrap a second cluster, and clients would mistake the two clusters for one. So this function
 * rejects with `runs-alone`, unless the listed members will join this member's cluster (`willJoin`). This function
 * writes nothing to the disk.
 *
 * The last remaining member of a larger cluster is exempt from the check. The exemption does not apply to an embedded
 * member without a cluster secret.
 */
export async function refuseLoneStart(identity: Identity, options: LoneStartOptions): Promise<void> {
  const { name, dataDir, initialCluster, discovery } = options.configuration;
  const isNewlyDiscovered = discovery !== null && identity.lastStart?.wasListedAlone === true;
  if (!isNewlyDiscovered && initialCluster.every((member) => member.name === name)) return;
  const own = await loneAddress(identity, options);
  if (own === null) return;
  const others = (await options.initialMembers()).initialCluster.filter((member) => member.name !== name);
  const [next] = others;
  if (next === undefined) return;
  const [peerUrl = ''] = options.configuration.initialAdvertisePeerUrls;
  const isReachable = own.peerUrls.some((url) => sameUrl(url, peerUrl));
  if (isReachable && (await willJoin(identity, options))) return;
  if (isReachable) await warnOthers(identity, options);
  const move = isReachable
    ? ''
    : advice`${{ kind: 'move-member', id: own.id.toString(16), peerUrls: [peerUrl] }}, `;
  const error = new ServerError(
    'runs-alone',
    advice`${dataDir} holds a cluster of ${name} alone, and ${setting(discovery === null ? 'initial-cluster' : 'discovery-srv')} now names others, which would be a second cluster. Its keys are untouched. To begin without this data, move the directory away. To keep it, start with ${flags({ 'initial-cluster': `${name}=${peerUrl}` })}, ${move}and add each of the others with an empty directory: ${{ kind: 'add-member', ...next }}`,
  );
  throw Object.defineProperty(error, 'hasOutdatedPeerUrl' satisfies keyof ServerError, {
    value: !isReachable,
  });
}

/**
 * Listens for peers during `warningMs`, and answers each inquiry by reporting that this member has data. A peer in
 * `initial-cluster` that gets this answer does not bootstrap an empty cluster.
 */
async function warnOthers({ clusterId }: Identity, options: LoneStartOptions): Promise<void> {
  using answers = new NewMemberAnswers({ ...options, clusterId, hasData: true });
  options.peerListener.serve((socket) => answers.accept(socket));
  await sleep(options.clock, warningMs, options.signal);
}

/**
 * If the member has run alone, returns its address as recorded in its log. Otherwise returns null. A member has run
 * alone if all of these hold:
 *
 * - The latest configuration in its log has no other members.
 * - At the member's previous start, `initial-cluster` listed no other members.
 * - The member has neither joined a cluster nor been recovered with `force-new-cluster`.
 *
 * For an embedded member without a cluster secret (see `isEmbedded`), the first condition is enough. Such a member also
 * counts as alone if `force-new-cluster` is about to remove the other members during this start.
 */
async function loneAddress(
  identity: Identity,
  { configuration, fileSystem, isEmbedded }: LoneStartOptions,
): Promise<MemberAddress | null> {
  const { lastStart, name, clusterId } = identity;
  const isStrict = isEmbedded === true && configuration.clusterSecret === undefined;
  const isFirstList = configuration.discovery === null && clusterId === configuration.clusterId;
  const hadOthers = lastStart?.wasListedAlone === false || isFirstList;
  if (!isStrict && (hadOthers || wasRecovered(identity) || identity.joinedAt !== undefined)) return null;
  // A missing log is reported later, when the directory is opened.
  if (!(await fileSystem.list(configuration.dataDir)).includes('log')) return null;
  const { image } = await findLog(fileSystem, `${configuration.dataDir}/log`);
  const lists = [image.snapshot ?? [], image.entries.configurations]
    .flat()
    .map((each) => each.configuration.addresses);
  const members = lists.at(-1) ?? [];
  const own = members.find(({ id }) => id === identity.memberId);
  const isForced = isStrict && configuration.forceNewCluster && !isForceSpent(identity);
  if (own === undefined || (members.length > 1 && !isForced)) return null;
  if (isStrict || lastStart !== undefined) return own;
  // Earlier releases did not record whether `initial-cluster` listed other members, so infer that from the cluster id.
  // The id is derived from the value of `initial-cluster` at the first start. Compute an id as if that option had
  // listed only this member. If the result equals the directory's cluster id, the member was bootstrapped alone.
  const initialMembers = [{ name, peerUrl: lists[0]?.[0]?.peerUrls[0] ?? '' }];
  const wasBootstrappedAlone =
    clusterIdentity(configuration.initialClusterToken, initialMembers).clusterId === clusterId;
  return wasBootstrappedAlone && lists.every(({ length }) => length === 1) ? own : null;
}

/**
 * Whether the listed peers will join this member's cluster. True if `initial-cluster-state` is `auto`, and every
 * listed peer answers that it has no data. Waits for peers that are unreachable.
 */
async function willJoin({ clusterId }: Identity, options: LoneStartOptions): Promise<boolean> {
  if (options.configuration.initialClusterState !== 'auto') return false;
  const configuration = await options.initialMembers();
  return (await startOverNetwork({ kind: 'lone' }, clusterId, { ...options, configuration })).kind === 'open';
}
