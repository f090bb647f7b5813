import type { FileSystem } from '@quorate/storage';
import { CredentialsError } from './credentials-error.ts';

/** The content of files by their path. */
export type FileContents = ReadonlyMap<string, Buffer>;

/** The maximum file size in bytes. Only certificate revocation lists can be large. */
const fileMaxBytes = 16 * 1024 * 1024;

/** Rejects with a CredentialsError that names the first file that cannot be read. */
export async function readFiles(paths: readonly string[], fileSystem: FileSystem): Promise<FileContents> {
  const contents = new Map<string, Buffer>();
  for (const path of paths) contents.set(path, await readFile(path, fileSystem));
  return contents;
}

/** The paths of the files whose content has changed. */
export function changedFiles(before: FileContents, now: FileContents): readonly string[] {
  return [...now].flatMap(([path, content]) => (before.get(path)?.equals(content) === true ? [] : [path]));
}

async function readFile(path: string, fileSystem: FileSystem): Promise<Buffer> {
  try {
    const file = await fileSystem.open(path, 'read');
    try {
      const size = await file.size();
      if (size > fileMaxBytes) throw new CredentialsError(`${path} has more than ${fileMaxBytes} bytes`);
      const content = Buffer.alloc(size);
      return content.subarray(0, await file.read(content, 0));
    } finally {
      await file.close();
    }
  } catch (error) {
    if (error instanceof CredentialsError) throw error;
    const { code = '', message } = error as NodeJS.ErrnoException;
    throw new CredentialsError(`${path} cannot be read: ${explanations.get(code) ?? message}`);
  }
}

const explanations: ReadonlyMap<string, string> = new Map([
  ['ENOENT', 'it does not exist'],
  ['EACCES', 'the user of this process has no permission'],
  ['EISDIR', 'it is a directory'],
]);
