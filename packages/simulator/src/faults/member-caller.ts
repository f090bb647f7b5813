import { EngineError, StoreError } from '@quorate/kv';
import type { RandomStream } from '@quorate/raft/testing';
import { type Call, ReplicaError, type Replica } from '@quorate/replica';
import type { Cluster } from '../cluster/cluster.ts';
import type { Kernel } from '../kernel/kernel.ts';
import type { Trace } from '../kernel/trace.ts';
import { rootAuthor } from '../workload/root-author.ts';

/** The pause after a failure. */
const pauseAfterFailureMs = 50;
const deadlineMs = 1500;

/** A request to a member, with the client's reactions. */
export type Question<Answer> = {
  readonly what: string;
  /** The call is in the name of `root`. */
  readonly perform: (replica: Replica, call: Call) => Promise<Answer>;
  readonly answered: (answer: Answer) => void;
  /** Called if the request failed. It may have taken effect. */
  readonly failed: () => void;
};

/** Calls the replicas of random members directly, for what an operator does and for commands that no API would propose. */
export class MemberCaller {
  readonly #name: string;
  readonly #kernel: Kernel;
  readonly #trace: Trace;
  readonly #cluster: Cluster;
  readonly #random: RandomStream;

  constructor(parts: {
    readonly name: string;
    readonly kernel: Kernel;
    readonly trace: Trace;
    readonly cluster: Cluster;
    readonly random: RandomStream;
  }) {
    this.#name = parts.name;
    this.#kernel = parts.kernel;
    this.#trace = parts.trace;
    this.#cluster = parts.cluster;
    this.#random = parts.random;
  }

  /** Sends a request to a random member. If the connection is lost, the request ends at its timeout. */
  ask<Answer>(question: Question<Answer>): void {
    const { what, perform, answered, failed } = question;
    const member = this.#random.pick(this.#cluster.members);
    const { life, replica, clock } = member;
    if (life === null || replica === null || clock === null) {
      this.after(pauseAfterFailureMs, () => this.ask(question));
      return;
    }
    this.#trace.detail(this.#name, () => `asks ${member.identity.name} ${what}`);
    const state = { isOpen: true };
    const close = (then: () => void): void => {
      if (!state.isOpen) return;
      state.isOpen = false;
      then();
    };
    this.after(deadlineMs * 1.5, () => close(failed));
    life.after(0, () => {
      perform(replica, {
        deadlineMs: clock.monotonicMs() + deadlineMs,
        author: rootAuthor,
      }).then(
        (answer) => life.alive && close(() => answered(answer)),
        (error: unknown) => {
          if (!(error instanceof ReplicaError || error instanceof StoreError || error instanceof EngineError))
            throw error;
          if (life.alive) close(() => this.after(pauseAfterFailureMs, failed));
        },
      );
    });
  }

  after(delayMs: number, callback: () => void): void {
    this.#kernel.schedule(delayMs * 1000, callback);
  }
}
