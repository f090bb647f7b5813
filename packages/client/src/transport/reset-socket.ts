import type { Socket } from 'node:net';

/**
 * Breaks a TCP connection with a reset, or closes it if its end is being sent. libuv refuses a reset during a shutdown, and
 * Node.js then never closes the handle, so the process spins at its exit.
 */
export function resetSocket(socket: Socket): void {
  if (socket.writableEnded && !socket.writableFinished) socket.destroy();
  else socket.resetAndDestroy();
}
