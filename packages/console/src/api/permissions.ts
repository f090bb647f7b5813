import type { Api } from './api.ts';
import { method } from './method.ts';

/** The keys from `start` to before `end`, or to the last one. Each character is a byte. */
export type Span = { readonly start: string; readonly end: string | null };

/** As the API has it, with keys in base64. */
export type Permission = {
  /** `READ` is the default, which is absent. */
  readonly permType?: 'READ' | 'WRITE' | 'READWRITE';
  readonly key?: string;
  readonly range_end?: string;
};

export const authStatus = method<object, { readonly enabled?: boolean; readonly authRevision?: string }>(
  'auth/status',
);
export const userGet = method<{ readonly name: string }, { readonly roles?: readonly string[] }>(
  'auth/user/get',
);
export const roleGet = method<{ readonly role: string }, { readonly perm?: readonly Permission[] }>(
  'auth/role/get',
);

/** The roles of a user, and what they permit. Everybody may ask that about themselves. */
export async function readGrants(api: Api, name: string, signal?: AbortSignal) {
  const { roles = [] } = await api.call(userGet, { name }, signal);
  // The role root can be held without having been added, and then cannot be read.
  const added = roles.filter((role) => role !== 'root');
  const granted = await Promise.all(added.map(async (role) => api.call(roleGet, { role }, signal)));
  return { roles, permissions: granted.flatMap(({ perm = [] }) => perm) };
}

export function spanOf({ key = '', range_end = '' }: Permission): Span {
  // No key is empty, so a zero byte is the first one.
  const start = key === 'AA==' && range_end !== '' ? '' : atob(key);
  const end = atob(range_end);
  if (end === '') return { start, end: `${start}\0` };
  return { start, end: end === '\0' ? null : end };
}

/** Whether the spans together have every key of `wanted`. */
export function covers(spans: readonly Span[], wanted: Span): boolean {
  let reached = wanted.start;
  for (const { start, end } of spans.toSorted((one, other) => (one.start < other.start ? -1 : 1))) {
    if (start > reached) return false;
    if (end === null) return true;
    if (end > reached) reached = end;
    if (wanted.end !== null && reached >= wanted.end) return true;
  }
  return false;
}

export function overlaps(spans: readonly Span[], { start, end }: Span): boolean {
  return spans.some((span) => (end === null || span.start < end) && (span.end === null || start < span.end));
}
