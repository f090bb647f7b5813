import type { diagnostics } from '@quorate/protocol';
import { probeLimits } from '@quorate/text/findings';
import type { Clock, Timer } from '@quorate/replica';

/** The findings that need I/O, and so come only from an examination. */
export type Examination = {
  readonly disk: Pick<diagnostics.Disk, 'problem' | 'flushUs'>;
  readonly peers: readonly Pick<diagnostics.Peer, 'clockOffsetUs' | 'roundTripUs'>[];
  readonly concerns: readonly diagnostics.Concern[];
};

/** These checks have a time series even while they pass. */
const usualChecks = ['alarms', 'backup', 'certificate', 'clock', 'data', 'disk', 'flush'];

/** An examination flushes a file and lists the bucket, so it runs rarely. After a failure it runs every minute. */
const examineEveryMinutes = 5;

/**
 * The checks of `quorate doctor` that fail at this member, for its metrics. Reading them does no I/O: while its metrics
 * are being scraped, the member examines itself in the background, until `stop`.
 */
export class FailingChecks {
  readonly #clock: Clock;
  readonly #concerns: () => readonly diagnostics.Concern[];
  /** The failures of the latest examination. */
  #examined: readonly string[] = [];
  #isRead = false;
  #minutes = 0;
  #timer: Timer | null = null;
  #running: Promise<unknown> | null = null;

  constructor(clock: Clock, concerns: () => readonly diagnostics.Concern[]) {
    this.#clock = clock;
    this.#concerns = concerns;
  }

  /** Called once. `examine` never rejects, ends within seconds, and passes its result to `note`. */
  start(examine: () => Promise<unknown>): void {
    const tick = (): void => {
      this.#timer = this.#clock.setTimer(60_000, tick);
      this.#minutes += 1;
      if (!this.#isRead || (this.#minutes < examineEveryMinutes && this.#examined.length === 0)) return;
      this.#isRead = false;
      this.#minutes = 0;
      this.#running = examine();
    };
    this.#timer = this.#clock.setTimer(60_000, tick);
  }

  /** Records the result of an examination, including one that `quorate doctor` has asked for. */
  note({ disk, peers, concerns }: Examination): void {
    const flushUs = disk.flushUs.toSorted((a, b) => a - b)[Math.floor(disk.flushUs.length / 2)] ?? 0;
    const offsetUs = Math.max(0, ...peers.map((peer) => Math.abs(peer.clockOffsetUs) - peer.roundTripUs / 2));
    this.#examined = [
      ...(disk.problem === '' ? [] : ['disk']),
      ...(flushUs >= probeLimits.flushMs.failure * 1000 ? ['flush'] : []),
      ...(offsetUs >= probeLimits.clockOffsetMs.failure * 1000 ? ['clock'] : []),
      ...failuresOf(concerns),
    ];
  }

  /** Whether each check fails, by its name. */
  read(): ReadonlyMap<string, boolean> {
    this.#isRead = true;
    const failing = [...this.#examined, ...failuresOf(this.#concerns())];
    return new Map([...usualChecks, ...failing].map((check) => [check, failing.includes(check)]));
  }

  async stop(): Promise<void> {
    this.#timer?.cancel();
    await this.#running;
  }
}

function failuresOf(concerns: readonly diagnostics.Concern[]): readonly string[] {
  return concerns.flatMap(({ check, isFailure }) => (isFailure ? check : []));
}
