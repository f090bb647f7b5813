import type { QuorateClient } from '@quorate/client';

/** The position of a write among those of its client: see `Reservation` in the client's source. */
export type Reservation = Disposable & {
  reached(): Promise<void>;
  write<Result>(call: () => Result, isLast?: boolean): Result;
};

type Keys = readonly (string | { readonly key: Uint8Array; readonly rangeEnd: Uint8Array })[];

/** Makes each write an ordinary call. */
const noReservation: Reservation = {
  reached: async () => undefined,
  write: (call) => call(),
  [Symbol.dispose]: () => undefined,
};

/** Makes later writes to these keys and ranges wait. The clients of earlier releases keep no order. */
export function reserve(client: QuorateClient, keys: Keys): Reservation {
  const offered = Reflect.get(client, Symbol.for('quorate.reserve')) as
    | ((keys: Keys) => Reservation)
    | undefined;
  return offered?.(keys) ?? noReservation;
}
