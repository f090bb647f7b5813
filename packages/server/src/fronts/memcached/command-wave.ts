import type { Command } from './command.ts';

/** The maximum number of concurrent commands on one connection. */
const commandsMax = 256;

/** The keys that a command reads and writes. Null if the command must run alone. */
function useOf(
  command: Command,
): { readonly reads: readonly string[]; readonly writes: string | null } | null {
  switch (command.kind) {
    case 'get':
      return command.exptime === null ? { reads: command.keys, writes: null } : null;
    case 'meta-get':
      return { reads: [command.key], writes: changesItem(command) ? command.key : null };
    case 'debug':
      return { reads: [command.key], writes: null };
    case 'store':
    case 'arithmetic':
    case 'delete':
    case 'touch':
      return { reads: noKeys, writes: command.key };
    case 'refused':
      return { reads: noKeys, writes: command.outdatedKey };
    case 'no-op':
    case 'version':
    case 'verbosity':
      return { reads: noKeys, writes: null };
    case 'flush':
    case 'stats':
    case 'quit':
      return null;
  }
}

const noKeys: readonly string[] = [];

function changesItem(command: Command): boolean {
  if (command.kind !== 'meta-get') return 'key' in command && command.kind !== 'debug';
  return command.exptime !== null || command.vivify !== null || command.recache !== null;
}

/**
 * Whether a command starts before the replies to earlier commands were sent. That makes pipelined writes faster. A
 * command that returns a value waits for the client to read earlier replies, so that few values are in memory.
 */
export function startsEarly(command: Command): boolean {
  return changesItem(command) && !(command.kind === 'meta-get' && command.wantsValue);
}

/**
 * Commands of one connection that may run concurrently, because no command uses an item that another command writes. So
 * the client sees the same results as if they ran in sequence.
 */
export class CommandWave {
  readonly commands: Command[] = [];
  readonly #read = new Set<string>();
  readonly #written = new Set<string>();
  #isClosed = false;

  /** The keys that are read. */
  get readKeys(): readonly string[] {
    return [...this.#read];
  }

  /** Adds a command to the wave. Returns false if the command must wait for the next wave. */
  add(command: Command): boolean {
    if (this.#isClosed || this.commands.length === commandsMax) return false;
    const use = useOf(command);
    if (use === null) {
      if (this.commands.length > 0) return false;
      this.#isClosed = true;
    } else {
      const { reads, writes } = use;
      const isFree = writes === null || !(this.#written.has(writes) || this.#read.has(writes));
      if (!isFree || reads.some((key) => this.#written.has(key))) return false;
      for (const key of reads) this.#read.add(key);
      if (writes !== null) this.#written.add(writes);
    }
    this.commands.push(command);
    return true;
  }
}
