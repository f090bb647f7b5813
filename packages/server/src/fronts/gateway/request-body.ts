import { ApiError, type Reservation } from '@quorate/api';
import type { Clock } from '@quorate/replica';
import { ByteQueue } from './byte-queue.ts';
import { JsonSplitter } from './json-splitter.ts';
import type { HttpRequest } from '../http-messages.ts';

export type BodyLimits = {
  /** The largest body in bytes. In a stream, the largest object. */
  readonly maxBytes: number;
  /** Reserves memory for the bytes being received. The memory is released when reading ends. */
  readonly reservation: Reservation;
};

/** Reads a whole body. Rejects with an ApiError if it is too large, too late or incomplete. */
export async function readBody(
  request: HttpRequest,
  {
    maxBytes,
    reservation,
    clock,
    timeoutMs,
    tooLarge = () =>
      new ApiError('resource-exhausted', `the request is larger than ${maxBytes} bytes`, 'none'),
  }: BodyLimits & { readonly clock: Clock; readonly timeoutMs: number; readonly tooLarge?: () => ApiError },
): Promise<Buffer> {
  // A client that has sent `Expect: 100-continue` is refused before it sends the body.
  if (Number(request.headers['content-length']) > maxBytes) throw tooLarge();
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
  const body = new ByteQueue();
  const timer = clock.setTimer(timeoutMs, () => {
    reject(new ApiError('deadline-exceeded', `the request was not complete after ${timeoutMs} ms`, 'none'));
  });
  const receive = (chunk: Buffer): void => {
    try {
      body.add(chunk);
      reservation.resize(body.roomBytes);
      if (body.bytes.length > maxBytes) throw tooLarge();
    } catch (error) {
      reject(error);
    }
  };
  const breakOff = (): void => reject(new ApiError('cancelled', 'the client has gone', 'none'));
  request.on('data', receive);
  request.once('end', () => resolve(body.bytes));
  request.once('error', breakOff);
  request.once('close', breakOff);
  try {
    return await promise;
  } finally {
    timer.cancel();
    request.off('data', receive);
    reservation.resize(0);
  }
}

/** Yields the JSON objects of a body as they arrive. Throws an ApiError. Ends when the client disconnects. */
export async function* readObjects(
  request: HttpRequest,
  { maxBytes, reservation }: BodyLimits,
): AsyncGenerator<string> {
  const splitter = new JsonSplitter(maxBytes);
  try {
    for await (const chunk of chunksOf(request)) {
      splitter.add(chunk);
      reservation.resize(splitter.heldBytes);
      for (let text = splitter.take(); text !== null; text = splitter.take()) yield text;
      reservation.resize(splitter.heldBytes);
    }
    splitter.finish();
  } finally {
    reservation.resize(0);
  }
}

/** Yields the chunks of a body. An aborted body ends without an error, because the call's signal reports it. */
async function* chunksOf(request: HttpRequest): AsyncGenerator<Buffer> {
  try {
    yield* request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>;
  } catch (error) {
    if (!request.destroyed) throw error;
  }
}
