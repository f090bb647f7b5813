import { integer, readFlags, UsageError } from '../options.ts';

export const usage = `Usage: npm run bench -- count [options]

Counts the calls and loop iterations of the client, the leader and the followers for nine kinds of operation, and compares
them with benchmarks/counts.txt. Fails for a row that has grown, and names its functions that grew. Also fails for a row
that is well below its record. Needs Linux.

  --record           records the counts that have fallen, and new rows; refuses if a count has grown
  --reason TEXT      with --record, also raises numbers, and prints the lines for the commit's message
  --against VERSION  compares with a commit, or a checkout after its npm ci, instead of the record
  --seed NUMBER      draws other random numbers than the record's (default 1), to measure the noise`;

export type CountOptions =
  | { readonly action: 'help' }
  | { readonly action: 'record'; readonly seed: number; readonly reason: string | null }
  | { readonly action: 'compare'; readonly seed: number; readonly against: string | null };

const recordedSeed = 1;

/** Throws a UsageError. */
export function parseCountOptions(args: readonly string[]): CountOptions {
  const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const;
  const flags = readFlags(args, { help: flag, record: flag, reason: text, against: text, seed: text });
  const { reason = null, against = null } = flags;
  if (flags.help === true) return { action: 'help' };
  if (flags.record !== true) {
    if (reason !== null) throw new UsageError('--reason needs --record');
    const seed = flags.seed === undefined ? recordedSeed : integer('seed', flags.seed, 0, 2 ** 32);
    return { action: 'compare', seed, against };
  }
  if (against !== null || flags.seed !== undefined)
    throw new UsageError('--record takes neither --against nor --seed');
  if (reason?.trim() === '') throw new UsageError('--reason takes a sentence');
  return { action: 'record', seed: recordedSeed, reason };
}
