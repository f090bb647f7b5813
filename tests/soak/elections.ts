import type { LogLine } from '../system/harness/member-process.ts';

export type MemberLog = { readonly name: string; readonly lines: readonly LogLine[] };

/** A change of the leader that no fault explains, with the lines that the members logged around it. */
export type NeedlessElection = { readonly summary: string; readonly lines: readonly string[] };

type TimedLine = { readonly atMs: number; readonly member: string; readonly line: LogLine };

/** A member that has just started may still cause an election for this long after a fault. */
const aftermathMs = 5_000;
/** The lines before an election that tell its cause. */
const causeMs = 5_000;
const linesMax = 40;

/** Finds the elections and handovers in the logs of the members, and counts those that no fault explains. */
export class Elections {
  explained = 0;
  /** A summary of each that no fault explains. */
  readonly unexplained: string[] = [];
  readonly #nowMs: () => number;
  readonly #startedMs: number;
  #faults: readonly { readonly fromMs: number; readonly untilMs: number }[] = [];
  #handovers = 0;
  #term = 0;

  /** `nowMs` is the clock of the logs. What they have before now is the start of the cluster. */
  constructor(nowMs: () => number = Date.now) {
    this.#nowMs = nowMs;
    this.#startedMs = nowMs();
  }

  /** Makes a fault, which explains the elections while it lasts and shortly afterwards. */
  async explainBy<Result>(fault: () => Promise<Result>): Promise<Result> {
    const fromMs = this.#nowMs();
    try {
      return await fault();
    } finally {
      // The logs are read after each fault, so the aftermath of the one before is all that can still matter.
      this.#faults = [...this.#faults.slice(-1), { fromMs, untilMs: this.#nowMs() + aftermathMs }];
    }
  }

  /** Counts the terms that got a leader since the last call, and returns those that no fault explains. */
  read(logs: readonly MemberLog[]): readonly NeedlessElection[] {
    const all = logs
      .flatMap(({ name, lines }) => lines.map((line) => ({ atMs: timeOf(line), member: name, line })))
      .toSorted((one, other) => one.atMs - other.atMs);
    const found: NeedlessElection[] = [];
    let previousMs = 0;
    for (const { atMs, line } of all) {
      const term = Number(line['term']);
      if (!line.msg.includes(' leads in term ')) continue;
      const isNew = term > this.#term;
      if (isNew && this.#faults.some(({ fromMs, untilMs }) => atMs >= fromMs && atMs <= untilMs)) {
        this.explained += 1;
      } else if (isNew && atMs >= this.#startedMs) {
        const before = all.filter((each) => each.atMs >= atMs - causeMs && each.atMs <= atMs);
        const isHandover = before.some((each) => each.atMs > previousMs && isTransfer(each.line));
        if (isHandover) this.#handovers += 1;
        const summary = `${isHandover ? 'handover' : 'election'} at ${new Date(atMs).toISOString()}: ${line.msg}`;
        found.push({ summary, lines: before.slice(-linesMax).map((each) => format(each, atMs)) });
      }
      this.#term = Math.max(this.#term, term);
      previousMs = atMs;
    }
    this.unexplained.push(...found.map(({ summary }) => summary));
    return found;
  }

  describe(): string {
    const elections = this.unexplained.length - this.#handovers;
    return `New leaders: ${this.explained} after faults; without a fault ${elections} by election and ${this.#handovers} by handover.`;
  }
}

function timeOf({ ts }: LogLine): number {
  return new Date(typeof ts === 'number' ? ts : String(ts)).getTime();
}

function isTransfer({ msg }: LogLine): boolean {
  return msg.startsWith('transferring leadership');
}

function format({ atMs, member, line }: TimedLine, electedMs: number): string {
  return `${atMs - electedMs} ms ${member}: ${line.msg}`;
}
