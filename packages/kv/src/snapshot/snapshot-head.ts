import type { HistoryStart } from '@quorate/protocol';
import { VersionTable } from '../cluster/version-table.ts';
import type { Fact } from '../engine/engine.ts';
import { decodeState } from '../store-state.ts';
import { SnapshotDecoder } from './snapshot-decoder.ts';

export type SnapshotHead = {
  readonly revision: number;
  readonly historyStart: Readonly<HistoryStart> | null;
};

/** Reads a snapshot's content up to its first record. Rejects with a SnapshotError, an EngineError or an error of `content`. */
export async function readSnapshotHead(content: AsyncIterable<Uint8Array>): Promise<SnapshotHead> {
  const decoder = new SnapshotDecoder();
  const facts: Fact[] = [];
  for await (const chunk of content) {
    const part = decoder.decode(chunk);
    if (part.kind === 'records') break;
    if (part.kind !== 'facts') continue;
    // Copy the entries, because the chunk's memory may be reused.
    for (const fact of part.facts) facts.push({ name: fact.name, content: Uint8Array.from(fact.content) });
  }
  const versions = new VersionTable();
  versions.restore(facts);
  return { revision: decodeState(facts).revision, historyStart: versions.historyStart };
}
