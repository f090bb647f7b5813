import type { Random } from '../clock.ts';
import type { Credentials } from './connection.ts';
import type { TlsConnector } from './tls-connector.ts';

/** The options of the client that connections over the network need. */
export type NetworkSettings = {
  readonly tls: TlsConnector;
  readonly login: Credentials;
  readonly keepaliveTimeMs: number;
  readonly keepaliveTimeoutMs: number;
  readonly responseMaxBytes: number;
  readonly random: Random;
};
