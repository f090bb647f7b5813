import type { MemberId } from '@quorate/raft';

/** Resolves to whether a member has answered a new question. Settles within an election timeout, and never rejects. */
export type AskMember = (id: MemberId) => Promise<boolean>;

/** The answers count until so many ticks after the last one. A change that is still not proposed then asks again. */
const validTicks = 2;

/** Asks members whether they run now. A recent message does not show that: its sender may have crashed since. */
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

  /** Whether it has asked all of these members, and its answers still count. */
  covers(members: readonly MemberId[]): boolean {
    return this.#ticksLeft > 0 && members.every((id) => this.#asked.includes(id));
  }

  tick(): void {
    if (this.#answered !== null) this.#ticksLeft -= 1;
  }
}
