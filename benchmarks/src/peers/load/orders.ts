import type { Target } from '../clients/store-client.ts';

/** What the process of a load needs to know about its cluster. */
export type LoadPlan = {
  readonly target: Target;
  /** Of the three members. */
  readonly pids: readonly number[];
  readonly keys: number;
  readonly valueSizeBytes: number;
};

/** One turn of a load. `callers` each begin a request when their last one has ended. */
export type Turn = {
  readonly operation: 'put' | 'get' | 'watch' | 'add-one';
  readonly callers: number;
  /** Each caller makes at least one request. */
  readonly durationMs: number;
};

/** A message to the process of a load. It answers a turn with a `TurnResult`, and the others with null. */
export type Order =
  | { readonly kind: 'prepare'; readonly plan: LoadPlan }
  | { readonly kind: 'turn'; readonly turn: Turn }
  | { readonly kind: 'start-profile' }
  | { readonly kind: 'save-profile'; readonly file: string };

export type TurnResult = {
  readonly seconds: number;
  readonly requests: number;
  readonly medianMs: number;
  readonly p99Ms: number;
  readonly membersCpuMs: number;
  readonly clientCpuMs: number;
};
