import type { ClientCertificate, ClientGroup } from '@quorate/protocol';
import { RecentSum } from './recent-sum.ts';

/** A verified certificate of a client. Its texts are cut and escaped. */
export type Certificate = Omit<ClientCertificate, 'isFromOldSecret'>;

export const trafficWindowMs = 60_000;
/** The rates of a new client cover its lifetime, but at least this time, so that one request is no flood. */
const rateSpanMinMs = 5_000;

/** What one user has done at this member in the last minute, from one host and with certificates of one name and issuer. */
export class ClientTraffic {
  readonly user: string;
  readonly host: string;
  readonly certificate: Certificate | undefined;
  readonly requests = new RecentSum(trafficWindowMs);
  readonly writtenBytes = new RecentSum(trafficWindowMs);
  readonly refused = new RecentSum(trafficWindowMs);
  readonly closedConnections = new RecentSum(trafficWindowMs);
  /** The open watch streams. The size of each is its number of watchers. */
  readonly watchStreams = new Set<{ readonly size: number }>();
  connections = 0;
  readonly #startedMs: number;

  constructor(user: string, host: string, certificate: Certificate | undefined, nowMs: number) {
    this.user = user;
    this.host = host;
    this.certificate = certificate;
    this.#startedMs = nowMs;
  }

  /** Whether an open connection or stream refers to this object. */
  get isInUse(): boolean {
    return this.connections > 0 || this.watchStreams.size > 0;
  }

  read(nowMs: number, certificate: ClientCertificate | undefined): ClientGroup {
    const seconds = Math.min(Math.max(nowMs - this.#startedMs, rateSpanMinMs), trafficWindowMs) / 1000;
    let watches = 0;
    for (const { size } of this.watchStreams) watches += size;
    return {
      user: this.user,
      host: this.host,
      connections: this.connections,
      closedConnections: this.closedConnections.read(nowMs),
      requestsPerSecond: this.requests.read(nowMs) / seconds,
      writtenBytesPerSecond: this.writtenBytes.read(nowMs) / seconds,
      watches,
      refused: this.refused.read(nowMs),
      certificates: certificate === undefined ? [] : [certificate],
    };
  }
}
