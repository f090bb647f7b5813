import { appendFileSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';

export type Role = 'host' | 'guest';

/** How a write is made to fail, if at all. `guarded` is a write under a lock, which may be lost. */
export type WriteKind = 'patient' | 'bounded' | 'hasty' | 'aborted' | 'conditional' | 'guarded';

export type WriteRecord = { readonly type: 'write'; readonly key: string; readonly kind: WriteKind } & (
  | { readonly outcome: 'acknowledged'; readonly revision: number }
  | { readonly outcome: 'none' | 'unknown'; readonly code: string }
);

/** A time in which a process certainly owned the lock, by the machine's monotonic clock, and the count that it wrote. */
export type HoldingRecord = {
  readonly type: 'holding';
  readonly fromMs: number;
  readonly untilMs: number;
  readonly token: number;
  readonly count: number;
};

/** A time in which a process relied on a lock, because its signal `lost` had not aborted. `host` is the host's process id at its end. */
export type RelianceRecord = {
  readonly type: 'reliance';
  readonly owner: string;
  readonly token: number;
  readonly fromMs: number;
  readonly untilMs: number;
  readonly host: number | null;
};

export type RangeRecord = { readonly type: 'range'; readonly role: Role; readonly problem: string | null };

export const sampledMeasures = ['heap', 'external', 'resident', 'descriptors'] as const;

/** Memory is in MiB. */
export type SampleRecord = {
  readonly type: 'sample';
  readonly role: Role;
  readonly seconds: number;
} & Readonly<Record<(typeof sampledMeasures)[number], number>>;

/** What BullMQ has told a program: the outcome of a call that adds jobs, the end of a job, a worker's error, or the result of a call. */
export type QueueRecord =
  | { readonly type: 'add'; readonly unit: string; readonly outcome: 'acknowledged' | 'none' | 'unknown' }
  | { readonly type: 'end'; readonly job: string; readonly state: string; readonly start: number }
  | { readonly type: 'worker-error'; readonly queue: string; readonly message: string }
  | { readonly type: 'wait'; readonly job: string; readonly state: string; readonly text: string }
  | { readonly type: 'list'; readonly kind: 'whole' | 'pages'; readonly problem: string | null }
  | {
      readonly type: 'repeated-call';
      readonly process: string;
      readonly what: string;
      /** The time of the attempt that succeeded, by `Date.now()`. */
      readonly fromMs: number;
      readonly untilMs: number;
      /** The attempts before it. */
      readonly failures: readonly { fromMs: number; untilMs: number; message: string }[];
    };

export type JournalRecord =
  | WriteRecord
  | HoldingRecord
  | RelianceRecord
  | RangeRecord
  | SampleRecord
  | QueueRecord;

const extension = '.journal';

/** What one process has observed. A record is in the file when `append` returns, so it survives a kill. */
export class Journal {
  readonly #file: string;

  constructor(directory: string, name: string) {
    this.#file = join(directory, `${name}${extension}`);
  }

  append(record: JournalRecord): void {
    appendFileSync(this.#file, `${JSON.stringify(record)}\n`);
  }
}

/** Reads the records of one type from the journals of all processes, living or not. */
export async function readJournals<Type extends JournalRecord['type']>(
  directory: string,
  type: Type,
): Promise<Extract<JournalRecord, { type: Type }>[]> {
  const names = (await readdir(directory)).filter((name) => name.endsWith(extension));
  const texts = await Promise.all(names.map(async (name) => readFile(join(directory, name), 'utf8')));
  // A line without its end is still being written, or its writer was killed.
  const lines = texts.flatMap((text) => text.split('\n').slice(0, -1));
  return lines
    .map((line) => JSON.parse(line) as JournalRecord)
    .filter((record): record is Extract<JournalRecord, { type: Type }> => record.type === type);
}
