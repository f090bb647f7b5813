import { noRoomForAnswer, type Reservation } from '@quorate/api';
import type { HttpResponse } from '../http-messages.ts';

/**
 * A response up to this size is not charged to the memory pool. A larger response is charged twice its size: once as
 * protobuf, and once as text.
 */
const smallAnswerBytes = 16 * 1024;
/** The timeout for a client that reads nothing of a large response, in milliseconds. */
const unreadMaxMs = 60_000;

/**
 * Reserves memory for a response of about `bytes`, calls `send`, and waits until the client has room for more. Rejects
 * with an ApiError if there is no memory.
 */
export async function writeAnswer(
  response: HttpResponse,
  unread: Reservation,
  bytes: number,
  send: () => Promise<void> | void,
): Promise<void> {
  const isLarge = bytes > smallAnswerBytes;
  if (isLarge && !unread.tryResize(2 * bytes)) throw noRoomForAnswer();
  response.isReserved = isLarge;
  try {
    await send();
    if (response.writableNeedDrain || (isLarge && response.writableEnded)) await drained(response, isLarge);
  } finally {
    response.isReserved = false;
    unread.resize(0);
  }
}

/**
 * Writes a piece of a watch stream, and waits until the piece has been sent or the connection is closed. There is no
 * timeout, because a stalled client holds only this one piece in memory.
 */
export async function writePiece(response: HttpResponse, piece: Uint8Array): Promise<void> {
  const { socket } = response.req;
  if (response.destroyed || socket.destroyed) return;
  const { promise, resolve } = Promise.withResolvers<void>();
  const done = (): void => resolve();
  response.once('close', done).write(piece, done);
  await promise;
  response.off('close', done);
}

/** Resolves when the connection has room again, the response has been sent, or the connection is closed. */
async function drained(response: HttpResponse, hasTimeLimit: boolean): Promise<void> {
  // An HTTP/2 stream has its own timeout.
  const socket = response.req.httpVersionMajor === 1 ? response.req.socket : null;
  if (response.destroyed || socket?.destroyed === true) return;
  const { promise, resolve } = Promise.withResolvers<void>();
  response.once('drain', resolve).once('close', resolve);
  // The HTTP server closes the connection when the socket times out.
  if (hasTimeLimit) socket?.setTimeout(unreadMaxMs);
  await promise;
  response.off('drain', resolve).off('close', resolve);
  if (hasTimeLimit) socket?.setTimeout(0);
}
