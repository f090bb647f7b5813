import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeMachine } from '@quorate/bench';
import { thisCheckout } from './comparison/built-quorate.ts';
import { callNames, measureBusyService } from './embedded/busy-service.ts';
import { startEmbedded } from './embedded/embedded-cluster.ts';
import { createStore, type FilledStore, filledStores, storeAfterJobs } from './embedded/filled-stores.ts';
import { startShared } from './embedded/shared-store.ts';
import { workloads } from './embedded/workloads.ts';
import { choice, integer, readFlags, UsageError } from './options.ts';
import { measureSpeed, median } from './speed.ts';
import { table } from './table.ts';

const usage = `Usage: npm run bench -- shared [options]

Measures shared stores:
  takeover  the pause when the host ends, for three stores; filling them takes about two minutes
  jobs      the same pause after 500,000 jobs of BullMQ, which take several minutes
  busy      the latencies in a service whose event loops have other work, with and without \`thread: true\`
  rates     the rates of a process that is not the host, beside those of an unshared member

Options:
  --only <names>  some of these parts, separated by commas
  --rounds <n>    how often each row is measured (default: 5)
  --round-ms <n>  the length of a turn (default: 1000)
  --help`;

type Plan = { readonly rounds: number; readonly roundMs: number };

const survivorProgram = join(thisCheckout, 'benchmarks/src/embedded/survivor.ts');
const ends = [
  ['kill -9', 'SIGKILL'],
  ['close()', 'SIGTERM'],
] as const;

async function compareRates(directory: string, { rounds, roundMs }: Plan): Promise<string> {
  await using shared = await startShared(join(directory, 'shared'));
  await using unshared = await startEmbedded(directory, 'alone');
  const rows: string[][] = [];
  for (const { name, prepare } of workloads.filter((each) => ['puts', 'gets'].includes(each.name))) {
    const [overSocket, direct] = [await prepare(shared.client), await prepare(unshared.client)];
    for (const inFlight of [1, 100, 1_000]) {
      const rates: [shared: number, unshared: number][] = [];
      // The first round warms up.
      for (let round = 0; round <= rounds; round += 1) {
        rates.push([
          (await measureSpeed(overSocket, inFlight, undefined, roundMs)).perSecond,
          (await measureSpeed(direct, inFlight, undefined, roundMs)).perSecond,
        ]);
      }
      rates.shift();
      rows.push([
        name,
        String(inFlight),
        median(rates.map(([rate]) => rate)).toFixed(0),
        median(rates.map(([, rate]) => rate)).toFixed(0),
        median(rates.map(([own, other]) => own / other)).toFixed(2),
      ]);
    }
  }
  return table(['', 'in flight', 'shared /s', 'unshared /s', 'ratio'], rows);
}

/** Each takeover has new processes. A process that has run a member before would start the next one faster. */
async function measureTakeovers(
  stores: readonly FilledStore[],
  directory: string,
  { rounds, roundMs }: Plan,
): Promise<string> {
  const rows: string[][] = [];
  for (const store of stores) {
    const dataDir = await mkdtemp(join(directory, 'takeover-'));
    await createStore(store, dataDir);
    for (const [name, signal] of ends) {
      const pauses: number[] = [];
      for (let round = 0; round < rounds; round += 1) {
        const survivor = fork(survivorProgram, [dataDir, signal, String(roundMs)]);
        survivor.on('message', (pauseMs) => pauses.push(Number(pauseMs)));
        assert.equal((await once(survivor, 'close'))[0], 0, 'the process that takes over has failed');
      }
      const figures = [median(pauses), Math.min(...pauses), Math.max(...pauses)];
      rows.push([store.name, name, ...figures.map((pauseMs) => pauseMs.toFixed(0))]);
    }
  }
  return table(['store', 'host ends by', 'pause ms', 'least', 'most'], rows);
}

async function measureBusyServices(directory: string, { rounds, roundMs }: Plan): Promise<string> {
  const rows: string[][] = [];
  for (const members of [1, 3] as const) {
    for (const thread of [false, true]) {
      const own = await mkdtemp(join(directory, 'busy-'));
      const { meansMs, longestPutMs } = await measureBusyService(own, { members, thread }, rounds * roundMs);
      rows.push([
        String(members),
        String(thread),
        ...meansMs.map((meanMs) => meanMs.toFixed(1)),
        longestPutMs.toFixed(0),
      ]);
    }
  }
  return table(
    ['members', 'thread', ...callNames.map((call) => `${call} ms`), 'longest put beside a blocked process'],
    rows,
  );
}

const parts = {
  takeover: measureTakeovers.bind(null, filledStores),
  jobs: measureTakeovers.bind(null, [storeAfterJobs]),
  busy: measureBusyServices,
  rates: compareRates,
};
const partNames = ['takeover', 'jobs', 'busy', 'rates'] as const;

async function main(): Promise<void> {
  const flags = readFlags(process.argv.slice(2), {
    only: { type: 'string', default: partNames.join() },
    rounds: { type: 'string', default: '5' },
    'round-ms': { type: 'string', default: '1000' },
    help: { type: 'boolean', default: false },
  });
  if (flags.help) return console.log(usage);
  const rounds = integer('rounds', flags.rounds, 1, 100);
  const roundMs = integer('round-ms', flags['round-ms'], 100, 60_000);
  const chosen = flags.only.split(',').map((name) => choice('only', name, partNames));
  const { cpu, node } = describeMachine();
  console.log(`${cpu}, Node.js ${node}`);
  const directory = await mkdtemp(join(tmpdir(), 'quorate-bench-'));
  try {
    for (const name of chosen) console.log(`\n${await parts[name](directory, { rounds, roundMs })}`);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

main().catch((error: unknown) => {
  console.error(error instanceof UsageError ? `${error.message}\n\n${usage}` : error);
  process.exitCode = 1;
});
