import { access, constants, open, stat } from 'node:fs/promises';
import { dirname, relative } from 'node:path';
import { advice, setting } from '@quorate/text';
import { codeOf, messageOf } from '@quorate/protocol/realms';
import { ServerError } from '../server-error.ts';

/** Rejects as `AuditLog.open` would once the data directory exists, but creates nothing. */
export async function checkAuditFile(path: string, dataDir: string): Promise<void> {
  try {
    // Closing a named pipe would end its reader.
    if ((await stat(path)).isFIFO()) await access(path, constants.W_OK);
    else await (await open(path, 'a')).close();
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') refuse(error);
    const folder = dirname(path);
    await access(folder, constants.W_OK).catch((cause: unknown) => {
      // The first start creates the data directory and its parents.
      if (codeOf(cause) !== 'ENOENT' || relative(folder, dataDir).startsWith('..')) refuse(cause);
    });
  }
}

/** Throws the ServerError for an audit file that cannot be opened. */
export function refuse(error: unknown): never {
  const message = advice`the file of ${setting('audit-log')} cannot be written: ${messageOf(error)}`;
  throw new ServerError('not-writable', message, error);
}
