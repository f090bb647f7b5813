import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, describeMachine, type FaultKind, Probe, type System } from '@quorate/bench';
import { buildGoProgram } from './go-program.ts';
import { behindHaproxy, hasHaproxy } from './ill-leader/behind-haproxy.ts';
import { GoProbe } from './ill-leader/go-probe.ts';
import { type Impairment, measureImpairment, type StartProbe } from './ill-leader/measure-impairment.ts';
import { choice, integer, readFlags, UsageError } from './options.ts';
import { Progress } from './progress.ts';
import { median } from './speed.ts';
import { chooseSystems } from './systems.ts';
import { table } from './table.ts';

/** Compares what one client sees while the leader is unhealthy, through Quorate's client and through etcd's for Go. */

const allFaults = ['pause', 'hung-disk', 'slow-disk', 'stutter'] as const;
const allRoutes = ['direct', 'haproxy'] as const;

const usage = `Usage: npm run bench -- ill-leader [options]

Makes the leader of three members unhealthy while a client puts every 20 ms and keeps a lease alive.
Measures Quorate, and etcd if it is on the PATH. Faults of etcd's disk need strace.

Options:
  --rounds <n>    how often each fault happens (default: 3)
  --fault <list>  some of ${allFaults.join(', ')} (default: all)
  --route <list>  direct: the client knows all members; haproxy: only the address of HAProxy
                  (default: both if haproxy is on the PATH)
  --no-etcd       measure only Quorate
  --help`;

async function main(): Promise<void> {
  const flags = readFlags(process.argv.slice(2), {
    rounds: { type: 'string', default: '3' },
    fault: { type: 'string', default: allFaults.join(',') },
    route: { type: 'string', default: hasHaproxy() ? allRoutes.join(',') : 'direct' },
    etcd: { type: 'boolean', default: true },
    help: { type: 'boolean', default: false },
  });
  if (flags.help) {
    console.log(usage);
    return;
  }
  const rounds = integer('rounds', flags.rounds, 1, 100);
  const faults = flags.fault.split(',').map((fault) => choice('fault', fault, allFaults));
  const routes = flags.route.split(',').map((route) => choice('route', route, allRoutes));
  if (routes.includes('haproxy') && !hasHaproxy()) throw new UsageError('haproxy is not on the PATH');
  const program = await buildGoProgram('probe', './probe', join(import.meta.dirname, '../go'));
  const own = { client: 'own client', start: (endpoints) => Probe.start(endpoints) } satisfies Client;
  const go = {
    client: 'Go client',
    start: (endpoints) => GoProbe.start(program, endpoints),
  } satisfies Client;
  const { cpu, node } = describeMachine();
  console.log(`${cpu}, Node.js ${node}; three members, ${rounds} rounds; times in ms\n`);
  const rows: string[][] = [];
  for (const system of chooseSystems({ etcd: flags.etcd, engine: 'sqlite' })) {
    // etcd 3.4 as Debian has it knows no /readyz.
    const byRoute = system.sendsHello
      ? { direct: [own, go], haproxy: [proxied(own, '/readyz')] }
      : { direct: [go], haproxy: [proxied(go, '/health')] };
    const clients = routes.flatMap((route): Client[] => byRoute[route]);
    rows.push(...(await measureSystem(system, clients, faults, rounds)));
  }
  const header = [
    'fault',
    'store',
    'gap',
    'most',
    'median before',
    'after',
    'back after',
    'new leaders',
    'leases lost',
  ];
  console.log(
    table(
      header,
      faults.flatMap((fault) => rows.filter(([first]) => first === fault)),
    ),
  );
}

type Client = { readonly client: string; readonly start: StartProbe };

function proxied({ client, start }: Client, healthPath: string): Client {
  return { client: `${client}, behind HAProxy`, start: behindHaproxy(start, healthPath) };
}

async function measureSystem(
  system: System,
  clients: readonly Client[],
  faults: readonly FaultKind[],
  rounds: number,
): Promise<string[][]> {
  const progress = new Progress(process.stderr);
  const rows: string[][] = [];
  for (const fault of faults) {
    for (const { client, start } of clients) {
      const found: Impairment[] = [];
      for (let round = 1; round <= rounds; round += 1) {
        progress.show(`${system.name}, ${client}: ${fault}, round ${round} of ${rounds}`);
        found.push(await measureNewCluster(system, fault, start));
      }
      rows.push([fault, `${system.name}, ${client}`, ...summarize(found)]);
    }
  }
  progress.clear();
  return rows;
}

/** Each fault gets a cluster of its own, because members pause between handovers. */
async function measureNewCluster(system: System, fault: FaultKind, start: StartProbe): Promise<Impairment> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-bench-'));
  try {
    await using cluster = await Cluster.start({ directory, members: 3, system, withDiskFaults: true });
    return await measureImpairment(cluster, fault, start);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** Medians over the rounds, but the longest time until the latency is back, and the sums of the counts. */
function summarize(found: readonly Impairment[]): string[] {
  const all = (field: Exclude<keyof Impairment, 'isLeaseKept'>): number[] =>
    found.map((impairment) => impairment[field] ?? Infinity);
  const text = (ms: number, digits: number, otherwise: string): string =>
    Number.isFinite(ms) ? ms.toFixed(digits) : otherwise;
  return [
    median(all('gapMs')).toFixed(0),
    Math.max(...all('gapMs')).toFixed(0),
    text(median(all('medianBeforeMs')), 1, 'failed'),
    text(median(all('medianAfterMs')), 1, 'failed'),
    text(Math.max(...all('backAfterMs')), 0, 'not back'),
    String(all('leaderChanges').reduce((sum, count) => sum + count, 0)),
    String(found.filter(({ isLeaseKept }) => !isLeaseKept).length),
  ];
}

main().catch((error: unknown) => {
  console.error(error instanceof UsageError ? `${error.message}\n\n${usage}` : error);
  process.exitCode = 1;
});
