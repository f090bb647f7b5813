import type { Clock, Logger, Stage, StageTimes, Timer } from '@quorate/replica';
import { clientName } from '../clients/client-text.ts';

/** What the log says about a slow request. It contains no keys and no values. */
export type SlowRequest = {
  /** The path of the method. */
  readonly path: string;
  readonly status: string;
  /** Empty without a login or a certificate. */
  readonly user: string;
  readonly host: string;
  readonly tookMs: number;
  /** Whether `tookMs` includes a stall during which the request may or may not have been waiting. */
  readonly isUpperBound: boolean;
  /** The longest stage. */
  readonly stage: Stage;
  readonly times: Readonly<StageTimes>;
};

/** The period after a log line during which requests with the same longest stage are suppressed. */
type Pause = { readonly timer: Timer; slowest: SlowRequest | null; count: number };

/** The pause doubles while requests stay slow. */
const pauseMinMs = 10_000;
const pauseMaxMs = 60_000;

/**
 * A rate-limited log of slow requests. It writes the first slow request of a stage at once. After that it writes only
 * the slowest request of each pause, with the number of suppressed requests. Each stage has its own pauses, so that one
 * cause does not hide another. Call `stop` at the end.
 */
export class SlowLog {
  readonly #clock: Clock;
  readonly #logger: Pick<Logger, 'warn'>;
  readonly #pauses = new Map<Stage, Pause>();

  constructor(clock: Clock, logger: Pick<Logger, 'warn'>) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Adds `count` requests that ended with the same status and times. */
  add(request: SlowRequest, count: number): void {
    const pause = this.#pauses.get(request.stage);
    if (pause === undefined) {
      this.#write(request, count - 1);
      this.#pause(request.stage, pauseMinMs);
      return;
    }
    pause.count += count;
    if (request.tookMs > (pause.slowest?.tookMs ?? 0))
      pause.slowest = { ...request, times: { ...request.times } };
  }

  /** Writes the lines that the running pauses have held back. */
  stop(): void {
    for (const { timer, slowest, count } of this.#pauses.values()) {
      timer.cancel();
      if (slowest !== null) this.#write(slowest, count - 1);
    }
    this.#pauses.clear();
  }

  #pause(stage: Stage, pauseMs: number): void {
    const timer = this.#clock.setTimer(pauseMs, () => {
      this.#pauses.delete(stage);
      if (pause.slowest === null) return;
      this.#write(pause.slowest, pause.count - 1);
      this.#pause(stage, Math.min(2 * pauseMs, pauseMaxMs));
    });
    const pause: Pause = { timer, slowest: null, count: 0 };
    this.#pauses.set(stage, pause);
  }

  #write(request: SlowRequest, leftOut: number): void {
    const { path, status, user, host, tookMs, isUpperBound, stage, times } = request;
    const method = path.slice(path.lastIndexOf('.') + 1);
    const took = `${isUpperBound ? 'up to ' : ''}${Math.round(tookMs)} ms`;
    const end = status === 'ok' ? `took ${took}` : `failed with ${status} after ${took}`;
    const stages = Object.entries(times).map(([name, ms]) => `${name} ${Math.round(ms)}`);
    const others = leftOut === 0 ? '' : `; ${leftOut} more like it left out`;
    this.#logger.warn(
      {
        method,
        status,
        user,
        client: host,
        stage,
        tookMs: Math.round(tookMs),
        admissionMs: Math.round(times.admission),
        loginMs: Math.round(times.login),
        queueMs: Math.round(times.queue),
        flushMs: Math.round(times.flush),
        replicationMs: Math.round(times.replication),
        applyMs: Math.round(times.apply),
        eventLoopMs: Math.round(times['event-loop']),
        leftOut,
      },
      `slow request: ${method} ${end}, mostly in ${stage} (${stages.join(', ')} ms), from ${clientName(request)}${others}`,
    );
  }
}
