import { closeSync, openSync } from 'node:fs';
import type { Socket } from 'node:net';
import { devNull } from 'node:os';
import { codeOf, messageOf, toError } from '@quorate/protocol/realms';
import { ServerError } from '@quorate/server/errors';
import { lacksDescriptors } from '@quorate/server/directory-sockets';
import type { Trouble } from '../member-trouble.ts';
import type { Finding } from './decide-hosting.ts';
import { explainNoHost } from './no-host.ts';
import { silenceHint } from './shared-view.ts';

/** A `Finding` with its evidence. */
export type Found =
  | { readonly finding: 'connected'; readonly socket: Socket; readonly isAtHandover?: true }
  | { readonly finding: Exclude<Finding, 'connected'>; readonly error?: unknown };

/** About what a member with one client keeps open. */
const startDescriptors = 16;

const unsharedHint =
  'That process was opened without shared: true or runs on another machine: stop it first. Otherwise it is blocked in its start, or its folder sockets was deleted.';
const descriptorsHint =
  'Raise the limit (ulimit -n, LimitNOFILE), or find what leaves files and connections open.';

/**
 * Tells a start that was refused for its backup, or lacked descriptors, from other failed starts. SQLite does not say why it cannot
 * open a file, so this also counts the descriptors.
 */
export function withCause(found: Found): Found {
  if (found.finding !== 'start-failed') return found;
  if (codeOf(found.error) === 'backup-exists') return { ...found, finding: 'backup-exists' };
  return lacksDescriptors(found.error) || findShortage() !== null
    ? { ...found, finding: 'no-descriptors' }
    : found;
}

/** Whether this process has the descriptors for a start. Null if it has. */
export function findShortage(): Found | null {
  const opened: number[] = [];
  try {
    while (opened.length < startDescriptors) opened.push(openSync(devNull, 'r'));
    return null;
  } catch (error) {
    return lacksDescriptors(error) ? { finding: 'no-descriptors', error } : null;
  } finally {
    for (const descriptor of opened) closeSync(descriptor);
  }
}

/** Words a finding: as the `error` with which a process fails, and as the `trouble` that its calls report while it waits. */
export async function describeFinding(
  found: Found,
  dataDir: string,
  holder: string,
): Promise<{ readonly error: Error; readonly trouble: Trouble }> {
  const cause = 'error' in found ? (found.error ?? undefined) : undefined;
  const unreachable = (code: ServerError['code'], problem: string, hint: string) => ({
    error: new ServerError(code, `${problem}. ${hint}`, cause),
    trouble: { cause: `cannot be reached: ${problem}`, hint },
  });
  const inUse = `the data directory ${dataDir} is in use by ${holder}`;
  switch (found.finding) {
    case 'other-directory':
      return unreachable(
        'disk-failed',
        `the data directory ${dataDir} was deleted, moved, replaced or unmounted since this process opened it: its file lock is not the same`,
        'Put the directory back, or open it again to use the data that it has now.',
      );
    case 'queue-full':
      return unreachable('locked', `${inUse}, which is paused or blocked`, silenceHint);
    case 'lock-held': {
      const reason = cause === undefined ? '' : ` (${messageOf(cause)})`;
      return unreachable('locked', `${inUse}, which does not share it${reason}`, unsharedHint);
    }
    case 'nobody-listens': {
      const { problem, hint } = await explainNoHost(dataDir, cause);
      return unreachable('no-host', problem, hint);
    }
    case 'no-descriptors': {
      const problem = `too many files and connections are open in this process to use ${dataDir} (${messageOf(cause)})`;
      const described = unreachable('disk-failed', problem, descriptorsHint);
      return cause instanceof ServerError ? { ...described, error: cause } : described;
    }
    case 'connected':
    case 'handover-asked':
    case 'backup-exists':
    case 'start-failed':
    case 'member-failed': {
      const hint = 'Try again. Another process takes over.';
      return { error: toError(cause), trouble: { cause: `could not start: ${messageOf(cause)}`, hint } };
    }
  }
}
