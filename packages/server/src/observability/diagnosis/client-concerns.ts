import { clientName, type ConnectedClients } from '@quorate/api';
import type { ConnectFailure, diagnostics } from '@quorate/protocol';
import { sizeText } from '@quorate/text';

/** The checks that too much load can fail, as a slow disk or processor can. */
const loadChecks = new Set([
  'overload',
  'slow requests',
  'slow writes',
  'write queue',
  'failed writes',
  'failed calls',
]);
const overloadedMin = 10;
/** A host keeps failing from this many failures on. gRPC's clients wait up to two minutes between their attempts. */
const failing = { timesMin: 5, pauseMaxMs: 150_000, namedMax: 3 };

/** Adds what a member knows about its clients to its other concerns. */
export function withClientConcerns(
  others: readonly diagnostics.Concern[],
  clients: Pick<ConnectedClients, 'overloaded' | 'busiest' | 'failures'>,
  nowMs: number,
): diagnostics.Concern[] {
  const all = [
    ...others,
    ...overload(clients.overloaded.read(nowMs)),
    ...keepFailing(clients.failures.list()),
  ];
  const busiest = all.some(({ check }) => loadChecks.has(check)) ? clients.busiest() : undefined;
  if (busiest === undefined) return all;
  const requests = Math.ceil(busiest.requestsPerSecond).toLocaleString('en');
  const load = `${requests} requests and ${sizeText(Math.round(busiest.writtenBytesPerSecond))} written a second`;
  return all.map((concern) =>
    loadChecks.has(concern.check)
      ? {
          ...concern,
          text: `${concern.text}; the most load comes from ${clientName(busiest)}, with ${load}`,
          advice: `If that load is too high, lower it first: "quorate clients" lists all clients. ${concern.advice}`,
        }
      : concern,
  );
}

function overload(refused: number): diagnostics.Concern[] {
  if (refused < overloadedMin) return [];
  const text = `refused ${refused} requests in the last minute, because it was overloaded`;
  const advice = 'Otherwise, look for a slow disk, or give the member more CPU and memory.';
  return [{ check: 'overload', isFailure: false, text, advice }];
}

function keepFailing(failures: readonly ConnectFailure[]): diagnostics.Concern[] {
  return failures
    .filter(({ times, lastAgoMs }) => times >= failing.timesMin && lastAgoMs < failing.pauseMaxMs)
    .slice(0, failing.namedMax)
    .map(({ host, times, reason }) => ({
      check: 'clients',
      isFailure: false,
      text: `a client at ${host} could not connect ${times} times in the last 10 minutes: ${reason}`,
      advice:
        'Correct the certificates or the login of that client, or stop it. "quorate clients" lists all failures.',
    }));
}
