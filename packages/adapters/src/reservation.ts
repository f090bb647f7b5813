import type { QuorateClient } from '@quorate/client';

/** The position of a write among those of its client: see `Reservation` in the client's source. */
export type Reservation = Disposable & {
  reached(): Promise<void>;
  write<Result>(call: () => Result, isLast?: boolean): Result;
};

type Keys = readonly (string | { readonly key: Uint8Array; readonly rangeEnd: Uint8Array })[];

/** Makes later writes to these keys and ranges wait. */
export function reserve(client: QuorateClient, keys: Keys): Reservation {
  return (Reflect.get(client, Symbol.for('quorate.reserve')) as (keys: Keys) => Reservation)(keys);
}
