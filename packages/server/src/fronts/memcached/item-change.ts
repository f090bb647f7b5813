import assert from 'node:assert/strict';
import type { ArithmeticCommand, DeleteCommand, MetaGetCommand, StorageCommand } from './command.ts';
import { type Expiry, expiryOf, unchanged } from './expiry.ts';
import { type Item, type ItemContent, plainContent } from './item.ts';

/** The content and expiry that a command writes to an item. */
export type ItemWrite = {
  /** Null: the item keeps its content. */
  readonly content: ItemContent | null;
  readonly expiry: Expiry;
};

/**
 * Computes the write for the item that was found, or for a missing item. The function is called again after each
 * conflict with another writer. `write` is null if the item stays as it is.
 */
export type ItemChange<Result> = (found: Item | null) => {
  readonly result: Result;
  readonly write: ItemWrite | 'delete' | null;
};

/** Combines several changes into one write. The changes must keep the item's expiry, and must not use its revision. */
export function inOneStep<Result>(changes: readonly ItemChange<Result>[]): ItemChange<readonly Result[]> {
  return (found) => {
    const results: Result[] = [];
    let item = found;
    let content: ItemContent | null = null;
    for (const change of changes) {
      const { result, write } = change(item);
      results.push(result);
      assert(write !== 'delete' && (write === null || write.expiry === unchanged), 'the expiry is kept');
      if (item === null || write === null || write.content === null) continue;
      ({ content } = write);
      item = { ...item, ...content };
    }
    return { result: results, write: content === null ? null : { content, expiry: unchanged } };
  };
}

export type StorageResult = 'stored' | 'not-stored' | 'exists' | 'not-found';

export function storageChange(command: StorageCommand, wallMs: number): ItemChange<StorageResult> {
  const { mode, data, flags, cas, allowsStale, vivify } = command;
  const content = plainContent(data, flags);
  const store = (written: ItemContent, expiry: Expiry): ReturnType<ItemChange<StorageResult>> => ({
    result: 'stored',
    write: { content: written, expiry },
  });
  const expiry = expiryOf(command.exptime, wallMs);
  const isExtension = mode === 'append' || mode === 'prepend';
  return (found) => {
    if (found === null) {
      if (isExtension && vivify !== null) return store(content, expiryOf(vivify, wallMs));
      if (mode === 'add' || (mode === 'set' && cas === null)) return store(content, expiry);
      return { result: cas === null || isExtension ? 'not-stored' : 'not-found', write: null };
    }
    if (mode === 'add') return { result: 'not-stored', write: null };
    const revision = BigInt(found.revision);
    if (cas !== null && cas !== revision) {
      if (isExtension || !allowsStale || cas > revision) return { result: 'exists', write: null };
      return store({ ...content, isStale: true, isClaimed: found.isClaimed }, unchanged);
    }
    if (!isExtension) return store(content, expiry);
    const parts = mode === 'append' ? [found.data, data] : [data, found.data];
    return store(plainContent(Buffer.concat(parts), found.flags), unchanged);
  };
}

export type DeleteResult = 'deleted' | 'exists' | 'not-found';

export function deleteChange(command: DeleteCommand, wallMs: number): ItemChange<DeleteResult> {
  const { cas, marksStale, removesValue, exptime } = command;
  return (found) => {
    if (found === null) return { result: 'not-found', write: null };
    if (cas !== null && cas !== BigInt(found.revision)) return { result: 'exists', write: null };
    if (!marksStale && !removesValue) return { result: 'deleted', write: 'delete' };
    const kept = removesValue ? plainContent(noBytes) : found;
    const content = { ...kept, isStale: marksStale, isClaimed: false };
    const expiry = exptime === null || !marksStale ? unchanged : expiryOf(exptime, wallMs);
    return { result: 'deleted', write: { content, expiry } };
  };
}

export type ArithmeticResult =
  | { readonly status: 'stored'; readonly text: string }
  | { readonly status: 'exists' | 'not-found' | 'not-a-number' };

const numberLimit = 2n ** 64n;

export function arithmeticChange(command: ArithmeticCommand, wallMs: number): ItemChange<ArithmeticResult> {
  const { delta, isDecrement, cas, vivify, exptime } = command;
  return (found) => {
    if (found === null) {
      if (vivify === null) return { result: { status: 'not-found' }, write: null };
      const text = String(vivify.initial);
      const write = { content: plainContent(Buffer.from(text)), expiry: expiryOf(vivify.exptime, wallMs) };
      return { result: { status: 'stored', text }, write };
    }
    if (cas !== null && cas !== BigInt(found.revision)) return { result: { status: 'exists' }, write: null };
    const before = numberIn(found.data);
    if (before === null) return { result: { status: 'not-a-number' }, write: null };
    const after = isDecrement ? (before > delta ? before - delta : 0n) : (before + delta) % numberLimit;
    const text = String(after);
    const expiry = exptime === null ? unchanged : expiryOf(exptime, wallMs);
    return {
      result: { status: 'stored', text },
      write: { content: { ...found, data: Buffer.from(text) }, expiry },
    };
  };
}

/** Changes only the expiry. The result is the item before the change. */
export function touchChange(exptime: number, wallMs: number): ItemChange<Item | null> {
  const expiry = expiryOf(exptime, wallMs);
  return (found) => ({ result: found, write: found === null ? null : { content: null, expiry } });
}

/** The item before the command, and whether this client has won the right to recache it. */
export type MetaGetResult = { readonly found: Item | null; readonly isWinner: boolean };

/** `endsSoon` is the lease of an item that expires within the client's `recache` time, or null. */
export function metaGetChange(
  { vivify, exptime }: Pick<MetaGetCommand, 'vivify' | 'exptime'>,
  endsSoon: bigint | null,
  wallMs: number,
): ItemChange<MetaGetResult> {
  return (found) => {
    if (found === null) {
      if (vivify === null) return { result: { found, isWinner: false }, write: null };
      const content = { ...plainContent(noBytes), isClaimed: true };
      return { result: { found, isWinner: true }, write: { content, expiry: expiryOf(vivify, wallMs) } };
    }
    const isWinner = !found.isClaimed && (found.isStale || found.lease === endsSoon);
    const result = { found, isWinner };
    if (!isWinner && exptime === null) return { result, write: null };
    const content = isWinner ? { ...found, isClaimed: true } : null;
    return { result, write: { content, expiry: exptime === null ? unchanged : expiryOf(exptime, wallMs) } };
  };
}

const noBytes = new Uint8Array(0);

/** The decimal number in the data, which may have spaces around it. Null if there is none below 2^64. */
function numberIn(data: Uint8Array): bigint | null {
  if (data.length > 24) return null;
  const match = /^ *(\d+) *$/.exec(Buffer.from(data).toString('latin1'));
  const number = match?.[1] === undefined ? null : BigInt(match[1]);
  return number === null || number >= numberLimit ? null : number;
}
