import { isHangupIgnored } from '../hangup.ts';

/** What a terminal sends to all its processes: at Ctrl-C, at Ctrl-Break on Windows, and when it is closed. */
const terminalSignals = ['SIGINT', 'SIGBREAK', 'SIGHUP'] as const;
const signals = [...terminalSignals, 'SIGTERM'] as const;

/** One Ctrl-C may send two signals: one from the terminal, and one from a parent process such as npm. */
const echoMs = 500;

/** Keeps SIGTERM and the signals of a terminal from ending this process, and resolves promises instead. */
export class StopSignals implements Disposable {
  readonly #first = Promise.withResolvers<void>();
  readonly #second = Promise.withResolvers<void>();
  /** Resolves at the first such signal. */
  readonly first: Promise<void> = this.#first.promise;
  /** Resolves at the second. */
  readonly second: Promise<void> = this.#second.promise;
  readonly #listener = (signal: NodeJS.Signals): void => {
    if (signal !== 'SIGHUP' || !isHangupIgnored()) this.#stop();
  };
  readonly #signals: readonly NodeJS.Signals[];
  #firstMs = Number.POSITIVE_INFINITY;

  /** `others` are further signals that count as a stop. */
  constructor(others: readonly NodeJS.Signals[] = []) {
    this.#signals = [...signals, ...others];
    for (const signal of this.#signals) process.on(signal, this.#listener);
  }

  #stop(): void {
    const nowMs = performance.now();
    if (nowMs - this.#firstMs > echoMs) this.#second.resolve();
    this.#firstMs = Math.min(this.#firstMs, nowMs);
    this.#first.resolve();
  }

  /** Ignores the signals of a terminal, because the supervisor gets them too and handles them. */
  leaveTerminalToSupervisor(): void {
    for (const signal of terminalSignals) {
      process.off(signal, this.#listener);
      process.on(signal, ignore);
    }
  }

  [Symbol.dispose](): void {
    for (const signal of this.#signals) {
      process.off(signal, this.#listener);
      process.off(signal, ignore);
    }
  }
}

function ignore(): void {
  // A listener, even an empty one, keeps the signal from ending the process.
}
