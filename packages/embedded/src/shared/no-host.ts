import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { codeOf } from '@quorate/protocol/realms';
import { hostSocketOf, lastHolderOf } from '@quorate/server/directory-sockets';

/** Why nobody listens in a directory, and what to do about it. */
export type NoHost = { readonly problem: string; readonly hint: string };

/** Explains the `error` of a connection to the host's socket. It only looks at files, and changes nothing. */
export async function explainNoHost(dataDir: string, error: unknown): Promise<NoHost> {
  const [socket, holderFile] = await Promise.allSettled([
    stat(hostSocketOf(dataDir)),
    stat(join(dataDir, 'lock.pid')),
  ]);
  // A connection to a long path fails with another code if its folder cannot be opened.
  if (isDenied(error) || (socket.status === 'rejected' && isDenied(socket.reason))) {
    const problem = `this user has no permission to connect to the host of ${dataDir}`;
    return { problem, hint: 'Run this as the user that owns the directory, or as root.' };
  }
  const problem = `no host is running for ${dataDir}`;
  if (!existsSync(join(dataDir, 'lock')) && !existsSync(join(dataDir, 'identity.json'))) {
    const reason = existsSync(dataDir) ? 'is not the data directory of a store' : 'does not exist';
    const hint =
      'Give the dataDir of the program that runs the store. A relative path starts at the working directory.';
    return { problem: `${problem}, which ${reason}`, hint };
  }
  const holder = await lastHolderOf(dataDir);
  // A host makes its socket after it has written its id. If it was killed, any process may have that id by now.
  const wasHost =
    socket.status === 'fulfilled' &&
    holderFile.status === 'fulfilled' &&
    socket.value.mtimeMs >= holderFile.value.mtimeMs;
  if (holder !== null && isRunning(holder) && !wasHost) {
    const hint = 'Give shared: true to openMember in that process. Reach a server at its client URL.';
    return { problem: `${problem}: ${holder} has the store open, but does not share it`, hint };
  }
  const hint = 'Start the program that opens it with shared: true, and without mayHost: false.';
  return { problem: `${problem}: no process has the store open`, hint };
}

function isDenied(error: unknown): boolean {
  return codeOf(error) === 'EACCES' || codeOf(error) === 'EPERM';
}

function isRunning(holder: string): boolean {
  try {
    return process.kill(Number(holder.replace('process ', '')), 0);
  } catch (error) {
    return codeOf(error) === 'EPERM';
  }
}
