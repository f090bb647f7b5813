import { printable } from '@quorate/text/printable';
import { bytesOf, idOf, numberOf } from '../../../api/json-values.ts';
import { method } from '../../../api/method.ts';
import { shownKey } from '../../data/store/key.ts';

/** A change of a key, as the list shows it. */
export type Change = {
  readonly kind: 'put' | 'delete';
  readonly revision: number;
  readonly key: string;
  readonly keyBase64: string;
  /** The beginning of the new value. */
  readonly preview: string;
  /** Whether a put has created the key. */
  readonly isNew: boolean;
  /** The lease of the key, in hexadecimal; of a deleted key, the one that it had. Null if there is none. */
  readonly lease: string | null;
  /** When it arrived, in milliseconds since 1970. Null if it is older than the watch. */
  readonly arrivedMs: number | null;
};

type JsonEntry = {
  readonly key: string;
  readonly value?: string;
  readonly mod_revision?: string;
  readonly version?: string;
  readonly lease?: string;
};

export type JsonEvent = { readonly type?: 'DELETE'; readonly kv: JsonEntry; readonly prev_kv?: JsonEntry };

export type WatchResponse = {
  readonly header: { readonly revision?: string };
  readonly created?: boolean;
  readonly canceled?: boolean;
  readonly compact_revision?: string;
  readonly cancel_reason?: string;
  readonly events?: readonly JsonEvent[];
};

type WatchRequest = {
  readonly create_request: {
    readonly key: string;
    readonly range_end: string;
    readonly start_revision: number;
    readonly prev_kv: boolean;
    readonly progress_notify: boolean;
  };
};

export const watch = method<WatchRequest, WatchResponse>('watch', { quietMaxMs: 10_000 });

/** How much of a value a list shows. Its whole size does not matter then. */
const previewBytes = 150;

export function changeOf({ type, kv, prev_kv }: JsonEvent, arrivedMs: number | null): Change {
  const { value = '' } = kv;
  const lease = type === 'DELETE' ? prev_kv?.lease : kv.lease;
  return {
    kind: type === 'DELETE' ? 'delete' : 'put',
    revision: numberOf(kv.mod_revision),
    key: shownKey(atob(kv.key)),
    keyBase64: kv.key,
    preview: previewOf(value),
    isNew: kv.version === '1',
    lease: lease === undefined ? null : idOf(lease),
    arrivedMs,
  };
}

/** The beginning of a value in base64. */
export function previewOf(value: string): string {
  // Four characters are three bytes. The last character of a text may be cut in two.
  const bytes = bytesOf(value.slice(0, (previewBytes / 3) * 4));
  for (let cut = 0; cut < 4 && bytes.length === previewBytes; cut += 1) {
    const text = printable(bytes.subarray(0, bytes.length - cut));
    if (!text.includes('\\x')) return text;
  }
  return printable(bytes);
}
