/**
 * The internal option of a transaction that may use the reserve of a full store or prefix. Its key is a symbol, so that
 * no check of options and no public type knows it. The symbol is global, because the adapters' client may come from
 * another copy of this package.
 */
import { type ReserveLevel, reserveLevels } from '@quorate/protocol';

const key: unique symbol = Symbol.for('quorate.reserveLevel');

type ReserveOption = { readonly [key]?: ReserveLevel };

/** Adds the level to the options of `transaction().commit` or `transact`. Other calls ignore it. */
export function withReserve<Options extends object>(level: 'half' | 'whole', options: Options): Options {
  return { ...options, [key]: reserveLevels[level] };
}

export function reserveLevelOf(options: object): ReserveLevel | undefined {
  return (options as ReserveOption)[key];
}

/** Returns `inner`, with the level of `outer` if that has one. */
export function passReserve<Options extends object>(outer: object, inner: Options): Options {
  const level = reserveLevelOf(outer);
  return level === undefined ? inner : { ...inner, [key]: level };
}
