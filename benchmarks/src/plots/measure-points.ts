import { type BenchObserver, type BenchPlan, runBench, type SpeedResult, type System } from '@quorate/bench';
import type { Operation, Point } from './plot-data.ts';
import { clusterSettings, type LoadSettings } from './settings.ts';

/** Enough requests for V8 to compile the members' code. */
const warmUpClients = 16;

/** Runs `quorate bench` once for each operation. The settings vary either the clients or the round trip. */
export async function measurePoints(
  systems: readonly System[],
  operations: readonly Operation[],
  settings: LoadSettings,
  observer: BenchObserver,
  signal: AbortSignal,
): Promise<Point[]> {
  const points: Point[] = [];
  const perCluster = settings.clients.length * settings.roundTripsMs.length;
  for (const [index, operation] of operations.entries()) {
    const progress = (portion: number, text: string): void =>
      observer.progress((index + portion) / operations.length, `${operation}s, ${text}`);
    const { speeds } = await runBench(planOf(systems, operation, settings), { progress }, signal);
    for (const { name } of systems) {
      const warm = speeds.filter(({ scenario }) => scenario.system === name).slice(-perCluster);
      points.push(...warm.map((result) => pointOf(operation, result)));
    }
  }
  return points;
}

function planOf(systems: readonly System[], operation: Operation, settings: LoadSettings): BenchPlan {
  const { warmsCluster, keys, valueSizeBytes, connections, warmUpMs, durationMs } = settings;
  const clients = [...settings.clients];
  const roundTripsMs = [...settings.roundTripsMs];
  if (warmsCluster && roundTripsMs.length > 1) roundTripsMs.unshift(0);
  else if (warmsCluster) clients.unshift(warmUpClients);
  return {
    site: { kind: 'local', systems, members: [clusterSettings.members], roundTripsMs },
    workload: operation,
    mix: { shares: { [operation]: 1 }, distribution: 'uniform', recent: 0 },
    paces: clients.map((count) => ({ kind: 'clients', clients: count })),
    keys,
    valueSizeBytes,
    connections,
    threads: 1,
    seed: 1,
    warmUpMs,
    durationMs,
    faults: [],
    faultTarget: 'leader',
    repeat: 1,
  };
}

function pointOf(operation: Operation, { scenario, operations, errors }: SpeedResult): Point {
  const [{ perSecond, latencies }] = operations;
  const inMs = (us: number): number | null => (latencies.count === 0 ? null : us / 1000);
  return {
    system: scenario.system,
    operation,
    clients: scenario.pace.kind === 'clients' ? scenario.pace.clients : 0,
    roundTripMs: scenario.roundTripMs,
    perSecond: Math.round(perSecond),
    medianMs: inMs(latencies.p50),
    p99Ms: inMs(latencies.p99),
    succeeded: latencies.count,
    failed: Object.values(errors).reduce((sum, { count }) => sum + count, 0),
  };
}
