import { type IncomingCall, toApiError, withUnknownOutcome } from '@quorate/api';
import type { Clock } from '@quorate/replica';
import type {
  ArithmeticCommand,
  Command,
  DeleteCommand,
  GetCommand,
  MetaGetCommand,
  MetaReply,
  Reply,
  StorageCommand,
} from './command.ts';
import { expiryOf, type StoredExpiry } from './expiry.ts';
import { type Item, plainContent } from './item.ts';
import {
  arithmeticChange,
  deleteChange,
  type DeleteResult,
  type ItemChange,
  metaGetChange,
  type MetaGetResult,
  storageChange,
  type StorageResult,
  touchChange,
} from './item-change.ts';
import type { Changed, ItemStore } from './item-store.ts';
import { errorLine, isRefusedForRoom, type ItemFacts, metaLine } from './reply.ts';
import type { Statistics } from './statistics.ts';

/** A reply in pieces. A string has one character for each byte (Latin-1). */
export type Answer = readonly (string | Uint8Array)[];

/** The commands that concern one item. */
export type ItemCommand = Extract<
  Command,
  { readonly kind: 'meta-get' | 'store' | 'arithmetic' | 'delete' | 'touch' | 'debug' | 'refused' }
>;

/** What a meta get has found. */
type Seen = {
  readonly found: (Item & { readonly size: number }) | null;
  readonly isWinner: boolean;
  readonly wasClaimed: boolean;
};

/** How long a command reads items before it yields to other work, in milliseconds. */
const turnMs = 1;

const none: Answer = [];
const lineEnd = '\r\n';

const textOfStorage: Readonly<Record<StorageResult, string>> = {
  stored: 'STORED',
  'not-stored': 'NOT_STORED',
  exists: 'EXISTS',
  'not-found': 'NOT_FOUND',
};
const codeOf: Readonly<Record<StorageResult | DeleteResult, string>> = {
  stored: 'HD',
  deleted: 'HD',
  'not-stored': 'NS',
  exists: 'EX',
  'not-found': 'NF',
};

/** Executes commands on items, and writes the replies. */
export class CommandExecutor {
  readonly #items: ItemStore;
  readonly #clock: Clock;
  readonly #statistics: Statistics;

  constructor(items: ItemStore, clock: Clock, statistics: Statistics) {
    this.#items = items;
    this.#clock = clock;
    this.#statistics = statistics;
  }

  /** Rejects only on an internal error. A command that reads waits for `caughtUp`: see `ItemStore.catchUp`. */
  async execute(command: ItemCommand, call: IncomingCall, caughtUp: Promise<void>): Promise<Answer> {
    try {
      if (command.kind === 'meta-get' || command.kind === 'debug') await caughtUp;
      return await this.#execute(command, call);
    } catch (error) {
      const answer = failure(error);
      return isSilent(command) ? none : answer;
    }
  }

  /** Reads items one by one, so that only one item is in memory at a time. A missing item yields an empty answer. */
  async *get(
    { keys, wantsCas, exptime }: GetCommand,
    call: IncomingCall,
    caughtUp: Promise<void>,
  ): AsyncGenerator<Answer> {
    try {
      await caughtUp;
      let startedMs = this.#clock.monotonicMs();
      for (const key of keys) {
        if (this.#clock.monotonicMs() - startedMs >= turnMs) {
          await this.#items.turn(call);
          startedMs = this.#clock.monotonicMs();
        }
        const item =
          exptime === null ? await this.#items.read(key, call) : await this.#touch(key, exptime, call);
        this.#statistics.add(exptime === null ? 'cmd_get' : 'cmd_touch');
        this.#statistics.addSearch(exptime === null ? 'get' : 'touch', item !== null);
        if (item === null) {
          yield none;
          continue;
        }
        const cas = wantsCas ? ` ${item.revision}` : '';
        yield [`VALUE ${key} ${item.flags} ${item.data.length}${cas}${lineEnd}`, item.data, lineEnd];
      }
      yield [`END${lineEnd}`];
    } catch (error) {
      yield failure(error);
    }
  }

  async #execute(command: ItemCommand, call: IncomingCall): Promise<Answer> {
    switch (command.kind) {
      case 'store':
        return this.#store(command, call);
      case 'arithmetic':
        return this.#calculate(command, call);
      case 'delete':
        return this.#delete(command, call);
      case 'meta-get':
        return this.#metaGet(command, call);
      case 'touch': {
        const isFound = (await this.#touch(command.key, command.exptime, call)) !== null;
        this.#statistics.add('cmd_touch');
        this.#statistics.addSearch('touch', isFound);
        return textAnswer(command.reply, isFound ? 'TOUCHED' : 'NOT_FOUND');
      }
      case 'debug':
        return this.#describe(command, call);
      case 'refused':
        if (command.outdatedKey !== null) {
          this.#statistics.add('store_too_large');
          await this.#items.delete(command.outdatedKey, call);
        }
        return command.isSilent ? none : [`${command.line}${lineEnd}`];
    }
  }

