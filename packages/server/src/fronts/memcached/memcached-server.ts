import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { type ApiMethod, FairPool, type Member, type Tokens } from '@quorate/api/internal';
import type { Clock, Logger } from '@quorate/replica';
import { CommandExecutor } from './command-executor.ts';
import { Connection } from './connection.ts';
import { ItemStore } from './item-store.ts';
import { ServerCommands } from './server-commands.ts';
import type { Service } from './service.ts';
import { Statistics } from './statistics.ts';

export type MemcachedServerOptions = {
  readonly member: Member;
  readonly methods: ReadonlyMap<string, ApiMethod>;
  readonly tokens: Tokens;
  /** Items have keys that begin with it. */
  readonly prefix: string;
  /** The largest write in bytes. */
  readonly requestMaxBytes: number;
  /** The most connections at a time, shared by all addresses. One with TLS counts as four. */
  readonly connectionsMax: number;
  /** The longest time of a request to the member, in milliseconds. */
  readonly timeoutMaxMs: number;
  /** The version of this release. */
  readonly version: string;
  readonly clock: Clock;
  readonly logger: Logger;
};

/** The most memory for commands that are being received, and for replies that were not read. */
const memoryMaxBytes = 256 * 1024 * 1024;
/** What a write has beside the data of an item: the key, its prefix, the conditions, and so on. */
const overheadBytes = 2_048;
/** The system finds out after this time whether a silent client still exists, in milliseconds. */
const keepaliveDelayMs = 60_000;

/** Serves memcached's protocol, the classic and the meta commands. */
export class MemcachedServer {
  readonly #service: Service;
  readonly #shares: FairPool;
  readonly #connections = new Set<Connection>();
  #isStopping = false;

  constructor(options: MemcachedServerOptions) {
    const { member, methods, tokens, clock, logger, connectionsMax, timeoutMaxMs, prefix } = options;
    const statistics = new Statistics();
    const items = new ItemStore({ member, methods, prefix, timeoutMaxMs });
    const valueMaxBytes = Math.max(0, options.requestMaxBytes - overheadBytes);
    this.#shares = new FairPool({ size: connectionsMax, connectionParts: 1 });
    this.#service = {
      items,
      executor: new CommandExecutor(items, clock, statistics),
      serverCommands: new ServerCommands({
        items,
        statistics,
        member,
        clock,
        version: options.version,
        valueMaxBytes,
        connectionsMax,
        connections: () => this.#connections.size,
      }),
      statistics,
      auth: member.store.auth,
      tokens,
      methods,
      memory: new FairPool({ size: memoryMaxBytes, connectionParts: 16 }),
      valueMaxBytes,
      clock,
      logger,
    };
  }

  accept(socket: Socket): void {
    const { statistics } = this.#service;
    const amount = socket instanceof TLSSocket ? 4 : 1;
    if (this.#isStopping || !this.#shares.take(socket, amount)) {
      statistics.add('rejected_connections');
      socket.destroy();
      return;
    }
    statistics.add('total_connections');
    socket.setKeepAlive(true, keepaliveDelayMs);
    const connection = new Connection(socket, this.#service);
    this.#connections.add(connection);
    socket.on('error', () => socket.destroy());
    socket.once('close', () => {
      this.#shares.giveBack(socket, amount);
      this.#connections.delete(connection);
    });
    connection.start();
  }

  /** Closes idle connections now, and the others when their commands have run. */
  stop(): void {
    this.#isStopping = true;
    this.#service.items.stop();
    for (const connection of this.#connections) connection.stop();
  }
}
