import type { MemberId } from '@quorate/raft';

/** Pings a member, and resolves to whether it answered. Settles within an election timeout, and never rejects. */
export type AskMember = (id: MemberId) => Promise<boolean>;

/**
 * A roll call expires this many ticks after it has ended. A membership change that has not been proposed by then
 * needs a new roll call.
 */
const validTicks = 2;

/**
 * Pings members to find out which are alive right now. A recent message from a member does not prove that it is
 * alive, because it may have crashed since.
 */
export class RollCall {
  readonly #asked: readonly MemberId[];
  #answered: readonly MemberId[] | null = null;
  #ticksLeft = validTicks;

  private constructor(asked: readonly MemberId[]) {
    this.#asked = asked;
  }

  /** Calls `ended` when every member has answered or failed to. */
  static start(members: readonly MemberId[], ask: AskMember, ended: () => void): RollCall {
    const rollCall = new RollCall(members);
    void Promise.all(members.map(ask)).then((answers) => {
      rollCall.#answered = members.filter((_, at) => answers[at]);
      ended();
    });
    return rollCall;
  }

  /** The members that have answered. Null until the roll call has ended. */
  get answered(): readonly MemberId[] | null {
    return this.#answered;
  }

  /** Whether this roll call includes all of these members, and has not expired. */
  covers(members: readonly MemberId[]): boolean {
    return this.#ticksLeft > 0 && members.every((id) => this.#asked.includes(id));
  }

  tick(): void {
    if (this.#answered !== null) this.#ticksLeft -= 1;
  }
}
