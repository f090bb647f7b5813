import { BackupError, BucketError } from '@quorate/backup';
import { type BackupReader, type ReplayObserver, type Target, verifyChain } from '@quorate/backup/reader';
import { thisMember } from '@quorate/kv';
import { rangeRequest, toBytes, toText } from '../workload/requests.ts';
import { describeState } from '../workload/watch-record.ts';
import type { Holdings } from './bucket-history.ts';

/** What an operator asks of a backup. `locate` only chooses the state, which is much cheaper than to restore it. */
export type Task =
  | { readonly kind: 'restore' | 'locate'; readonly target: Target }
  | { readonly kind: 'verify' };

export type RestoredState = {
  readonly keys: ReadonlyMap<string, string>;
  /** Null if the state may lie within an entry. */
  readonly entry: { readonly index: number; readonly digest: string } | null;
};

export type Outcome =
  | {
      readonly kind: 'found';
      readonly index: number;
      readonly revision: number;
      readonly state: RestoredState | null;
    }
  | { readonly kind: 'verified'; readonly chains: ReadonlyMap<string, readonly string[]> }
  | { readonly kind: 'refused'; readonly error: BackupError }
  | { readonly kind: 'unreachable' };

export type Drill = {
  readonly task: Task;
  readonly outcome: Outcome;
  /** The true time of its start. */
  readonly dateMs: number;
  /** The bucket at its start and at its end. */
  readonly before: Holdings;
  readonly after: Holdings;
  /** Each state of the bucket from the one to the other. */
  readonly meanwhile: () => Iterable<Holdings>;
};

/** Runs a task with the production reader. Rejects with any error that is neither a refusal nor an outage. */
export async function perform(task: Task, opening: Promise<BackupReader>): Promise<Outcome> {
  try {
    const reader = await opening;
    if (task.kind === 'verify') return await verify(reader);
    const moment = await reader.locate(task.target);
    if (task.kind === 'locate') {
      return {
        kind: 'found',
        index: moment.point.index,
        revision: (moment.rest ?? moment.point).revision,
        state: null,
      };
    }
    await using scratchStore = await reader.openStore(moment, strictObserver);
    const { store } = scratchStore;
    const { kvs } = store.range(rangeRequest({ key: toBytes('\0'), rangeEnd: toBytes('\0') }), thisMember);
    const keys = new Map(kvs.map((kv) => [toText(kv.key), describeState(kv)]));
    const entry = moment.rest === null ? { index: store.appliedIndex, digest: store.digest() } : null;
    return { kind: 'found', index: moment.point.index, revision: store.revision, state: { keys, entry } };
  } catch (error) {
    if (error instanceof BackupError) return { kind: 'refused', error };
    if (error instanceof BucketError && error.code === 'unavailable') return { kind: 'unreachable' };
    throw error;
  }
}

async function verify(reader: BackupReader): Promise<Outcome> {
  const chains = new Map<string, readonly string[]>();
  for (const chain of reader.chains()) {
    chains.set(chain.chain, (await verifyChain(reader, chain, () => undefined)).problems);
  }
  return { kind: 'verified', chains };
}

/** No simulated fault damages an object, but retention may remove one. */
export const strictObserver: ReplayObserver = {
  progress: () => undefined,
  warn(message) {
    if (!message.includes('was removed')) throw new BackupError('damaged', `a warning: ${message}`);
  },
};
