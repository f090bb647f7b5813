import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { codeOf } from '@quorate/protocol/internal/realms';

/** What an initial member must remember to recognize the backup of an earlier timeline. */
export type BootstrapNote = {
  readonly bootstrappedMs: number;
  /** Whether it watches the bucket besides its `backup-dir`. */
  readonly watchesBucket: boolean;
  /** Whether such a backup stops the service. False from release 0.4.0, so that an upgrade stops no cluster. */
  readonly raisesAlarm: boolean;
};

/** In the data directory. Release 0.4.0 reads only its first line, and earlier ones ignore it. */
const fileName = 'backup-founding';
const alarmLine = 'raises-alarm\n';

export async function writeBootstrapNote(dataDir: string, note: BootstrapNote): Promise<void> {
  const path = `${dataDir}/${fileName}`;
  const { bootstrappedMs, watchesBucket, raisesAlarm } = note;
  const text = `${JSON.stringify({ foundedMs: bootstrappedMs, watchesBucket })}\n${raisesAlarm ? alarmLine : ''}`;
  await writeFile(`${path}.tmp`, text, { flush: true, mode: 0o600 });
  await rename(`${path}.tmp`, path);
}

export async function removeBootstrapNote(dataDir: string): Promise<void> {
  await rm(`${dataDir}/${fileName}`, { force: true });
}

/** Null if there is none. Rejects if it cannot be read. */
export async function readBootstrapNote(dataDir: string): Promise<BootstrapNote | null> {
  const path = `${dataDir}/${fileName}`;
  const text = await readFile(path, 'utf8').catch((error: unknown) => {
    if (codeOf(error) === 'ENOENT') return null;
    throw error;
  });
  if (text === null) return null;
  const [, bootstrappedMs, watchesBucket] =
    /^\{"foundedMs":(\d+),"watchesBucket":(true|false)\}$/m.exec(text) ?? [];
  if (bootstrappedMs === undefined) throw new RangeError(`${path} is damaged: delete it`);
  return {
    bootstrappedMs: Number(bootstrappedMs),
    watchesBucket: watchesBucket === 'true',
    raisesAlarm: text.includes(alarmLine),
  };
}
