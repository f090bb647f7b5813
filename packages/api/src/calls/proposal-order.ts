import { type CommandBody, type CommandResponse, StoreError } from '@quorate/kv';
import type { Call } from '@quorate/replica';
import type { Member } from '../member.ts';
import { type Batch, CallContext } from './call-context.ts';
import type { Connection } from './fair-pool.ts';

type Proposer = Pick<Member, 'propose' | 'linearize' | 'clock'>;

/** The position of one request among those of its connection. */
export type WriteTurn = Batch & {
  /** For a request that proposes nothing through this turn. Resolves when all earlier requests have ended. */
  awaitEarlier(): Promise<void>;
  /** Must be called when the request has its answer. */
  end(): void;
};

/** The answers to the writes that were proposed together, in their order. */
type Wave = Promise<CommandResponse>[];

/** `step` is what the request waits to do. It returns whether the next write may follow at once. */
type Slot = { step: ((wave: Wave) => boolean) | null; mustBeFirst: boolean };

/**
 * Proposes the pipelined writes of each connection in the order of their requests, however long their logins take.
 *
 * The writes are proposed in waves. All writes of a wave enter the replica's queue together, so they share a group
 * commit. The next wave waits for their responses. The writes of a connection form one group for the replica, which
 * keeps their order when it has to propose some of them again. The front limits the number of requests.
 */
export class ProposalOrder {
  readonly #member: Proposer;
  readonly #queues = new WeakMap<Connection, Slot[]>();

  constructor(member: Proposer) {
    this.#member = member;
  }

  /** Call this in the order of the requests. */
  enter(connection: Connection): WriteTurn {
    const queue = this.#queues.get(connection) ?? [];
    const slot: Slot = { step: null, mustBeFirst: false };
    this.#queues.set(connection, queue);
    queue.push(slot);
    const wait = (step: (wave: Wave) => boolean, mustBeFirst: boolean): void => {
      Object.assign(slot, { step, mustBeFirst });
      if (queue[0] === slot) this.#schedule(queue);
    };
    let last: { readonly wave: Wave; readonly at: number } | null = null;
    const propose: Batch['propose'] = (body, call) =>
      new Promise((resolve) =>
        wait(
          (wave) =>
            this.#propose(body, call, queue, (answer) => {
              last = { wave, at: wave.push(answer) - 1 };
              resolve(answer);
            }),
          false,
        ),
      );
    return {
      propose: (body, call) =>
        last === null
          ? propose(body, call)
          : checkRetry(last.wave.slice(last.at)).then(() => propose(body, call)),
      linearize: (call, keys) => this.#member.linearize(call, keys),
      awaitEarlier: () =>
        new Promise((resolve) =>
          wait(() => {
            resolve();
            return false;
          }, true),
        ),
      end: () => {
        const index = queue.indexOf(slot);
        queue.splice(index, 1);
        if (index === 0) this.#schedule(queue);
      },
    };
  }

  #schedule(queue: readonly Slot[]): void {
    if (!queue[0]?.step) return;
    if (queue.every(({ step }) => step !== null)) sendWave(queue);
    // Defer the wave: the other requests that came in the same packet are about to propose.
    else this.#member.clock.defer(() => sendWave(queue));
  }

  /** Returns false if the write waits outside the replica's queue, such as for space or for the wall-clock time. */
  #propose(
    body: CommandBody,
    call: Call,
    group: object,
    resolve: (answer: Promise<CommandResponse>) => void,
  ): boolean {
    let isQueued = false;
    const onQueued = (): void => {
      isQueued = true;
    };
    if (call instanceof CallContext) call.resume(this.#member.clock.monotonicMs());
    resolve(this.#member.propose(body, Object.assign(call, { group, onQueued })));
    return isQueued;
  }
}

/**
 * A write that was refused for an outdated login is retried. But the refusal stands if a later write of its wave has
 * taken effect, because the retry would reorder them.
 */
async function checkRetry([own, ...later]: Wave): Promise<void> {
  const [first] = await Promise.allSettled([own]);
  const error: unknown = first.status === 'rejected' ? first.reason : null;
  if (!(error instanceof StoreError && error.code === 'auth-revision-old')) return;
  if ((await Promise.allSettled(later)).some(({ status }) => status === 'fulfilled')) throw error;
}

function sendWave(queue: readonly Slot[]): void {
  const wave: Wave = [];
  for (const slot of queue) {
    const { step } = slot;
    if (step === null || (slot.mustBeFirst && slot !== queue[0])) return;
    slot.step = null;
    if (!step(wave)) return;
  }
}
