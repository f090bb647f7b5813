/** The two sockets in a shared data directory. On Windows they are named pipes, and each file has the name of its pipe. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { chmod, mkdir, rename, rm, rmdir, writeFile } from 'node:fs/promises';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { withSocketPath } from '@quorate/server/internal/directory-sockets';
import { codeOf } from '@quorate/protocol/internal/realms';
import { identifyFile } from '@quorate/server/internal/directory-host';
import { StoreOwner } from '@quorate/storage/internal/owner';

/** Each process has one connection to each socket, and a second one for the renewals of its leases. */
const connectionsMax = 4_096;

/** Serves the API, like a client URL. */
export function clientSocketOf(dataDir: string): string {
  return join(dataDir, 'sockets', 'client.sock');
}

/** Sends the `HostState`. The end of a connection to it tells a process that the host has ended. */
export function hostSocketOf(dataDir: string): string {
  return join(dataDir, 'sockets', 'host.sock');
}

/** Rejects with the error of the system. */
export async function connectTo(path: string): Promise<Socket> {
  const socket = withSocketPath(path, (name) => connect({ path: name }));
  // The event `close` follows every error, and that is all that the caller needs later.
  socket.on('error', () => socket.destroy());
  await once(socket, 'connect');
  return socket;
}

/**
 * Listens at `path`, in place of a socket that a killed host has left there. Call it only with the directory's lock. Disposal
 * stops the listening and removes the file. It leaves the connections open. Rejects with the error of the system.
 */
export async function listenAt(path: string, accept: (socket: Socket) => void): Promise<AsyncDisposable> {
  const directory = dirname(path);
  const owner = StoreOwner.of(dirname(directory));
  // Like the files of the data, the sockets are for the owner alone, whatever the umask and the mode of the data directory are.
  if ((await owner?.createDirectory(directory, 0o700)) !== true) {
    await mkdir(directory, { recursive: true, mode: 0o700 });
    await chmod(directory, 0o700);
  }
  const server = createServer(accept);
  server.maxConnections = connectionsMax;
  try {
    await (process.platform === 'win32' ? listenAtPipe(server, path) : listenAtFile(server, path, owner));
    const id = await identifyFile(path);
    return { [Symbol.asyncDispose]: async () => stopListening(server, path, id) };
  } catch (error) {
    server.close();
    throw error;
  }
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
      if (codeOf(error) !== 'ENOTEMPTY') throw error;
    });
  } finally {
    server.close();
  }
}
