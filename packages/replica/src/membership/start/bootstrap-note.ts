import type { FileSystem } from '@quorate/storage';

/**
 * What an initial member stores about its bootstrap, so that it can later recognize a backup of an earlier timeline.
 * Such a backup holds data that the same cluster had before it was bootstrapped again with an empty store.
 */
export type BootstrapNote = {
  readonly bootstrappedMs: number;
  /** Whether the member keeps searching the bucket, in addition to its `backup-dir`. */
  readonly watchesBucket: boolean;
  /**
   * Whether finding a backup of an earlier timeline may raise the alarm that stops the cluster. A note that was written
   * by release 0.4.0 reads as false, so that upgrading from that release cannot stop a cluster.
   */
  readonly raisesAlarm: boolean;
  /**
   * Whether it is still unknown if the bucket held a backup at the time of the bootstrap. Starts as true if the search
   * of the bucket timed out before the bootstrap. Becomes false once a later search shows that the bucket has no backup
   * from before the bootstrap. A note that was written by release 0.5.0 reads as false.
   */
  readonly awaitsBucket: boolean;
};

/** The note's file in the data directory. Release 0.4.0 reads only its first line, and earlier releases ignore the file. */
const fileName = 'backup-founding';
const alarmLine = 'raises-alarm\n';
const awaitsLine = 'awaits-bucket\n';
const noteMaxBytes = 1024;

type Directory = { readonly fileSystem: FileSystem; readonly dataDir: string };

export async function writeBootstrapNote(
  { fileSystem, dataDir }: Directory,
  note: BootstrapNote,
): Promise<void> {
  const path = `${dataDir}/${fileName}`;
  const { bootstrappedMs, watchesBucket, raisesAlarm, awaitsBucket } = note;
  const text = `${JSON.stringify({ foundedMs: bootstrappedMs, watchesBucket })}\n${raisesAlarm ? alarmLine : ''}${awaitsBucket ? awaitsLine : ''}`;
  if ((await fileSystem.list(dataDir)).includes(`${fileName}.tmp`)) await fileSystem.remove(`${path}.tmp`);
  const file = await fileSystem.open(`${path}.tmp`, 'create');
  try {
    await file.write(new TextEncoder().encode(text), 0);
    await file.sync();
  } finally {
    await file.close();
  }
  await fileSystem.rename(`${path}.tmp`, path);
  await fileSystem.syncDirectory(dataDir);
}

export async function removeBootstrapNote({ fileSystem, dataDir }: Directory): Promise<void> {
  if ((await fileSystem.list(dataDir)).includes(fileName)) await fileSystem.remove(`${dataDir}/${fileName}`);
}

/** Resolves with null if there is no note. Rejects if the note cannot be read. */
export async function readBootstrapNote({ fileSystem, dataDir }: Directory): Promise<BootstrapNote | null> {
  if (!(await fileSystem.list(dataDir)).includes(fileName)) return null;
  const path = `${dataDir}/${fileName}`;
  const file = await fileSystem.open(path, 'read');
  const bytes = new Uint8Array(noteMaxBytes);
  let text: string;
  try {
    text = new TextDecoder().decode(bytes.subarray(0, await file.read(bytes, 0)));
  } finally {
    await file.close();
  }
  const [, bootstrappedMs, watchesBucket] =
    /^\{"foundedMs":(\d+),"watchesBucket":(true|false)\}$/m.exec(text) ?? [];
  if (bootstrappedMs === undefined) throw new RangeError(`${path} is damaged: delete it`);
  return {
    bootstrappedMs: Number(bootstrappedMs),
    watchesBucket: watchesBucket === 'true',
    raisesAlarm: text.includes(alarmLine),
    awaitsBucket: text.includes(awaitsLine),
  };
}
