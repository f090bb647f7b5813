/** The same ASCII value in two forms, so that each library gets the one that it sends fastest. */
export type Value = { readonly text: string; readonly bytes: Uint8Array };

/** How a load reaches a cluster. It travels to the load's process as JSON. */
export type Target =
  | {
      readonly kind: 'quorate';
      readonly clientModule: string;
      readonly commandUrl: string;
      readonly endpoints: readonly string[];
    }
  | { readonly kind: 'valkey'; readonly port: number }
  | { readonly kind: 'nats'; readonly port: number }
  | { readonly kind: 'postgres'; readonly port: number; readonly password: string }
  | {
      readonly kind: 'floor';
      readonly port: number;
      readonly frameBytes: number;
      readonly hasLease: boolean;
    };

/** A watched key. The events arrive on another connection than the one that writes. */
export type WatchedKey = AsyncDisposable & {
  /** A durable put of which the watcher hears once. */
  put(value: Value): Promise<unknown>;
};

/** One system's usual client. Every write resolves only when a majority of the members has flushed it. */
export type StoreClient = AsyncDisposable & {
  put(key: string, value: Value): Promise<unknown>;
  get(key: string): Promise<string | Uint8Array | null | undefined>;
  /** Resolves when the watcher is in place. */
  watch(key: string, onEvent: () => void): Promise<WatchedKey>;
  /** Reads a number, adds one in the client, and writes it back without losing the updates of others. One call at a time. */
  addOne(key: string): Promise<unknown>;
};

/** So long that only a broken cluster reaches it. */
export const requestTimeoutMs = 60_000;

export function toValue(text: string): Value {
  return { text, bytes: Buffer.from(text) };
}
