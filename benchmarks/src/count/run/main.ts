// Counts all rows for one bundle, and writes a `Measurement` as JSON. It replaces the clock and the network of its process, so
// it needs one of its own. The arguments are the bundle's library, a directory for the members, the result's file and a seed.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { seededRandom } from '@quorate/raft/testing';
import type { Measurement, RowCounts } from '../counts.ts';
import { Agenda } from '../runtime/agenda.ts';
import { replaceChance } from '../runtime/chance.ts';
import { scheduleDiskWork } from '../runtime/disk.ts';
import { EventLoop } from '../runtime/event-loop.ts';
import { replaceNetwork } from '../runtime/network.ts';
import { replaceTime } from '../runtime/time.ts';
import { startCluster } from './cluster.ts';
import { type Row, rows } from './rows.ts';
import { StepCounter } from './step-counter.ts';

/**
 * Ten ticks of a member, whose timers last a millisecond longer than it asks. Rows last a multiple of this time, so they have
 * the same number of ticks wherever they begin.
 */
const secondMs = 1010;
/** These further rounds come first and are not counted. They open streams and fill caches. */
const warmUpShare = 0.1;

const [library = '', directory = '', resultFile = '', seed = ''] = process.argv.slice(2);
const agenda = new Agenda();
replaceTime(agenda);
replaceChance(Number(seed));
replaceNetwork(agenda);
scheduleDiskWork(agenda);
syncBuiltinESMExports();

const loop = new EventLoop(agenda);
const counter = await StepCounter.start();
const cluster = await startCluster(library, directory, counter, loop);

async function countRow(row: Row): Promise<RowCounts> {
  const workload = await loop.finish(row.prepare(cluster));
  // The seed also moves the row against the members' timers, as an unrelated change could.
  await loop.advanceTo(loop.nowMs + secondMs + seededRandom(Number(seed), row.name).integer(secondMs));
  const warmUpRounds = Math.ceil(row.rounds * warmUpShare);
  for (let index = 0; index < warmUpRounds + row.rounds; index += 1) {
    if (index === warmUpRounds) await counter.reset();
    await loop.finish(workload.round(index));
    await loop.advanceTo(loop.nowMs + (row.seconds * secondMs) / row.rounds);
  }
  const counts = await counter.take(row.rounds * row.operationsPerRound);
  await loop.finish(workload.end());
  assert(cluster.leader.isLeader, 'the leader has changed');
  return counts;
}

const counts: Record<string, RowCounts> = {};
const operations = Object.fromEntries(rows.map((row) => [row.name, row.rounds * row.operationsPerRound]));
const lacking: Record<string, string> = {};
const errors: Record<string, string> = {};
for (const row of rows) {
  try {
    if (row.needs === undefined || row.needs in cluster.client) counts[row.name] = await countRow(row);
    else lacking[row.name] = row.needs;
  } catch (error) {
    errors[row.name] = error instanceof Error ? (error.stack ?? error.message) : String(error);
  }
}
writeFileSync(resultFile, JSON.stringify({ counts, operations, lacking, errors } satisfies Measurement));
// The data is thrown away, so the members need no orderly end.
process.exit(0);
