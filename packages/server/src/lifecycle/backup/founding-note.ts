import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { codeOf } from '@quorate/protocol/internal/realms';

/** When a member founded its cluster, and whether it watches the bucket besides its `backup-dir`. */
export type FoundingNote = { readonly foundedMs: number; readonly watchesBucket: boolean };

/** In the data directory. Earlier releases ignore it. */
const fileName = 'backup-founding';

export async function writeFoundingNote(dataDir: string, note: FoundingNote): Promise<void> {
  const path = `${dataDir}/${fileName}`;
  await writeFile(`${path}.tmp`, `${JSON.stringify(note)}\n`, { flush: true, mode: 0o600 });
  await rename(`${path}.tmp`, path);
}

export async function removeFoundingNote(dataDir: string): Promise<void> {
  await rm(`${dataDir}/${fileName}`, { force: true });
}

/** Null if there is none. Rejects if it cannot be read. */
export async function readFoundingNote(dataDir: string): Promise<FoundingNote | null> {
  const path = `${dataDir}/${fileName}`;
  const text = await readFile(path, 'utf8').catch((error: unknown) => {
    if (codeOf(error) === 'ENOENT') return null;
    throw error;
  });
  if (text === null) return null;
  const [, foundedMs, watchesBucket] =
    /^\{"foundedMs":(\d+),"watchesBucket":(true|false)\}$/m.exec(text) ?? [];
  if (foundedMs === undefined) throw new RangeError(`${path} is damaged: delete it`);
  return { foundedMs: Number(foundedMs), watchesBucket: watchesBucket === 'true' };
}
