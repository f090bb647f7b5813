import { readProcessUsage } from './process-usage.ts';

/** Sends one request, for the key with this number. */
export type Request = (number: number) => Promise<unknown>;

/** Requests a second, and the CPU time of this process for one of them in microseconds. */
export type Speed = { readonly perSecond: number; readonly cpuUs: number };

/**
 * Measures requests of which `inFlight` are always under way. The CPU time is that of this process, and of the process
 * `server` if it is given.
 */
export async function measureSpeed(
  request: Request,
  inFlight: number,
  server?: number,
  roundMs = 2_000,
): Promise<Speed> {
  const startMs = performance.now();
  const cpuStartMs = cpuMsOf(server);
  let count = 0;
  const lane = async (): Promise<void> => {
    while (performance.now() - startMs < roundMs) {
      count += 1;
      await request(count % 1_000);
    }
  };
  await Promise.all(Array.from({ length: inFlight }, lane));
  const perSecond = (count / (performance.now() - startMs)) * 1000;
  return { perSecond, cpuUs: ((cpuMsOf(server) - cpuStartMs) / count) * 1000 };
}

function cpuMsOf(server: number | undefined): number {
  const { user, system } = process.cpuUsage();
  const ofServer = server === undefined ? 0 : (readProcessUsage(server)?.cpuMs ?? Number.NaN);
  return (user + system) / 1000 + ofServer;
}

export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0;
}
