import { ApiError, type IncomingCall, type Member, toApiError } from '@quorate/api';
import type { Clock } from '@quorate/replica';
import type { Command } from './command.ts';
import { type Answer, failure } from './command-executor.ts';
import type { ItemStore } from './item-store.ts';
import type { Statistics } from './statistics.ts';

export type ServerCommandsOptions = {
  readonly items: ItemStore;
  readonly statistics: Statistics;
  readonly member: Pick<Member, 'spaceQuotaBytes' | 'store'>;
  readonly clock: Clock;
  /** The version of this release. */
  readonly version: string;
  readonly valueMaxBytes: number;
  readonly connectionsMax: number;
  readonly connections: () => number;
};

type ServerCommand = Extract<
  Command,
  { readonly kind: 'flush' | 'stats' | 'version' | 'verbosity' | 'no-op' }
>;

/** The reported memcached version. Clients use it to decide which commands they may send. */
const memcachedVersion = '1.6.18';

/** Commands that concern the server, not an item. */
export class ServerCommands {
  readonly #options: ServerCommandsOptions;
  readonly #startMs: number;

  constructor(options: ServerCommandsOptions) {
    this.#options = options;
    this.#startMs = options.clock.monotonicMs();
  }

  /** Rejects only on an internal error. */
  async execute(command: ServerCommand, call: IncomingCall): Promise<Answer> {
    switch (command.kind) {
      case 'no-op':
        return ['MN\r\n'];
      case 'version':
        return [`VERSION ${this.#version}\r\n`];
      case 'verbosity':
        return command.reply.isSilent ? [] : ['OK\r\n'];
      case 'flush': {
        const answer = await this.#flush(command.delay, call);
        return command.reply.isSilent ? [] : answer;
      }
      case 'stats':
        return this.#stats(command.topic, call);
    }
  }

  get #version(): string {
    return `${memcachedVersion}-quorate-${this.#options.version}`;
  }

  async #flush(delay: number, call: IncomingCall): Promise<Answer> {
    if (delay > 0) return ['SERVER_ERROR flush_all takes no delay here; send it when it should happen\r\n'];
    this.#options.statistics.add('cmd_flush');
    try {
      await this.#options.items.deleteAll(call);
      return ['OK\r\n'];
    } catch (error) {
      return failure(error);
    }
  }

  async #stats(topic: string, call: IncomingCall): Promise<Answer> {
    const { statistics } = this.#options;
    switch (topic) {
      case '':
        return report([...this.#general(), ...statistics.all(), ...(await this.#itemCount(call))]);
      case 'settings':
        return report(this.#settings());
      case 'reset':
        statistics.reset();
        return ['RESET\r\n'];
      // These reports are empty, because Quorate does not keep items in slabs.
      case 'items':
      case 'slabs':
      case 'sizes':
      case 'conns':
        return report([]);
      default:
        return ['ERROR\r\n'];
    }
  }

  #general(): readonly Line[] {
    const { clock, member, connections, connectionsMax } = this.#options;
    const { user, system } = process.cpuUsage();
    return [
      ['pid', process.pid],
      ['uptime', Math.floor((clock.monotonicMs() - this.#startMs) / 1000)],
      ['time', Math.floor(clock.wallMs() / 1000)],
      ['version', this.#version],
      ['pointer_size', 64],
      ['rusage_user', (user / 1e6).toFixed(6)],
      ['rusage_system', (system / 1e6).toFixed(6)],
      ['max_connections', connectionsMax],
      ['curr_connections', connections()],
      ['threads', 1],
      ['accepting_conns', 1],
      ['limit_maxbytes', member.spaceQuotaBytes],
      ['bytes', member.store.sizeInUseBytes],
      ['evictions', 0],
      ['reclaimed', 0],
      ['conn_yields', 0],
      ['listen_disabled_num', 0],
    ];
  }

  #settings(): readonly Line[] {
    const { member, connectionsMax, valueMaxBytes } = this.#options;
    return [
      ['maxbytes', member.spaceQuotaBytes],
      ['maxconns', connectionsMax],
      ['evictions', 'off'],
      ['cas_enabled', 'yes'],
      ['flush_enabled', 'yes'],
      ['item_size_max', valueMaxBytes],
    ];
  }

  /** Only a user who may read all items learns their number. */
  async #itemCount(call: IncomingCall): Promise<readonly Line[]> {
    try {
      return [['curr_items', await this.#options.items.count(call)]];
    } catch (error) {
      if (toApiError(error) instanceof ApiError) return [];
      throw error;
    }
  }
}

type Line = readonly [name: string, value: string | number];

function report(lines: readonly Line[]): Answer {
  return [...lines.map(([name, value]) => `STAT ${name} ${value}\r\n`), 'END\r\n'];
}
