import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { codeOf } from '@quorate/protocol/internal/realms';

/** What a founding member must remember to recognize the backup of an earlier history. */
export type FoundingNote = {
  readonly foundedMs: number;
  /** Whether it watches the bucket besides its `backup-dir`. */
  readonly watchesBucket: boolean;
  /** Whether such a backup stops the service. False from release 0.4.0, so that an upgrade stops no cluster. */
  readonly raisesAlarm: boolean;
};

/** In the data directory. Release 0.4.0 reads only its first line, and earlier ones ignore it. */
const fileName = 'backup-founding';
const alarmLine = 'raises-alarm\n';

export async function writeFoundingNote(dataDir: string, note: FoundingNote): Promise<void> {
  const path = `${dataDir}/${fileName}`;
  const { foundedMs, watchesBucket, raisesAlarm } = note;
  const text = `${JSON.stringify({ foundedMs, watchesBucket })}\n${raisesAlarm ? alarmLine : ''}`;
  await writeFile(`${path}.tmp`, text, { flush: true, mode: 0o600 });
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
  return {
    foundedMs: Number(foundedMs),
    watchesBucket: watchesBucket === 'true',
    raisesAlarm: text.includes(alarmLine),
  };
}
