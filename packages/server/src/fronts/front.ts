import type { Socket } from 'node:net';
import type { Api, ApiOptions, FairPool } from '@quorate/api';
import type { MemoryBudget } from '../configuration/memory-budget.ts';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';
import type { MetricsText } from '../observability/metrics/member-registry.ts';
import { isSecure } from '../network/tls/is-secure.ts';
import type { HttpResponse } from './http-messages.ts';

/**
 * Serves the API in one protocol. A front only translates: the API handles limits, permissions, metrics and the audit
 * log.
 */
export interface Front {
  /** Takes a connection, after its TLS handshake if it has one. */
  accept(socket: Socket): void;
  /** Answers an HTTP request that another front has received. Absent if the protocol is not HTTP. */
  answer?(response: HttpResponse): void;
  /** Stops accepting requests, and closes each connection when its requests are answered. Called once. */
  stop(): void;
}

export type OpenFront = (context: FrontContext) => Front;

/** What the server gives to the API and to its fronts. */
export type FrontOptions = ApiOptions & {
  readonly configuration: ServerConfiguration;
  readonly budget: MemoryBudget;
  /** The response to `/metrics`. */
  readonly metrics: () => Promise<MetricsText>;
  /** Set for the member of a shared directory. Describes the hosting process for the console. */
  readonly directoryHost?: { describe(): object } | undefined;
};

/** What all fronts of a member share. */
export type FrontContext = FrontOptions & {
  readonly api: Api;
  /** See `admitConnection`. */
  readonly connections: FairPool;
};

/**
 * Counts a connection until it closes. If the client's address has used up its share, closes the connection and returns
 * false. A TLS connection counts as four, because it takes more memory.
 */
export function admitConnection(connections: FairPool, socket: Socket): boolean {
  const amount = isSecure(socket) ? 4 : 1;
  const isAdmitted = connections.take(socket, amount);
  if (isAdmitted) socket.once('close', () => connections.giveBack(socket, amount));
  else socket.destroy();
  return isAdmitted;
}
