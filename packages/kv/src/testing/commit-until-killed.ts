// Commits batches to an engine without pause, and prints a line for each one, until the process is killed.
import { writeSync } from 'node:fs';
import type { Engine } from '../engine/engine.ts';
import { LmdbEngine } from '../engine/lmdb-engine.ts';
import { SegmentEngine } from '../engine/segments/segment-engine.ts';
import { SqliteEngine } from '../engine/sqlite-engine.ts';
import { batchOf } from './engine-batches.ts';

const [, , name, directory = ''] = process.argv;
const engine: Engine = (
  name === 'lmdb' ? LmdbEngine : name === 'segments' ? SegmentEngine : SqliteEngine
).open({ directory });

for (let position = 1; ; position += 3) {
  const last = position + 2;
  const content = new TextEncoder().encode(`${last}`);
  engine.commit(batchOf(position, 3, { facts: [{ name: 'last', content }] }));
  writeSync(1, `${last}\n`);
}
