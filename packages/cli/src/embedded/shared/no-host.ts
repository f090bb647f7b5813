import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { codeOf } from '@quorate/protocol/internal/realms';
import { hostSocketOf, lastHolderOf } from '@quorate/server/internal/directory-sockets';

/** Why nobody listens in a directory, and what to do about it. */
export type NoHost = { readonly problem: string; readonly hint: string };

/** Explains the `error` of a connection to the host's socket. It only looks at files, and changes nothing. */
export async function explainNoHost(dataDir: string, error: unknown): Promise<NoHost> {
  if (codeOf(error) === 'EACCES' || codeOf(error) === 'EPERM') {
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
  if (holder !== null && isRunning(holder) && !existsSync(dirname(hostSocketOf(dataDir)))) {
    const hint = 'Give shared: true to openMember in that process. Reach a server at its client URL.';
    return { problem: `${problem}: ${holder} has the store open, but does not share it`, hint };
  }
  const hint = 'Start the program that opens it with shared: true, and without mayHost: false.';
  return { problem: `${problem}: no process has the store open`, hint };
}

function isRunning(holder: string): boolean {
  try {
    return process.kill(Number(holder.replace('process ', '')), 0);
  } catch (error) {
    return codeOf(error) === 'EPERM';
  }
}
