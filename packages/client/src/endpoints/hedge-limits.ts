/**
 * Ages are counted in ticks of one timer. A pause of this process counts as one tick, so no member is blamed for it.
 */
export const tickMs = 20;

/** An attempt is overdue after three times the average latency, but at least 100 ms. The threshold starts at 400 ms. */
const overdueFactor = 3;
const overdueMinTicks = 5;
const overdueFirstTicks = 20;
/** The weight of the newest tick in the average latency. */
const learningRate = 1 / 4;

/**
 * The budget holds five hedged copies. It gains one per ten answers, and one every five seconds for a client that calls
 * rarely.
 */
const budgetMax = 5;
const budgetPerAnswer = 1 / 10;
const budgetPerMs = 1 / 5_000;

/** Learns from recent answers when an attempt is overdue, and how many hedged copies the client may send. */
export class HedgeLimits {
  hasAnswers = false;
  #usualTicks = overdueFirstTicks / overdueFactor;
  /** The age of the slowest answer in this tick, or -1 if there was none. */
  #slowestTicks = -1;
  #budget = budgetMax;
  #budgetAtMs: number | null = null;

  get overdueTicks(): number {
    return Math.max(overdueMinTicks, Math.round(overdueFactor * this.#usualTicks));
  }

  answered(ageTicks: number): void {
    this.hasAnswers = true;
    if (ageTicks > this.#slowestTicks) this.#slowestTicks = ageTicks;
    this.#budget += budgetPerAnswer;
  }

  endTick(): void {
    if (this.#slowestTicks < 0) return;
    // Cap the sample, so that one outage does not make the client slow to notice the next.
    const ticks = Math.min(this.#slowestTicks, this.overdueTicks);
    this.#usualTicks += learningRate * (ticks - this.#usualTicks);
    this.#slowestTicks = -1;
  }

  refund(): void {
    this.#budget += 1;
  }

  /** Takes one copy from the budget. Returns false if it has none. */
  spend(nowMs: number): boolean {
    const gained = (nowMs - (this.#budgetAtMs ?? nowMs)) * budgetPerMs;
    this.#budget = Math.min(budgetMax, this.#budget + gained);
    this.#budgetAtMs = nowMs;
    if (this.#budget < 1) return false;
    this.#budget -= 1;
    return true;
  }
}