  async #store(command: StorageCommand, call: IncomingCall): Promise<Answer> {
    this.#statistics.add('cmd_set');
    const { key, mode, data, flags, cas, reply } = command;
    const nowMs = this.#clock.wallMs();
    const expiry = expiryOf(command.exptime, nowMs);
    const isUnconditional = mode === 'set' && cas === null && expiry.kind !== 'at-once';
    const { result, item } = isUnconditional
      ? await this.#put(command, expiry, call)
      : await this.#items.change(key, storageChange(command, nowMs), call);
    if (result === 'stored') this.#statistics.add('total_items');
    if (cas !== null) this.#countCas(result);
    if (reply.style === 'text') return textAnswer(reply, textOfStorage[result]);
    if (result === 'stored' && reply.isQuiet) return none;
    const facts = { cas: item?.revision ?? 0, size: item?.data.length ?? data.length, flags };
    return [`${metaLine(codeOf[result], reply, result === 'stored' ? facts : { cas: 0 })}${lineEnd}`];
  }

  async #put(
    { key, data, flags }: StorageCommand,
    expiry: StoredExpiry,
    call: IncomingCall,
  ): Promise<Changed<'stored'>> {
    const content = plainContent(data, flags);
    try {
      const revision = await this.#items.put(key, content, expiry, call);
      return { result: 'stored', item: { ...content, revision, lease: 0n } };
    } catch (error) {
      // As in memcached, the old data must not be served, because programs rarely check their writes to a cache.
      // If the deletion fails too, its error is the reply, so that "out of memory" means that the item is gone.
      if (isRefusedForRoom(error)) await this.#items.delete(key, call);
      throw error;
    }
  }

  #countCas(result: StorageResult): void {
    if (result === 'exists') this.#statistics.add('cas_badval');
    else this.#statistics.addSearch('cas', result === 'stored');
  }

  async #calculate(command: ArithmeticCommand, call: IncomingCall): Promise<Answer> {
    const { key, isDecrement, cas, vivify, exptime, reply } = command;
    const change = arithmeticChange(command, this.#clock.wallMs());
    const isSimple = reply.style === 'text' && cas === null && vivify === null && exptime === null;
    const { result, item } = isSimple
      ? {
          result: await this.#items.calculate(
            key,
            change,
            isDecrement ? -command.delta : command.delta,
            call,
          ),
          item: null,
        }
      : await this.#items.change(key, change, call);
    this.#statistics.addSearch(isDecrement ? 'decr' : 'incr', result.status !== 'not-found');
    if (result.status === 'not-a-number') {
      return textAnswer(reply, 'CLIENT_ERROR cannot increment or decrement non-numeric value');
    }
    if (result.status !== 'stored') {
      return reply.style === 'text'
        ? textAnswer(reply, textOfStorage[result.status])
        : [`${metaLine(codeOf[result.status], reply)}${lineEnd}`];
    }
    if (reply.style === 'text') return textAnswer(reply, result.text);
    if (reply.isQuiet) return none;
    const facts = { cas: item?.revision ?? 0, ...(await this.#ttlFor(reply, item, call, true)) };
    if (!reply.flags.includes('v')) return [`${metaLine('HD', reply, facts)}${lineEnd}`];
    const { text } = result;
    return [`${metaLine(`VA ${text.length}`, reply, facts)}${lineEnd}${text}${lineEnd}`];
  }

  async #delete(command: DeleteCommand, call: IncomingCall): Promise<Answer> {
    const { key, cas, marksStale, removesValue, reply } = command;
    const isPlain = cas === null && !marksStale && !removesValue;
    const result: DeleteResult = isPlain
      ? (await this.#items.delete(key, call))
        ? 'deleted'
        : 'not-found'
      : (await this.#items.change(key, deleteChange(command, this.#clock.wallMs()), call)).result;
    this.#statistics.addSearch('delete', result === 'deleted');
    if (reply.style === 'text') return textAnswer(reply, result === 'deleted' ? 'DELETED' : 'NOT_FOUND');
    return result === 'deleted' && reply.isQuiet ? none : [`${metaLine(codeOf[result], reply)}${lineEnd}`];
  }

  /**
   * Changes an item's expiry. Returns the item with its new revision, or the previous item if it has expired at once.
   */
  async #touch(key: string, exptime: number, call: IncomingCall): Promise<Item | null> {
    const { result, item } = await this.#items.change(key, touchChange(exptime, this.#clock.wallMs()), call);
    return item ?? result;
  }

  async #metaGet(command: MetaGetCommand, call: IncomingCall): Promise<Answer> {
    const { exptime, knownCas, reply } = command;
    // Each step is a separate function, so that one step's item is not kept in memory while the next step waits.
    const seen = await this.#readForMetaGet(command, call);
    const { found, isWinner, wasClaimed } =
      typeof seen === 'function' ? await this.#claim(command, seen, call) : seen;
    this.#statistics.add(exptime === null ? 'cmd_get' : 'cmd_touch');
    this.#statistics.addSearch(exptime === null ? 'get' : 'touch', found !== null);
    if (found === null) return reply.isQuiet ? none : [`${metaLine('EN', reply)}${lineEnd}`];
    const { data, size, flags, revision: cas, isStale } = found;
    const facts = {
      size,
      flags,
      cas,
      isInUse: true,
      ...(await this.#ttlFor(reply, found, call, typeof seen === 'function')),
    };
    const marks = `${wasClaimed ? ' Z' : ''}${isStale ? ' X' : ''}${isWinner ? ' W' : ''}${lineEnd}`;
    const isKnown = knownCas !== null && knownCas === BigInt(cas);
    if (!command.wantsValue || isKnown) return [`${metaLine('HD', reply, facts)}${marks}`];
    return [`${metaLine(`VA ${data.length}`, reply, facts)}${marks}`, data, lineEnd];
  }

  /** Reads the item of a meta get. Returns the change instead if the command must make one. */
  async #readForMetaGet(
    command: MetaGetCommand,
    call: IncomingCall,
  ): Promise<Seen | ItemChange<MetaGetResult>> {
    const { key, vivify, recache, exptime } = command;
    if (exptime !== null && recache === null) return metaGetChange(command, null, this.#clock.wallMs());
    const found = await this.#items.read(key, call).then((item) => neededOf(item, command));
    const endsSoon = recache === null ? null : await this.#leaseEndingWithin(recache, found, call);
    const mayWin = found !== null && !found.isClaimed && (found.isStale || endsSoon !== null);
    if (mayWin || exptime !== null || (found === null && vivify !== null)) {
      return metaGetChange(command, endsSoon, this.#clock.wallMs());
    }
    return { found, isWinner: false, wasClaimed: found?.isClaimed === true };
  }

  async #claim(
    command: MetaGetCommand,
    change: ItemChange<MetaGetResult>,
    call: IncomingCall,
  ): Promise<Seen> {
    const { result, item } = await this.#items.change(command.key, change, call);
    const found = neededOf(item ?? result.found, command);
    return { found, isWinner: result.isWinner, wasClaimed: result.found?.isClaimed === true };
  }

  /** The item's lease if it expires within `seconds`, or else null. */
  async #leaseEndingWithin(seconds: number, found: Item | null, call: IncomingCall): Promise<bigint | null> {
    if (found === null || found.lease === 0n) return null;
    const remaining = await this.#items.remainingSeconds(found, call);
    return remaining !== null && remaining < seconds ? found.lease : null;
  }

  async #ttlFor(
    { flags }: MetaReply,
    item: Item | null,
    call: IncomingCall,
    followsChange: boolean,
  ): Promise<ItemFacts> {
    if (item === null || !flags.includes('t')) return {};
    try {
      return { ttl: await this.#items.remainingSeconds(item, call) };
    } catch (error) {
      throw followsChange ? withUnknownOutcome(error) : error;
    }
  }

  async #describe(
    { key, keyText }: Extract<ItemCommand, { readonly kind: 'debug' }>,
    call: IncomingCall,
  ): Promise<Answer> {
    this.#statistics.add('cmd_meta');
    const item = await this.#items.read(key, call);
    if (item === null) return [`EN${lineEnd}`];
    const expiry = (await this.#items.remainingSeconds(item, call)) ?? -1;
    const { revision, data } = item;
    return [`ME ${keyText} exp=${expiry} la=0 cas=${revision} fetch=yes cls=1 size=${data.length}${lineEnd}`];
  }
}

/** The reply to a request that has failed. Rethrows an internal error. */
export function failure(error: unknown): Answer {
  const known = toApiError(error);
  if (known === null) throw error;
  return [`${errorLine(known)}${lineEnd}`];
}

/**
 * Drops an item's data if the client has not asked for it. This saves memory, because many such commands of a
 * connection run concurrently.
 */
function neededOf(item: Item | null, { wantsValue }: MetaGetCommand): Seen['found'] {
  if (item === null) return null;
  return { ...item, size: item.data.length, data: wantsValue ? item.data : new Uint8Array(0) };
}

/** A line for a classic command, or an error for any command. */
function textAnswer(reply: Reply, line: string): Answer {
  return reply.style === 'text' && reply.isSilent ? none : [`${line}${lineEnd}`];
}

function isSilent(command: ItemCommand): boolean {
  if (command.kind === 'refused') return command.isSilent;
  return 'reply' in command && command.reply.style === 'text' && command.reply.isSilent;
}
