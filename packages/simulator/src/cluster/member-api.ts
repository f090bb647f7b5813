import { type Api, type ApiMethod, type PlainRoutes, ProposalOrder, startSimulatedApi } from '@quorate/api';
import type { RandomStream } from '@quorate/raft/testing';
import type { Logger, Replica } from '@quorate/replica';
import type { Life } from '../host/life.ts';
import type { ClusterPlan } from '../plan/plan.ts';
import { hashOf } from './logins.ts';
import type { MemberIdentity } from './run-observer.ts';

export type MemberApiParts = {
  readonly identity: MemberIdentity;
  readonly plan: ClusterPlan;
  readonly life: Life;
  readonly replica: Replica;
  readonly random: RandomStream;
  readonly logger: Logger;
};

/** The real API of a member's process, and the connections of its clients. It ends with the process. */
export class MemberApi {
  readonly life: Life;
  readonly connections = new Set<{ break(): void }>();
  readonly order: ProposalOrder;
  readonly #api: Api;
  #draining: Promise<void> | null = null;

  /** Publishes the member, as a server does. */
  constructor({ identity, plan, life, replica, random, logger }: MemberApiParts) {
    this.life = life;
    this.order = new ProposalOrder(replica);
    const options = {
      member: replica,
      name: identity.name,
      clientUrls: [`http://${addressOf(identity.host)}`],
      clock: replica.clock,
      random,
      logger,
      version: 'simulated',
      tickMs: plan.tickMs,
      electionTimeoutMs: plan.tickMs * plan.electionTimeoutTicks,
      requestMaxBytes: plan.memberLimits?.[identity.host]?.requestMaxBytes,
      watchProgressIntervalMs: plan.watch.progressMeanMs,
    };
    // Each token still has some truly random bytes. They make it unique, and nothing else depends on them.
    this.#api = startSimulatedApi(options, {
      passwords: {
        hash: async (password) => hashOf(password),
        verify: async ({ password, hash }) => hash === hashOf(password),
      },
      randomBytes: (count) => Uint8Array.from({ length: count }, () => random.integer(256)),
    });
  }

  get methods(): ReadonlyMap<string, ApiMethod> {
    return this.#api.methods;
  }

  get plain(): PlainRoutes {
    return this.#api.plain;
  }

  /** Refuses new calls, and lets the running ones end. */
  async drain(): Promise<void> {
    this.#draining ??= this.#api.drain();
    await this.#draining;
  }

  breakConnections(): void {
    for (const connection of this.connections) connection.break();
  }
}

/** The endpoint at which clients reach the member on a host. */
export function addressOf(host: number): string {
  return `n${host + 1}:2379`;
}

export function hostOf(address: string): number {
  return Number.parseInt(address.slice(1), 10) - 1;
}
