import { existsSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { decodeState, SnapshotDecoder } from '@quorate/kv';
import { Lineage } from '@quorate/protocol';

/** The lineage that a state machine has, which covers the log up to `appliedIndex`. */
export type StoredLineage = { readonly appliedIndex: number; readonly lineage: Lineage };

type Fact = Parameters<typeof decodeState>[0][number];

/** Reads a snapshot's content up to its first record. Rejects with a SnapshotError, an EngineError or an error of `content`. */
export async function lineageInSnapshot(
  content: AsyncIterable<Uint8Array>,
): Promise<StoredLineage & { appliedTerm: number }> {
  const decoder = new SnapshotDecoder();
  const facts: Fact[] = [];
  for await (const chunk of content) {
    const part = decoder.decode(chunk);
    if (part.kind === 'records') break;
    if (part.kind !== 'facts') continue;
    // Copy the entries, because the chunk's memory may be reused.
    for (const { name, content } of part.facts) facts.push({ name, content: Uint8Array.from(content) });
  }
  return { ...lineageIn(facts), appliedTerm: decodeState(facts).appliedTerm };
}

/** Reads the file of the engine `sqlite`, which may be in use. Rejects with an error of SQLite or an EngineError. */
export async function lineageInSqlite(file: string): Promise<StoredLineage> {
  const { DatabaseSync } = await import('node:sqlite');
  const url = pathToFileURL(file);
  // Otherwise SQLite would create its log beside the file, or fail on a disk that is mounted read-only.
  if (!existsSync(`${file}-wal`)) url.search = 'immutable=1';
  const database = new DatabaseSync(url, { readOnly: true });
  try {
    const rows = database.prepare("SELECT name, content FROM fact WHERE name IN ('state', 'terms')").all();
    return lineageIn(rows as Fact[]);
  } finally {
    database.close();
  }
}

/** Reads the files of the engine `segments`. Rejects with an EngineError. */
export async function lineageInSegments(directory: string): Promise<StoredLineage> {
  const { SegmentEngine } = await import('@quorate/kv/segments');
  return lineageIn(SegmentEngine.metadataIn(directory));
}

function lineageIn(facts: readonly Fact[]): StoredLineage {
  const terms = facts.find(({ name }) => name === 'terms')?.content ?? new Uint8Array(0);
  return { appliedIndex: decodeState(facts).appliedIndex, lineage: Lineage.decode(terms) };
}
