import type { Socket } from 'node:net';
import type { FairPool } from '@quorate/api';
import { admitConnection, type Front, type FrontContext } from '../front.ts';
import { CommandExecutor } from './command-executor.ts';
import { Connection } from './connection.ts';
import { ItemStore } from './item-store.ts';
import { ServerCommands } from './server-commands.ts';
import type { Service } from './service.ts';
import { Statistics } from './statistics.ts';

/** The size that a write needs besides the item's data: the key, its prefix, the conditions, and so on. */
const overheadBytes = 2_048;
/** The idle time after which TCP keepalive probes check that a client still exists, in milliseconds. */
const keepaliveDelayMs = 60_000;

/** Serves memcached's protocol, the classic and the meta commands. */
export class MemcachedServer implements Front {
  readonly #service: Service;
  readonly #shares: FairPool;
  readonly #connections = new Set<Connection>();
  #isStopping = false;

  constructor(context: FrontContext) {
    const { member, api, clock, logger, connections, configuration, times, slowRequests } = context;
    const { methods, memory } = api;
    const statistics = new Statistics();
    const items = new ItemStore({
      member,
      methods,
      memory,
      slowRequests,
      prefix: configuration.memcachedPrefix,
      ...times,
    });
    const valueMaxBytes = Math.max(0, context.requestMaxBytes - overheadBytes);
    this.#shares = connections;
    this.#service = {
      items,
      executor: new CommandExecutor(items, clock, statistics),
      serverCommands: new ServerCommands({
        items,
        statistics,
        member,
        clock,
        version: context.diagnosis.version,
        valueMaxBytes,
        connectionsMax: connections.size,
        connections: () => this.#connections.size,
      }),
      statistics,
      auth: member.store.auth,
      access: api.access,
      tokens: context.authentication.tokens,
      methods,
      memory,
      valueMaxBytes,
      clock,
      logger,
      clients: context.clients,
    };
  }

  accept(socket: Socket): void {
    const { statistics } = this.#service;
    if (this.#isStopping || !admitConnection(this.#shares, socket)) {
      statistics.add('rejected_connections');
      socket.destroy();
      return;
    }
    statistics.add('total_connections');
    socket.setKeepAlive(true, keepaliveDelayMs);
    const connection = new Connection(socket, this.#service);
    this.#connections.add(connection);
    socket.on('error', () => socket.destroy());
    socket.once('close', () => this.#connections.delete(connection));
    connection.start();
  }

  /** Closes idle connections now, and busy connections when their commands have run. */
  stop(): void {
    this.#isStopping = true;
    this.#service.items.stop();
    for (const connection of this.#connections) connection.stop();
  }
}
