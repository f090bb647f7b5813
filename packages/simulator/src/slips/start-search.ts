import type { MemberId } from '@quorate/raft';
import { type Replica, ReplicaError } from '@quorate/replica';
import {
  type Admission,
  admit,
  type Asked,
  type Description,
  decideStart,
  type StartDecision,
} from '@quorate/replica/internal';
import type { Identity } from '@quorate/storage';
import type { Life } from '../host/life.ts';
import { hostOfUrl, urlOfHost } from '../network/host-url.ts';
import type { SlipWorld } from './slip-world.ts';
import type { Volume } from './volume.ts';

const timeoutMs = 1000;
const retryMs = 200;
/** For how long a member listens before it bootstraps a cluster, or waits for silent initial members if it is told that it is new. */
const patienceMs = 600;

/** A host, as a process without data on another one reaches it. */
export interface AskedHost {
  readonly replica: Replica | null;
  /** Null if no process answers. */
  describe(): Description | null;
}

export type SearchParts = {
  readonly world: SlipWorld;
  readonly hosts: readonly AskedHost[];
  readonly volume: Volume;
  readonly life: Life;
  /** The owner of the volume's unusable data. Null if the volume is empty. */
  readonly former: Identity | null;
};

/** Repeats the production `decideStart` over the simulated network, as the server's `bootstrapOrJoin` does. */
export class StartSearch {
  /** Whether the process has refused to start because the cluster lacks its data. */
  hasMetOtherTimeline = false;
  readonly #parts: SearchParts;
  readonly #isToldNew: boolean;
  #admittedAs: MemberId | null = null;

  constructor(parts: SearchParts) {
    this.#parts = parts;
    this.#isToldNew = parts.world.slips.isToldNew && parts.former === null && !parts.volume.isReplacement;
  }

  /** Resolves with the owner of the new directory, or with null if the process refuses to start. */
  async run(): Promise<Identity | null> {
    const { world, volume, life } = this.#parts;
    const { name } = volume.initialMember;
    const patientUntilUs = world.kernel.nowUs + patienceMs * 1000;
    for (let told = ''; ; ) {
      const hasWaited = world.kernel.nowUs >= patientUntilUs;
      const decision = await this.#decideStart();
      if (decision.kind === 'join') return { ...decision.joined, name };
      if (decision.kind === 'bootstrap') {
        if (hasWaited || (this.#isToldNew && (decision.isUnanimous || decision.hasBegun)))
          return volume.newIdentity;
      } else if (decision.kind === 'apply') {
        this.#admittedAs =
          (await this.#apply(world.random.pick(decision.urls), decision.admission)) ?? this.#admittedAs;
      } else {
        if (told !== String(decision.reason)) world.trace.story(name, (told = String(decision.reason)));
        this.hasMetOtherTimeline = decision.kind === 'other-history';
        if (decision.kind !== 'wait') return null;
      }
      await new Promise<void>((resolve) => {
        life.after(retryMs * 1000, resolve);
      });
    }
  }

  async #decideStart(): Promise<StartDecision> {
    const { volume, former } = this.#parts;
    const { initialMember, setup } = volume;
    return decideStart({
      name: initialMember.name,
      peerUrl: urlOfHost(initialMember.host),
      others: setup.initialMembers
        .filter(({ host }) => host !== initialMember.host)
        .map(({ host }) => urlOfHost(host)),
      initialMember: former === null && !volume.isReplacement ? volume.newIdentity : null,
      former,
      tokenHash: setup.tokenHash,
      isToldNew: this.#isToldNew,
      admittedAs: this.#admittedAs,
      heardOf: 0,
      ask: async (url) => this.#ask(url),
    });
  }

  async #ask(url: string): Promise<Asked> {
    const description = await this.#call(url, async (host) => host.describe());
    return description === null ? { url, problem: 'no answer', isUnknown: false } : { url, description };
  }

  async #apply(url: string, admission: Admission): Promise<MemberId | null> {
    return this.#call(url, async ({ replica }) => {
      if (replica === null) return null;
      try {
        return await admit(replica, admission, { deadlineMs: replica.clock.monotonicMs() + timeoutMs });
      } catch (error) {
        if (!(error instanceof ReplicaError)) throw error;
        this.#parts.world.trace.story(admission.name, `is not admitted: ${error.code}`);
        return null;
      }
    });
  }

  /** Null if the answer is late, or the link is cut. A late request still takes effect. */
  async #call<Answer>(url: string, work: (host: AskedHost) => Promise<Answer>): Promise<Answer | null> {
    const { world, hosts, volume, life } = this.#parts;
    const { paths } = world.network;
    const [here, there] = [volume.initialMember.host, hostOfUrl(url)];
    const { promise, resolve } = Promise.withResolvers<Answer | null>();
    const isCut = (): boolean => paths.isBlocked(here, there) || paths.isBlocked(there, here);
    const answer = (value: Answer | null): void => {
      if (!isCut()) life.after(paths.delayUs(there, here), () => resolve(value));
    };
    life.after(timeoutMs * 1000, () => resolve(null));
    world.kernel.schedule(paths.delayUs(here, there), () => {
      const host = hosts[there];
      if (host !== undefined && !isCut()) void work(host).then(answer);
    });
    return promise;
  }
}
