import { sendQueue } from '@quorate/grpc/send-queue';
import { setAnswerTimer, systemClock } from '../clock.ts';
import type { UnaryAttempt, UnaryResult } from './connection.ts';
import type { Http2Connection } from './http2-connection.ts';

/** Less traffic than this does not explain a late renewal. */
const bulkMinBytes = 16 * 1024;
/** A renewal is overdue after this fraction of its timeout, or after `overdueMaxMs` if that is earlier. */
const overduePart = 1 / 3;
const overdueMaxMs = 1_000;

/**
 * Sends lease renewals to one endpoint, and works around head-of-line blocking. A renewal cannot overtake the bytes
 * already written to a connection, and on a slow link those bytes can take longer than the lease's TTL. So an overdue
 * renewal on a busy connection is copied to a second connection, which stays open while copies use it.
 */
export class RenewalBypass {
  readonly #connect: () => Http2Connection;
  /** For each connection, the bytes that are known to have arrived, because a renewal sent after them was answered. */
  readonly #arrivedBytes = new WeakMap<Http2Connection, number>();
  #second: Http2Connection | null = null;
  #copies = 0;

  constructor(connect: () => Http2Connection) {
    this.#connect = connect;
  }

  /**
   * Resolves to the result on `main`, unless a copy succeeds first. So closing `main` ends the renewals, which also
   * closes the second connection.
   */
  async ask(main: Http2Connection, attempt: UnaryAttempt, token: string | null): Promise<UnaryResult> {
    const { promise, resolve, reject } = Promise.withResolvers<UnaryResult>();
    const { trafficBytes } = main;
    // After a block, the renewals of all leases are due at once, and would use up the early runs.
    sendQueue.hurry();
    main.askAlone(attempt, token).then((result) => {
      if (result.ok) this.#arrivedBytes.set(main, trafficBytes);
      resolve(result);
    }, reject);
    let isCopied = false;
    const copy = (): void => {
      if (main.state !== 'ready' || main.trafficBytes - (this.#arrivedBytes.get(main) ?? 0) < bulkMinBytes)
        return;
      isCopied = true;
      this.#copies += 1;
      this.#askSecond(attempt, token).then((result) => {
        if (result?.ok === true) resolve(result);
      }, reject);
    };
    const overdueMs = Math.min(attempt.timeoutMs * overduePart, overdueMaxMs);
    const cancelTimer = setAnswerTimer(systemClock, overdueMs, copy);
    try {
      return await promise;
    } finally {
      cancelTimer();
      if (isCopied && (this.#copies -= 1) === 0) this.#disconnect();
    }
  }

  /** Resolves to null if the second connection cannot be opened. */
  async #askSecond(attempt: UnaryAttempt, token: string | null): Promise<UnaryResult | null> {
    const second = (this.#second ??= this.#connect());
    await second.settled;
    return second.state === 'ready' ? second.askAlone(attempt, token) : null;
  }

  #disconnect(): void {
    this.#second?.destroy();
    this.#second = null;
  }
}
