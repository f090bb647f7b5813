import {
  type CallStatistics,
  type ConnectedClients,
  type Histogram,
  type SlowRequests,
  staleMessages,
  type Tokens,
} from '@quorate/api';
import { AlarmType, type diagnostics, type Settings } from '@quorate/protocol';
import type { Replica } from '@quorate/replica';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import type { MemberSecurity } from '../../network/member-security.ts';
import type { StandingWarnings } from '../logging/standing-warnings.ts';
import type { MemberRegistry } from '../metrics/member-registry.ts';
import { withClientConcerns } from './client-concerns.ts';
import { concernsOf } from './concerns.ts';
import { FailingChecks } from './failing-checks.ts';
import { settingsOf, type Trust } from './settings.ts';
import { slowStageConcerns } from './slow-stage.ts';
import { readCounts, Trends } from './trends.ts';

type CheckedMember = {
  readonly configuration: ServerConfiguration;
  readonly replica: Replica;
  readonly host: { readonly metrics: Pick<MemberRegistry, 'followChecks'> };
  readonly security: MemberSecurity;
  readonly clients: ConnectedClients;
  readonly tokens: Tokens;
  readonly warnings: StandingWarnings;
  /** The warnings about the configuration that were logged at startup and still apply. */
  readonly mistakes: () => readonly string[];
  readonly slowRequests: SlowRequests | undefined;
  readonly directoryHost?: { concerns(): readonly diagnostics.Concern[] } | undefined;
  readonly bootstrapGuard?: { concerns(): readonly diagnostics.Concern[] } | undefined;
};

/** What a member knows about its own settings and problems. Call `stop` at the end. */
export class Checkup {
  readonly failing: FailingChecks;
  readonly #member: CheckedMember;
  readonly #trends: Trends;
  #known: (Omit<Trust, 'secretIds'> & { readonly settings: Settings }) | null = null;

  constructor(member: CheckedMember, calls: CallStatistics, flushes: Histogram) {
    const { replica } = member;
    this.#member = member;
    this.#trends = new Trends(replica.clock, () => readCounts({ replica, calls }, flushes));
    this.failing = new FailingChecks(replica.clock, () => this.concerns());
    member.host.metrics.followChecks(() => this.failing.read());
  }

  /** Cached until a file changes: the console asks every few seconds, and a list of CAs or revocations may be long. */
  settings(): Settings {
    const { configuration, security, tokens } = this.#member;
    const { clients, peers } = security.credentials();
    if (this.#known?.clients !== clients || this.#known.peers !== peers) {
      const options = settingsOf(configuration, {
        clients,
        peers,
        secretIds: security.secretIds(),
        tokenKey: tokens.publicKey,
      });
      this.#known = { clients, peers, settings: { options } };
    }
    return this.#known.settings;
  }

  concerns(): readonly diagnostics.Concern[] {
    const { configuration, replica, security, warnings, slowRequests } = this.#member;
    const { initialClusterState, initialCluster, discovery, name } = configuration;
    const isListedAlone = discovery === null && initialCluster.every((member) => member.name === name);
    const present = concernsOf({
      nowMs: replica.clock.wallMs(),
      expiries: security.expiries(),
      isIsolated: replica.isIsolated,
      stale: staleMessages(replica.store),
      reserve: replica.store.alarms().some(({ alarm }) => alarm === AlarmType.NOSPACE)
        ? replica.reserveUse()
        : null,
      isRotating: security.secretIds().length > 1,
      listsNoPeer:
        initialClusterState === 'auto' &&
        isListedAlone &&
        replica.status().configuration.addresses.length > 1,
      startsEmpty: configuration.startEmpty,
      warnings: [...this.#member.mistakes(), ...warnings.list()],
    });
    const slow = slowRequests && slowStageConcerns(slowRequests.lastMinute(), slowRequests.thresholdMs);
    const atBootstrap = this.#member.bootstrapGuard?.concerns();
    const ofSharing = this.#member.directoryHost?.concerns() ?? [];
    const all = [
      ...present,
      ...(atBootstrap ?? []),
      ...ofSharing,
      ...this.#trends.concerns(),
      ...(slow ?? []),
    ];
    return withClientConcerns(all, this.#member.clients, replica.clock.monotonicMs());
  }

  async stop(): Promise<void> {
    this.#trends.stop();
    await this.failing.stop();
  }
}
