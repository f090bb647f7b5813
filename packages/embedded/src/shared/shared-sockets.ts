/** Listens at the sockets of a shared data directory. On Windows they are named pipes, and each file has the name of its pipe. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { chmod, lstat, mkdir, rename, rm, rmdir, stat, unlink, writeFile } from 'node:fs/promises';
import { createServer, type Server, type Socket } from 'node:net';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { codeOf, messageOf } from '@quorate/protocol/realms';
import { identifyFile } from '@quorate/server/directory-host';
import { withSocketPath } from '@quorate/server/directory-sockets';
import { StoreOwner } from '@quorate/storage/owner';
import { warnOnce } from '../member-configuration.ts';
import { type DirectoryIdentity, isSameDirectory } from './directory-identity.ts';

/** Each process has one connection to each socket, and a second one for the renewals of its leases. */
const connectionsMax = 4_096;
/** A deleted socket is back after two checks. A process that opens the directory meanwhile waits for longer than that. */
const checkIntervalMs = 400;

/**
 * Listens at `path`, in place of a socket that a killed host has left there. It makes the socket again if that is deleted,
 * but only while the data directory is the one that `identity` names. Call it only with the directory's lock.
 *
 * Disposal stops the listening and removes the file. It leaves the connections open. Rejects with the error of the system.
 */
export async function keepListening(
  path: string,
  identity: DirectoryIdentity | null,
  accept: (socket: Socket) => void,
): Promise<AsyncDisposable> {
  let listening: AsyncDisposable | null = await listenAt(path, accept);
  let wasMissing = false;
  const check = async (): Promise<void> => {
    const isMissing = (await identifyFile(path)) === null;
    // Wait for a second check, or a new socket would make `rm -r` of the whole directory fail.
    const isDue = isMissing && wasMissing;
    wasMissing = isMissing;
    if (!isDue || !(await isSameDirectory(dirname(dirname(path)), identity))) return;
    await listening?.[Symbol.asyncDispose]();
    listening = null;
    listening = await listenAt(path, accept);
  };
  const stop = new AbortController();
  const checking = (async (): Promise<void> => {
    for (const { signal } = stop; ; ) {
      await Promise.allSettled([sleep(checkIntervalMs, undefined, { signal })]);
      if (signal.aborted) return;
      await check().catch((error: unknown) =>
        warnOnce(`cannot check or restore ${path}, and tries again: ${messageOf(error)}`, 'QUORATE_SHARED'),
      );
    }
  })();
  return {
    [Symbol.asyncDispose]: async () => {
      stop.abort();
      await checking;
      await listening?.[Symbol.asyncDispose]();
    },
  };
}

async function listenAt(path: string, accept: (socket: Socket) => void): Promise<AsyncDisposable> {
  const server = await openServer(path, accept);
  const id = await identifyFile(path).catch((error: unknown) => {
    server.close();
    throw error;
  });
  return { [Symbol.asyncDispose]: async () => stopListening(server, path, id) };
}

/** Listens at `path`. Call it only with the directory's lock. Closing the server leaves the file. Rejects with the error of the system. */
export async function openServer(path: string, accept: (socket: Socket) => void): Promise<Server> {
  const directory = dirname(path);
  const owner = StoreOwner.of(dirname(directory));
  if (await misleadsRoot(directory)) await unlink(directory);
  // Like the files of the data, the sockets are for the owner alone, whatever the umask and the mode of the data directory are.
  if ((await owner?.createDirectory(directory, 0o700)) !== true) {
    await mkdir(directory, { mode: 0o700 }).catch((error: unknown) => {
      if (codeOf(error) !== 'EEXIST') throw error;
    });
    // In a container, root may lack the capability to change the mode of a folder that it has given away.
    if (((await stat(directory)).mode & 0o777) !== 0o700) await chmod(directory, 0o700);
  }
  const server = createServer(accept);
  server.maxConnections = connectionsMax;
  try {
    await (process.platform === 'win32' ? listenAtPipe(server, path) : listenAtFile(server, path, owner));
    return server;
  } catch (error) {
    server.close();
    throw error;
  }
}

/**
 * Whether this process is root, and another user's link at `directory` leads to something that this user does not own. A link
 * to the user's own folder is fine: it puts the sockets on another disk.
 */
async function misleadsRoot(directory: string): Promise<boolean> {
  if (process.geteuid?.() !== 0 || (await identifyFile(directory)) === null) return false;
  const link = await lstat(directory);
  if (!link.isSymbolicLink()) return false;
  // The owner of the data directory can also move a link of root to this name.
  const user = link.uid === 0 ? (await stat(dirname(directory))).uid : link.uid;
  return user !== 0 && user !== (await stat(directory)).uid;
}

/** Node.js deletes the name that it has bound when the server closes. By then that name may be another host's, so bind another. */
async function listenAtFile(server: Server, path: string, owner: StoreOwner | null): Promise<void> {
  const bound = `${path}.new`;
  await rm(bound, { force: true });
  // In a worker of node:cluster, the primary would listen otherwise, and the socket would outlive the host.
  withSocketPath(bound, (name) => server.listen({ path: name, exclusive: true }));
  await once(server, 'listening');
  owner?.giveSocket(bound);
  await rename(bound, path);
}

/** The name is random, so that no other user can create the pipe first. */
async function listenAtPipe(server: Server, path: string): Promise<void> {
  const name = String.raw`\\.\pipe\quorate-${randomUUID()}`;
  await once(server.listen({ path: name, exclusive: true }), 'listening');
  await writeFile(path, name);
}

async function stopListening(server: Server, path: string, id: string | null): Promise<void> {
  try {
    // In a directory that was replaced, the file is another host's.
    if ((await identifyFile(path)) !== id) return;
    await rm(path, { force: true });
    await rmdir(dirname(path)).catch((error: unknown) => {
      // A link to a folder stays.
      if (codeOf(error) !== 'ENOTEMPTY' && codeOf(error) !== 'ENOTDIR') throw error;
    });
  } finally {
    server.close();
  }
}
