import type { FileHandle } from 'node:fs/promises';

/**
 * Like `open` of node:fs/promises, but the handle can also be flushed and disposed of under Yarn's Plug'n'Play. Yarn has a class
 * of its own for handles, which has no disposal, and whose `sync` and `datasync` throw. Browsers load this file, but never call it.
 */
export async function openFile(path: string, flags: string | number, mode?: number): Promise<FileHandle> {
  const fs = process.getBuiltinModule('node:fs');
  const handle = await fs.promises.open(path, flags, mode);
  // Other handles keep their methods, because the permission model of Node.js 22 forbids a flush only by descriptor.
  if (!('pnp' in process.versions)) return handle;
  const { promisify } = process.getBuiltinModule('node:util');
  return Object.assign(handle, {
    sync: async (): Promise<void> => promisify(fs.fsync)(handle.fd),
    datasync: async (): Promise<void> => promisify(fs.fdatasync)(handle.fd),
    [Symbol.asyncDispose]: async (): Promise<void> => handle.close(),
  });
}
