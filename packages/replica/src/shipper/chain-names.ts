import {
  chainStartMs,
  replacementCheck,
  type BackupObject,
  type Bucket,
  type ChainId,
  chainPrefix,
  clusterPrefix,
  newChainName,
  parseObjectName,
} from '@quorate/backup';
import type { Random } from '../ports.ts';
import { type Attempt, withProgress } from './job.ts';

export type Stored = BackupObject & { readonly sizeBytes: number };

/** The chains with this cluster id, the oldest first. */
export async function listChains(bucket: Bucket, clusterId: bigint, attempt: Attempt): Promise<string[]> {
  const prefix = clusterPrefix(clusterId);
  const chains: string[] = [];
  for await (const { name } of withProgress(
    bucket.list(prefix, { folders: true }, attempt.signal),
    attempt,
  )) {
    const chain = name.slice(prefix.length, -1);
    if (!Number.isNaN(chainStartMs(chain))) chains.push(chain);
  }
  return chains;
}

/** The objects of one kind that end with the entry `fromIndex` or a later one, in that order. */
export async function* listObjects(
  bucket: Bucket,
  id: ChainId,
  { kind, fromIndex = 0 }: { readonly kind: BackupObject['kind']; readonly fromIndex?: number },
  attempt: Attempt,
): AsyncGenerator<Stored, void> {
  const prefix = chainPrefix(id, kind);
  const after = prefix + String(fromIndex).padStart(16, '0');
  for await (const { name, sizeBytes } of withProgress(
    bucket.list(prefix, { after }, attempt.signal),
    attempt,
  )) {
    const object = parseObjectName(name);
    if (object !== null) yield { ...object, sizeBytes };
  }
}

/**
 * Names a chain so that it sorts after the `newest` one, whatever the clock says. If it replaces a chain of the same
 * timeline, the last 24 bits of the name identify that chain. That lets retention recognize the old chain when no log
 * reaches back to it any more.
 */
export function nameChain(
  wallMs: number,
  newest: string | undefined,
  replaced: string | null,
  random: Random,
): string {
  const startMs = Math.floor(Math.max(wallMs, newest === undefined ? 0 : chainStartMs(newest) + 1));
  const check = replaced === null ? random.integer(2 ** 24) : replacementCheck(replaced, startMs);
  return newChainName(startMs, random.integer(2 ** 8) * 2 ** 24 + check);
}

export async function allOf(objects: AsyncIterable<Stored>): Promise<Stored[]> {
  const all: Stored[] = [];
  for await (const object of objects) all.push(object);
  return all;
}
