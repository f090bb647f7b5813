import { link, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { getSystemErrorMessage } from 'node:util';
import { openFile } from '@quorate/protocol/runtime';
import { isError } from '@quorate/protocol/realms';
import { CertificateError } from './certificate-error.ts';

type WriteOptions = {
  readonly mode: number;
  /** Default: this process. */
  readonly owner?: { readonly uid: number; readonly gid: number };
  /** Fails if the file exists. Default: false. */
  readonly isNew?: boolean;
};

/** Writes a file atomically, so that a member that reads it now gets the old content or the new one. Durable on return. */
export async function writeWhole(
  file: string,
  content: string,
  { mode, owner, isNew = false }: WriteOptions,
): Promise<void> {
  const draft = `${file}.${process.pid}.new`;
  await attempt(`cannot write ${file}`, async () => {
    await rm(draft, { force: true });
    try {
      {
        await using handle = await openFile(draft, 'wx', 0o600);
        if (owner !== undefined) await handle.chown(owner.uid, owner.gid);
        await handle.chmod(mode);
        await handle.writeFile(content);
        await handle.sync();
      }
      await (isNew ? link : rename)(draft, file);
    } finally {
      await rm(draft, { force: true });
    }
    if (process.platform === 'win32') return;
    await using directory = await openFile(dirname(file), 'r');
    await directory.sync();
  });
}

/** Rejects with a CertificateError that begins with `what`, if the work fails. */
export async function attempt<Result>(what: string, work: () => Promise<Result>): Promise<Result> {
  try {
    return await work();
  } catch (cause) {
    throw fileError(what, cause);
  }
}

export function fileError(what: string, cause: unknown): CertificateError {
  const errno = isError(cause) && 'errno' in cause ? Number(cause.errno) : 0;
  return new CertificateError(`${what}: ${errno < 0 ? getSystemErrorMessage(errno) : String(cause)}`, {
    cause,
  });
}
