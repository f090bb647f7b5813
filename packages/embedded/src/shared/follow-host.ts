import { addAbortListener } from 'node:events';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { clearInterval, setInterval } from 'node:timers';
import { heartbeatMs, type HostState } from './shared-state.ts';

export interface HostObserver {
  /** The host has sent a line. `state` is null if that was a mere heartbeat. */
  heard(state: HostState | null): void;
  /** The time of one heartbeat has passed. */
  ticked(): void;
}

/** Reads from the host until the connection ends, or until `signal` aborts. Resolves to false if the host has sent nothing. */
export async function followHost(
  socket: Socket,
  observer: HostObserver,
  signal: AbortSignal,
): Promise<boolean> {
  if (socket.destroyed) return false;
  const lines = createInterface({ input: socket });
  socket.once('close', () => lines.close());
  // An error of the socket means that the host has ended, like any other end of the connection.
  lines.on('error', () => lines.close());
  const ended = new Promise((resolve) => lines.once('close', resolve));
  let hasAnswered = false;
  lines.on('line', (line) => {
    hasAnswered = true;
    // A host that is killed while it writes leaves a part of a line.
    observer.heard(line.endsWith('}') ? (JSON.parse(line) as HostState) : null);
  });
  const beats = setInterval(() => observer.ticked(), heartbeatMs);
  using _ = addAbortListener(signal, () => socket.destroy());
  await ended;
  clearInterval(beats);
  socket.destroy();
  return hasAnswered;
}
