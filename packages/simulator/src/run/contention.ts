import type { Violation } from '../cluster/run-observer.ts';
import { type Program, Programs, type RunParts } from '../workload/programs.ts';
import type { TransactionCall } from '../workload/transaction-record.ts';
import { Transactor } from '../workload/transactor.ts';

/** The time limit of a client that nobody has configured. */
const client = { timeoutMs: 5_000 };
/** The last is longer than one request waits for a turn. */
const slowChoicesMs = [100, 100, 100, 100, 400, 400, 400, 2_200];
const hangingThinkMs = 40;
/** The turn of the hung function, and the pauses after conflicts. */
const slackMs = 1_000;
/** A call beside the others may take so many times the requests of the longest call without them. */
const requestsRatio = 10;

/**
 * Quick, slow and hung transactions on one key, without faults and with the newest cluster version. The slow ones must commit. A
 * quick one may wait for one slow turn, which has at most two runs.
 */
export class Contention {
  violation: Violation | null = null;
  isDone = false;
  readonly #parts: RunParts;
  readonly #calls: TransactionCall[];
  readonly #programs: Programs;
  #slowMs = 0;
  #quickCommits = 0;
  #aloneMs = 0;
  /** The slow and hanging calls that have not ended. Null before they begin. */
  #disturbers: number | null = null;

  constructor(parts: RunParts, calls: TransactionCall[]) {
    this.#parts = parts;
    this.#calls = calls;
    this.#programs = new Programs(parts);
  }

  start(): void {
    for (const name of ['quick0', 'quick1']) this.#start(name, async (program) => this.#runQuick(program));
  }

  #start(name: string, run: (program: Program) => Promise<void>): void {
    const hosts = this.#parts.cluster.usable.map(({ identity }) => identity.host);
    this.#programs.start(name, { client, hosts }, run);
  }

  async #runQuick(program: Program): Promise<void> {
    const { name, kernel, process, random } = program;
    const transactor = new Transactor(program, this.#calls);
    this.#slowMs ||= random.pick(slowChoicesMs);
    for (let call = 1; ; call += 1) {
      const [startUs, isLast] = [kernel.nowUs, name === 'quick0' && this.#disturbers === 0];
      if ((await transactor.contend(0)) === null) this.#quickCommits += 1;
      const tookMs = (kernel.nowUs - startUs) / 1000;
      // The first call of a process also connects, and opens its client session.
      if (this.#disturbers === null || call === 1) this.#aloneMs = Math.max(this.#aloneMs, tookMs);
      else this.#checkWait(tookMs);
      if (isLast) break;
      if (name === 'quick0' && call === 2) this.#disturb(program, transactor);
      await process.sleep(this.#disturbers === null ? 0 : this.#slowMs / 5);
    }
    this.isDone = true;
    this.#programs.stop();
  }

  /** The function that hangs shares its client with quick ones. */
  #disturb({ random }: Program, quick: Transactor): void {
    const slowNames = ['slow0', 'slow1'].slice(0, random.pick([1, 1, 2]));
    const hangs = random.chance(0.5);
    let left = slowNames.length + Number(hangs);
    this.#disturbers = left;
    const ended = (): void => void (this.#disturbers = left -= 1);
    if (hangs) void quick.hang(hangingThinkMs).then(ended);
    for (const name of slowNames) {
      this.#start(name, async (program) => {
        const error = await new Transactor(program, this.#calls).contend(this.#slowMs);
        if (error !== null)
          this.#report(`a slow transaction failed beside ${this.#quickCommits} quick ones: ${error.message}`);
        // A program that returns is started again.
        await new Promise(ended);
      });
    }
  }

  #checkWait(tookMs: number): void {
    const maxMs = Math.round(2 * this.#slowMs + slackMs + requestsRatio * this.#aloneMs);
    if (tookMs > maxMs)
      this.#report(
        `a quick transaction took ${Math.round(tookMs)} ms beside functions of ${this.#slowMs} ms, and may take ${maxMs}`,
      );
  }

  #report(explanation: string): void {
    this.violation ??= { property: 'starvation', explanation };
  }
}
