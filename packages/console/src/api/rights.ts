import { signal } from '@preact/signals';
import { useLayoutEffect } from 'preact/hooks';
import type { Api } from './api.ts';
import { authStatus, covers, overlaps, readGrants, type Span, spanOf } from './permissions.ts';
import { usePolled } from './use-polled.ts';

type Rights = {
  readonly isRoot: boolean;
  readonly readable: readonly Span[];
  readonly writable: readonly Span[];
};

const allKeys: Span = { start: '', end: null };
const all: Rights = { isRoot: true, readable: [allKeys], writable: [allKeys] };
const none: Rights = { isRoot: false, readable: [], writable: [] };
const intervalMs = 2_000;

const rights = signal(none);
/** The revision of the users and roles from which `rights` were read. Null until they were. */
const revision = signal<string | null>(null);
const changes = signal(0);
const readableChanges = signal(0);

/**
 * What the pages offer. It protects nothing: the member decides. A component that asks is drawn again when the answer
 * changes.
 */
export const may = {
  administer: (): boolean => rights.value.isRoot,
  read: (keys: Span): boolean => covers(rights.value.readable, keys),
  write: (keys: Span): boolean => covers(rights.value.writable, keys),
  writeKey: (key: string): boolean => may.write({ start: key, end: `${key}\0` }),
  writeSome: (keys = allKeys): boolean => overlaps(rights.value.writable, keys),
};

/** The keys that the user may read, as far as that is known. */
export function readableSpans(): readonly Span[] {
  return rights.value.readable;
}

/** Call it after a change of roles or permissions. */
export function relearnRights(): void {
  changes.value += 1;
}

/** Changes with each change of a user or a role, also by other clients. */
export function authRevision(): string | null {
  return revision.value;
}

/** How often the keys that the user may read have changed. */
export function readableChangeCount(): number {
  return readableChanges.value;
}

/** Call it before anything is drawn for another user. A visitor who needs no login is offered everything. */
export function forgetRights(user: string | null): void {
  rights.value = user === null ? all : none;
  revision.value = null;
}

/**
 * Keeps the rights up to date. It polls only the revision, because the audit log has a line for each read of a role.
 * Everything is offered if the rights could never be read, as without a leader.
 */
export function useRights(api: Api): void {
  const learn = async (signal: AbortSignal): Promise<void> => {
    const { enabled, authRevision: number } = await api.call(authStatus, {}, signal);
    // Turning authentication on leaves the number as it is.
    const latest = `${enabled} ${number}`;
    if (latest === revision.value) return;
    const found = enabled === true && api.user !== null ? await readRights(api, api.user, signal) : all;
    signal.throwIfAborted();
    const isSame = JSON.stringify(found.readable) === JSON.stringify(rights.value.readable);
    if (revision.value !== null && !isSame) readableChanges.value += 1;
    rights.value = found;
    revision.value = latest;
  };
  const { error } = usePolled(learn, intervalMs, [changes.value]);
  useLayoutEffect(() => {
    if (error !== null && revision.value === null) rights.value = all;
  }, [error]);
}

async function readRights(api: Api, user: string, signal: AbortSignal): Promise<Rights> {
  const { roles, permissions } = await readGrants(api, user, signal);
  if (roles.includes('root')) return all;
  const without = (only: string) =>
    permissions.filter(({ permType = 'READ' }) => permType !== only).map(spanOf);
  return { isRoot: false, readable: without('WRITE'), writable: without('READ') };
}
