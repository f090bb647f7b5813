import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeMachine } from '@quorate/bench';
import { etcdStore } from './failover/etcd-store.ts';
import { type Failover, type Fault, measureFailover } from './failover/measure-failover.ts';
import { findRedis } from './failover/redis-store.ts';
import { findRqlite } from './failover/rqlite-store.ts';
import type { Store } from './failover/store.ts';
import { integer, readFlags, UsageError } from './options.ts';
import { Progress } from './progress.ts';
import { median } from './speed.ts';
import { chooseSystems } from './systems.ts';
import { table } from './table.ts';

/** Compares what clients of replicated stores see when the leader fails. The stores take turns. */

const usage = `Usage: npm run bench -- failover [options]

Kills or pauses the leader of three members while clients write, and looks for every acknowledged write afterwards.
Measures Quorate, and etcd, rqlited and redis-server if they are on the PATH.

Options:
  --rounds <n>  how often each store is measured (default: 5)
  --help`;

const faults: readonly Fault[] = ['kill', 'hang'];

async function main(): Promise<void> {
  const flags = readFlags(process.argv.slice(2), {
    rounds: { type: 'string', default: '5' },
    help: { type: 'boolean', default: false },
  });
  if (flags.help) {
    console.log(usage);
    return;
  }
  const rounds = integer('rounds', flags.rounds, 1, 100);
  const systems = chooseSystems({ etcd: true, engine: 'sqlite' });
  const stores = [...systems.map(etcdStore), findRqlite(), findRedis()].filter((store) => store !== null);
  const { cpu, node } = describeMachine();
  console.log(`${cpu}, Node.js ${node}; three members, ${rounds} rounds\n`);
  const results = await measureAll(stores, rounds);
  const header = ['leader', 'store', 'gap ms', 'least', 'most', 'acknowledged', 'lost'];
  console.log(table(header, results));
}

async function measureAll(stores: readonly Store[], rounds: number): Promise<string[][]> {
  const progress = new Progress(process.stderr);
  const rows: string[][] = [];
  for (const fault of faults) {
    const results = new Map<Store, Failover[]>(stores.map((store) => [store, []]));
    for (let round = 1; round <= rounds; round += 1) {
      for (const [store, found] of results) {
        progress.show(`${fault}, round ${round} of ${rounds}: ${store.system.name}`);
        const directory = await mkdtemp(join(tmpdir(), 'quorate-bench-'));
        try {
          found.push(await measureFailover(store, fault, directory));
        } finally {
          await rm(directory, { recursive: true, force: true });
        }
      }
    }
    rows.push(...[...results].map(([store, found]) => [fault, ...summarize(store, found)]));
  }
  progress.clear();
  return rows;
}

function summarize(store: Store, found: readonly Failover[]): string[] {
  const gaps = found.map(({ gapMs }) => gapMs);
  const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0);
  return [
    store.system.name,
    ...[median(gaps), Math.min(...gaps), Math.max(...gaps)].map((gapMs) => gapMs.toFixed(0)),
    String(sum(found.map(({ acknowledged }) => acknowledged))),
    String(sum(found.map(({ lost }) => lost))),
  ];
}

main().catch((error: unknown) => {
  console.error(error instanceof UsageError ? `${error.message}\n\n${usage}` : error);
  process.exitCode = 1;
});
