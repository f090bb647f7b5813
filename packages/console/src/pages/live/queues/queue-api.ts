import { printable } from '@quorate/text/printable';
import type { Api } from '../../../api/api.ts';
import { bytesOf, idOf, numberOf } from '../../../api/json-values.ts';
import { method } from '../../../api/method.ts';
import { shownName } from '../../../components/shown-name.ts';

/** A lock or an election, with all who want it. */
export type Queue = {
  /** Exact, with escapes. */
  readonly name: string;
  readonly nameBytes: Uint8Array;
  /** How many are in the queue, with the owner. */
  readonly length: number;
  /** The first ones. The first of them is the owner. */
  readonly places: readonly QueueEntry[];
};

export type QueueEntry = {
  /** What the client has written about itself. May be empty. */
  readonly value: string;
  readonly lease: string;
  /** The owner's is its fencing token. */
  readonly createRevision: number;
  /** In milliseconds since 1970, by the browser's clock. */
  readonly endsMs: number;
};

export type QueueList = { readonly total: number; readonly queues: readonly Queue[] };

type JsonPlace = {
  readonly lease?: string;
  readonly create_revision?: string;
  readonly remaining_ms?: string;
  readonly value?: string;
};
type JsonQueue = { readonly name?: string; readonly length?: string; readonly places?: readonly JsonPlace[] };

const list = method<
  { readonly limit: number },
  { readonly total?: string; readonly queues?: readonly JsonQueue[] }
>('quorate/leases/queues');

export async function readQueues(api: Api, limit: number, signal?: AbortSignal): Promise<QueueList> {
  const { total, queues = [] } = await api.call(list, { limit }, signal);
  const nowMs = Date.now();
  return {
    total: numberOf(total),
    queues: queues.map(({ name, length, places = [] }) => ({
      name: shownName(bytesOf(name)),
      nameBytes: bytesOf(name),
      length: numberOf(length),
      places: places.map(({ value, lease, create_revision, remaining_ms }) => ({
        value: printable(bytesOf(value)),
        lease: idOf(lease),
        createRevision: numberOf(create_revision),
        endsMs: nowMs + numberOf(remaining_ms),
      })),
    })),
  };
}
