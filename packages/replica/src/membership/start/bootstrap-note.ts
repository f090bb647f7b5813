import type { FileSystem } from '@quorate/storage';

/**
 * The facts that an initial member stores about the bootstrap of its cluster. The member uses them later to recognize a
 * backup of an earlier timeline. A cluster starts a new timeline when it is bootstrapped again with an empty store. A
 * backup of an earlier timeline holds the data from before that bootstrap.
 */
export type BootstrapNote = {
  readonly bootstrappedMs: number;
  /**
   * Whether the member keeps searching the bucket (`backup-url`) after the bootstrap. If the member has a
   * `backup-dir`, it keeps searching that folder in either case.
   */
  readonly watchesBucket: boolean;
  /**
   * Whether the member may raise an alarm when it finds a backup of an earlier timeline. The alarm stops the cluster.
   * This field is false in a note written by release 0.4.0, so that upgrading from that release cannot stop a cluster.
   */
  readonly raisesAlarm: boolean;
};

/** The note's file in the data directory. */
const fileName = 'backup-founding';
const alarmLine = 'raises-alarm\n';
const noteMaxBytes = 1024;

type Directory = { readonly fileSystem: FileSystem; readonly dataDir: string };

export async function writeBootstrapNote(
  { fileSystem, dataDir }: Directory,
  note: BootstrapNote,
): Promise<void> {
  const path = `${dataDir}/${fileName}`;
  const { bootstrappedMs, watchesBucket, raisesAlarm } = note;
  const text = `${JSON.stringify({ foundedMs: bootstrappedMs, watchesBucket })}\n${raisesAlarm ? alarmLine : ''}`;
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
  };
}
