import type { Api, ApiMethod, ConnectedClients, FairPool, Member, Tokens } from '@quorate/api';
import type { Clock, Logger } from '@quorate/replica';
import type { CommandExecutor } from './command-executor.ts';
import type { ItemStore } from './item-store.ts';
import type { ServerCommands } from './server-commands.ts';
import type { Statistics } from './statistics.ts';

/** What all connections share. */
export type Service = {
  readonly items: ItemStore;
  readonly executor: CommandExecutor;
  readonly serverCommands: ServerCommands;
  readonly statistics: Statistics;
  readonly auth: Pick<Member['store']['auth'], 'revision' | 'rightsOf'>;
  readonly access: Api['access'];
  readonly tokens: Tokens;
  readonly methods: ReadonlyMap<string, ApiMethod>;
  /** The memory for commands that are being received, and for replies that were not read. */
  readonly memory: FairPool;
  /** The maximum size of an item's data, in bytes. */
  readonly valueMaxBytes: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly clients: ConnectedClients | undefined;
};
