import assert from 'node:assert/strict';
import {
  type BootstrapGuard,
  type Clock,
  defaultStartLimits,
  type Joined,
  type Logger,
  mustBeAdded,
  runStart,
  type StartLimits,
  type StartOutcome,
  type StartPeers,
  type StartSettings,
} from '@quorate/replica';
import type { Identity } from '@quorate/storage';
import { tokenHashOf } from '../../configuration/cluster-identity.ts';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import type { Listener } from '../../network/listen/listener.ts';
import { NewMemberAnswers } from '../../network/peer/new-member-answers.ts';
import type { PeerLinks } from '../../network/peer/peer-links.ts';
import { ServerError } from '../../server-error.ts';
import { ask } from './ask-member.ts';
import { requestAdmissionFromPeer } from './peer-admission.ts';
import { type SecretUse, showsSecret } from './shows-secret.ts';

/** Hooks for a program whose member joins a cluster automatically. */
export type JoiningHooks = {
  /**
   * Adds this member to the cluster. The hook is meant for a member without the cluster secret, because such a member
   * cannot ask its peers to add it.
   *
   * The hook must add a member at `peerUrl`. If `replaces` is not null, the hook must also remove the member with that
   * id. The hook is called repeatedly until this member can join. If this member needs to be added but has neither the
   * hook nor the secret, it fails to start.
   */
  readonly admit?: ((peerUrl: string, replaces: bigint | null) => Promise<void>) | undefined;
  /** Called with the reason whenever a member without usable data has to wait for its peers. */
  readonly onWaiting?: ((reason: string) => void) | undefined;
};

export type BootstrapOrJoinOptions = JoiningHooks & {
  readonly configuration: Pick<
    ServerConfiguration,
    | 'name'
    | 'clusterId'
    | 'memberId'
    | 'initialCluster'
    | 'initialAdvertisePeerUrls'
    | 'initialClusterState'
    | 'initialClusterToken'
    | 'hasGivenToken'
  > &
    SecretUse;
  /** Set if the directory has data with which the member cannot run. Such a member never bootstraps a cluster. */
  readonly unusable?: { readonly failure: Error; readonly owner: Identity | null };
  /** Awaited before each admission request. If it rejects, that request is not sent. */
  readonly beforeAdmissionRequest?: () => Promise<void>;
  /** The peer port, on which this process answers other starting members. */
  readonly peerListener: Pick<Listener, 'serve'>;
  readonly links: PeerLinks;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal | undefined;
  /** Searches for a backup of the cluster before a bootstrap. If absent, there is no search. */
  readonly bootstrapGuard?: BootstrapGuard | undefined;
  readonly limits?: Partial<StartLimits>;
};

/**
 * Bootstraps or joins a cluster. Every member without usable data starts through this function. Resolves to the
 * member's identity if it joins a cluster, and to null if it bootstraps one. Rejects with a ServerError, or with
 * `unusable.failure` if no other member has a copy of the data.
 */
export async function bootstrapOrJoin(options: BootstrapOrJoinOptions): Promise<Joined | null> {
  const { unusable, configuration } = options;
  const directory: StartSettings['directory'] = unusable
    ? { kind: 'unusable', owner: unusable.owner }
    : { kind: 'empty' };
  const outcome = await startOverNetwork(directory, configuration.clusterId, options);
  if (outcome.kind !== 'refuse') return outcome.kind === 'join' ? outcome.joined : null;
  if (outcome.code !== 'unusable-data') throw new ServerError(outcome.code, outcome.reason);
  assert(unusable !== undefined, 'an empty directory is not unusable');
  throw unusable.failure;
}

/**
 * Runs `runStart` over the real network. Meanwhile answers the inquiries of peers, and reports `clusterId` to them as
 * this process's cluster id. Rejects with `start-cancelled` if the signal is aborted.
 */
export async function startOverNetwork(
  directory: StartSettings['directory'],
  clusterId: bigint,
  options: BootstrapOrJoinOptions,
): Promise<StartOutcome> {
  const { peerListener, links, clock, admit } = options;
  const settings = settingsOf(directory, options);
  using port = new NewMemberAnswers({ clusterId, hasData: directory.kind !== 'empty', links, clock });
  peerListener.serve((socket) => port.accept(socket));
  const peers: StartPeers = {
    port,
    ask: async (url) => ask(url, options, settings.limits),
    requestAdmission: async (url, admission) => {
      const { name, peerUrl, replaces } = admission;
      await options.beforeAdmissionRequest?.();
      if (admit !== undefined) {
        await admit(peerUrl, replaces);
        return null;
      }
      if (url === undefined) throw new ServerError('not-added', mustBeAdded(name, peerUrl));
      return requestAdmissionFromPeer(url, { ...admission, applicant: port.id }, options);
    },
  };
  const outcome = await runStart(settings, { ...options, peers });
  if (outcome === null) throw new ServerError('start-cancelled', 'the start was cancelled');
  return outcome;
}

function settingsOf(directory: StartSettings['directory'], options: BootstrapOrJoinOptions): StartSettings {
  const { configuration } = options;
  const { name, initialCluster, initialClusterState: state, initialClusterToken } = configuration;
  const listed = initialCluster.filter((each) => each.name !== name).map((each) => each.peerUrl);
  // A new member that listens on no peer URL cannot have peers, so it bootstraps alone.
  const isAlone =
    directory.kind !== 'lone' && state !== 'existing' && configuration.listenPeerUrls.length === 0;
  return {
    ...{ name, directory, ids: configuration, peerUrl: configuration.initialAdvertisePeerUrls[0] ?? '' },
    ...(isAlone ? { listed: [], state: 'new' } : { listed, state }),
    isListed: listed.length < initialCluster.length,
    hasSecret: showsSecret(configuration),
    canRequestAdmission: admitsItself(options),
    tokenHash: configuration.hasGivenToken ? tokenHashOf(initialClusterToken) : undefined,
    limits: { ...defaultStartLimits, ...options.limits },
  };
}

/** Whether the member has a way to ask the cluster to add it. */
export function admitsItself({
  configuration,
  admit,
}: Pick<BootstrapOrJoinOptions, 'configuration' | 'admit'>): boolean {
  return showsSecret(configuration) || admit !== undefined;
}
