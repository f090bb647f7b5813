import type { Command } from './command.ts';

/** The most commands that run at the same time for one connection. */
const commandsMax = 256;

/** The items that a command uses. Null: it must run alone. */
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
 * Whether a command starts before the replies to earlier commands were sent. That makes writes quicker. Values wait until
 * the client reads them, so that few are in memory.
 */
export function startsEarly(command: Command): boolean {
  return changesItem(command) && !(command.kind === 'meta-get' && command.wantsValue);
}

/**
 * Commands of one connection that may run at the same time, because none of them uses an item that another one writes. So
 * a client sees the same as if they ran one after the other.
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

  /** Returns false if the command must wait until the others have run. */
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
