import { endsWithEmptyLine } from '@quorate/api';
import type { Clock } from '@quorate/replica';
import { writePiece } from '../gateway/answer-writer.ts';
import type { HttpResponse } from '../http-messages.ts';

/** The heartbeat interval. Proxies close idle connections, and only a write detects that a client is gone. */
const heartbeatMs = 15_000;
const comment = Buffer.from(':\n\n');

/**
 * Writes server-sent events. It takes the next events only after the previous ones have been sent, so a slow reader's
 * backlog stays in the store and not in memory.
 */
export async function writeEvents(
  response: HttpResponse,
  events: AsyncIterable<Uint8Array>,
  clock: Clock,
): Promise<void> {
  let isIdle = false;
  let beating: Promise<void> | null = null;
  const beat = (): void => {
    if (isIdle) {
      beating ??= writePiece(response, comment).then(() => {
        beating = null;
      });
    }
    timer = clock.setTimer(heartbeatMs, beat);
  };
  let timer = clock.setTimer(heartbeatMs, beat);
  const pieces = events[Symbol.asyncIterator]();
  // This is a function because a variable in the loop would keep the last piece in memory while the stream is idle.
  const writeNext = async (): Promise<boolean> => {
    const { done, value: piece } = await pieces.next();
    isIdle = false;
    if (done === true) return false;
    if (beating !== null) await beating;
    await writePiece(response, piece);
    isIdle = endsWithEmptyLine(piece);
    return !response.destroyed;
  };
  try {
    while (await writeNext());
    if (!response.destroyed) response.end();
  } finally {
    timer.cancel();
    await pieces.return?.();
  }
}
