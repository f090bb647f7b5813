import assert from 'node:assert/strict';
import { type MemberId, toMemberId } from '@quorate/raft';
import {
  type Admission,
  admit,
  type Asked,
  type Description,
  type Replica,
  ReplicaError,
  type StartLimits,
  type StartPeers,
} from '@quorate/replica';
import type { Life } from '../host/life.ts';
import type { Kernel } from '../kernel/kernel.ts';
import { hostOfUrl, urlOfHost } from '../network/host-url.ts';
import type { Network } from '../network/network.ts';

/** So short that the faults of a run can outlast each of them. */
export const startLimits: StartLimits = {
  answerTimeoutMs: 1000,
  retryMs: 200,
  listenMs: 600,
  gatherMs: 600,
  roundsMax: 15,
  backupTimeoutMs: 2000,
};

/** A host, as a process without data on another one reaches it. */
export interface AskedHost {
  /** Null if no process runs. */
  readonly life: Life | null;
  readonly replica: Replica | null;
  /** False if it admits nobody, because it only writes old data. */
  readonly serves?: boolean;
  describe(): Description | null;
}

type PeerParts = {
  readonly kernel: Kernel;
  readonly network: Network;
  readonly life: Life;
  readonly host: number;
  readonly hosts: { at(host: number): AskedHost | undefined };
};

/** Carries the questions of the production `runStart` over the simulated network. */
export class SimulatedStartPeers implements StartPeers {
  readonly port: StartPeers['port'] = { id: toMemberId(0xffffffffn), greeters: new Set(), heardOf: 0 };
  readonly #parts: PeerParts;

  constructor(parts: PeerParts) {
    this.#parts = parts;
  }

  async ask(url: string): Promise<Asked> {
    const description =
      url === urlOfHost(this.#parts.host) ? null : await this.#call(url, async (host) => host.describe());
    return description === null
      ? { url, problem: 'no answer', rejectsCertificate: false }
      : { url, description };
  }

  async requestAdmission(url: string | undefined, admission: Admission): Promise<MemberId> {
    assert(url !== undefined, 'simulated members know every certificate');
    const answer = await this.#call(url, async ({ replica, serves }) => {
      if (replica === null || serves === false) return null;
      const deadlineMs = replica.clock.monotonicMs() + startLimits.answerTimeoutMs;
      return admit(replica, admission, { deadlineMs }).catch((error: unknown) => {
        if (error instanceof ReplicaError) return error.code;
        throw error;
      });
    });
    if (typeof answer !== 'bigint') throw new Error(`${url}: ${answer ?? 'no answer'}`);
    return answer;
  }

  /** Null if the request or the answer is lost or late. A late request still takes effect. */
  async #call<Answer>(url: string, work: (host: AskedHost) => Promise<Answer>): Promise<Answer | null> {
    const { kernel, network, life, hosts, host: here } = this.#parts;
    const { paths } = network;
    const there = hostOfUrl(url);
    const { promise, resolve } = Promise.withResolvers<Answer | null>();
    const answer = (value: Answer | null): void => {
      if (!paths.isBlocked(there, here)) life.after(paths.delayUs(there, here), () => resolve(value));
    };
    life.after(startLimits.answerTimeoutMs * 1000, () => resolve(null));
    if (paths.isBlocked(here, there)) return promise;
    kernel.schedule(paths.delayUs(here, there), () => {
      const host = hosts.at(there);
      if (host === undefined || host.life === null) answer(null);
      else host.life.after(0, () => void work(host).then(answer));
    });
    return promise;
  }
}
