import type { ConnectFailure } from '@quorate/protocol';
import type { Clock, Logger } from '@quorate/replica';
import { RecentEntries } from '../recent-entries.ts';
import type { Connection } from '../calls/fair-pool.ts';
import { clientText, hostOf } from './client-text.ts';
import { RecentSum } from './recent-sum.ts';

/** The values of the metric's label `reason`. */
export const connectFailureKinds = [
  'member-certificate',
  'client-certificate',
  'protocol',
  'interrupted',
  'login',
] as const;

export type ConnectFailureKind = (typeof connectFailureKinds)[number];

type Entry = { readonly host: string; readonly reason: string; readonly times: RecentSum; lastMs: number };

const windowMs = 10 * 60_000;
const entriesMax = 250;
/**
 * An interrupted handshake counts only when its host has interrupted this many more than it has completed. A correct
 * command interrupts one now and then, when another member has answered it first.
 */
const interruptedMin = 3;
const reasonMaxLength = 400;
const logPauseMs = 60_000;
/** The most addresses that are logged in one minute, because anybody can connect. */
const loggedMax = 30;

/** Counts and logs the handshakes and logins of clients that have failed. */
export class ConnectFailures {
  /** The failures since the start. */
  readonly totals = new Map<ConnectFailureKind, number>(connectFailureKinds.map((kind) => [kind, 0]));
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #logger: Pick<Logger, 'warn'>;
  #entries = new Map<string, Entry>();
  /** When each host was logged, the earliest first. */
  readonly #loggedMs = new Map<string, number>();

  /** Each host's interrupted handshakes less its completed ones, kept between 0 and `interruptedMin`. */
  readonly #interrupted = new RecentEntries<number>(10_000);

  constructor(clock: Pick<Clock, 'monotonicMs'>, logger: Pick<Logger, 'warn'>) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** `text` is a sentence about the client, such as "it has shown no certificate". It may quote untrusted input. */
  add({ remoteAddress }: Connection, kind: ConnectFailureKind, text: string): void {
    const nowMs = this.#clock.monotonicMs();
    const host = hostOf(remoteAddress ?? 'local');
    if (kind === 'interrupted' && this.#changeInterrupted(host, 1) < interruptedMin) return;
    const reason = clientText(text, reasonMaxLength);
    const key = `${host} ${reason}`;
    const entry = this.#entries.get(key) ?? { host, reason, times: new RecentSum(windowMs), lastMs: nowMs };
    // Drop the rarer half, so that a flood from many addresses hides neither a host that keeps failing nor a new one.
    if (!this.#entries.has(key) && this.#entries.size >= entriesMax) {
      const ranked = [...this.#entries].sort(
        ([, one], [, other]) => other.times.read(nowMs) - one.times.read(nowMs) || other.lastMs - one.lastMs,
      );
      this.#entries = new Map(ranked.slice(0, entriesMax / 2));
    }
    this.#entries.set(key, entry);
    entry.times.add(nowMs, 1);
    entry.lastMs = nowMs;
    this.totals.set(kind, (this.totals.get(kind) ?? 0) + 1);
    if (this.#mayLog(host, nowMs))
      this.#logger.warn({ client: host, reason: kind }, `a client at ${host} could not connect: ${reason}`);
  }

  /** A client's TLS handshake has succeeded. */
  noteHandshake({ remoteAddress }: Connection): void {
    this.#changeInterrupted(hostOf(remoteAddress ?? 'local'), -1);
  }

  /** The failures of the last ten minutes, the most frequent first. */
  list(): ConnectFailure[] {
    const nowMs = this.#clock.monotonicMs();
    return Array.from(this.#entries.values(), ({ host, reason, times, lastMs }) => ({
      host,
      reason,
      times: times.read(nowMs),
      lastAgoMs: Math.round(nowMs - lastMs),
    }))
      .filter(({ times }) => times > 0)
      .sort((one, other) => other.times - one.times);
  }

  #changeInterrupted(host: string, change: 1 | -1): number {
    const count = Math.min(Math.max((this.#interrupted.get(host) ?? 0) + change, 0), interruptedMin);
    this.#interrupted.set(host, count);
    return count;
  }

  #mayLog(host: string, nowMs: number): boolean {
    for (const [each, loggedMs] of this.#loggedMs)
      if (nowMs - loggedMs >= logPauseMs) this.#loggedMs.delete(each);
    if (this.#loggedMs.has(host) || this.#loggedMs.size >= loggedMax) return false;
    this.#loggedMs.set(host, nowMs);
    return true;
  }
}
