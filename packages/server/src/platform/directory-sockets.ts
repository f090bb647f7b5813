/**
 * `@quorate/server/directory-sockets`: the sockets of a shared data directory, for the processes that connect
 * to them. This module loads nothing of the server, and can change in any release. On Windows the sockets are named
 * pipes, and each socket file contains the name of its pipe.
 */
import { once } from 'node:events';
import { constants } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { unmocked, withSocketPath } from '@quorate/grpc/socket-path';
import { codeOf } from '@quorate/protocol/realms';

export { withSocketPath };
export { resolveLinks } from './resolve-links.ts';

/** The socket that serves the API, like a client URL. */
export function clientSocketOf(dataDir: string): string {
  return join(dataDir, 'sockets', 'client.sock');
}

/** The socket that sends the host's state. When a connection to it closes, a process knows that the host has ended. */
export function hostSocketOf(dataDir: string): string {
  return join(dataDir, 'sockets', 'host.sock');
}

/**
 * A host that has handed over listens on this socket until the next host is known. It sends the same as the host's
 * socket.
 */
export function handoverSocketOf(dataDir: string): string {
  return join(dataDir, 'sockets', 'handover.sock');
}

/** The result of an attempt to connect to the host. Only `nobody` means that there may be no host. */
export type HostCall =
  | { readonly kind: 'connected'; readonly socket: Socket }
  | { readonly kind: 'queue-full' | 'no-descriptors' | 'nobody'; readonly error: unknown };

/**
 * Connects to the host's socket. The caller owns the connection. Never rejects.
 *
 * A socket that this user may not open counts as `nobody`, because a killed process of another user leaves such a
 * socket behind. A full backlog on macOS also counts as `nobody`, because macOS refuses the connection. The directory's
 * lock decides in both cases.
 */
export async function callHost(dataDir: string, socketOf = hostSocketOf): Promise<HostCall> {
  try {
    const socket = withSocketPath(socketOf(dataDir), (path) => unmocked(() => connect({ path })));
    // The event `close` follows every error, and that is all that the caller needs later.
    socket.on('error', () => socket.destroy());
    // Jest keeps the mock of an earlier test file active, where `unmocked` cannot reach it. A write makes that mock connect before
    // it reports a connection. Hosts skip an empty line.
    if (socketOf !== clientSocketOf) socket.write('\n');
    await once(socket, 'connect');
    return { kind: 'connected', socket };
  } catch (error) {
    if (codeOf(error) === 'EAGAIN') return { kind: 'queue-full', error };
    return { kind: lacksDescriptors(error) ? 'no-descriptors' : 'nobody', error };
  }
}

/** Whether the error or one of its causes says that the process or the system has no file descriptor left. */
export function lacksDescriptors(error: unknown): boolean {
  const seen = new Set<unknown>();
  for (let each = error; each !== undefined && !seen.has(each); each = Reflect.get(Object(each), 'cause')) {
    if (codeOf(each) === 'EMFILE' || codeOf(each) === 'ENFILE') return true;
    seen.add(each);
  }
  return false;
}

/** The process that took the directory's lock last, such as `process 7`. Null if that is unknown. It may have been killed since. */
export async function lastHolderOf(dataDir: string): Promise<string | null> {
  const flag = constants.O_RDONLY | constants.O_NOFOLLOW;
  const [read] = await Promise.allSettled([readFile(join(dataDir, 'lock.pid'), { encoding: 'utf8', flag })]);
  const id = read.status === 'fulfilled' ? read.value.trim() : '';
  return /^\d+$/.test(id) ? `process ${id}` : null;
}
