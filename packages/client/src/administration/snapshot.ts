import { maintenanceService } from '@quorate/protocol';
import type { Route } from '../endpoints/endpoint-set.ts';
import { loginsMax } from '../sessions/login.ts';
import { decodeAnswer } from '../calls/prepared-call.ts';
import type { Sender } from '../calls/sender.ts';
import { openStream, streamFailed } from '../calls/streams.ts';
import { cancelled, QuorateError } from '../quorate-error.ts';

/** A part of a snapshot. */
export type SnapshotPart = {
  readonly bytes: Uint8Array;
  /** The approximate number of bytes after this part. 0 in the last part. */
  readonly remainingBytes: number;
  /** The revision of the snapshot. 0 if the server does not report it, as with etcd. */
  readonly revision: number;
};

/**
 * Streams a snapshot of one member. It does not continue after a failure: the caller has to start again. Parts are
 * received only as fast as the caller takes them. Throws a QuorateError.
 */
export async function* readSnapshot(
  sender: Sender,
  route: Route,
  signal: AbortSignal,
  logins = 0,
): AsyncGenerator<SnapshotPart, void, undefined> {
  const { path, request, response } = maintenanceService.methods.snapshot;
  const opened = await openStream(sender, route, path, signal, false);
  const { stream, failure } = opened;
  if (stream === null) throw signal.aborted ? cancelled(signal, 'none') : failure.error;
  const cancel = (): void => stream.cancel();
  signal.addEventListener('abort', cancel);
  if (signal.aborted) cancel();
  stream.send(request.encode({}).finish());
  stream.end();
  const messages = stream.messages();
  let isComplete = false;
  let hasBegun = false;
  opened.route.use();
  try {
    for (let next = await messages.next(); ; next = await messages.next()) {
      if (next.done === true) {
        if (signal.aborted) throw cancelled(signal, 'none');
        if (next.value !== null) {
          const { error, advice } = streamFailed(sender, opened, next.value);
          // Also retry after `wrong-cluster`. If the cluster was restored from a backup, the request named the old
          // cluster's ids. The client may have learned the new ids since, and a second request then succeeds.
          const mayPass = advice === 'log-in' || error.code === 'wrong-cluster';
          if (!mayPass || hasBegun || logins === loginsMax) throw error;
          yield* readSnapshot(sender, route, signal, logins + 1);
          return;
        }
        if (!isComplete) throw cutShort(route);
        return;
      }
      const { blob, remainingBytes, header } = decodeAnswer(response, next.value, route.endpoint.address);
      hasBegun = true;
      isComplete = remainingBytes === 0;
      yield { bytes: blob, remainingBytes, revision: header?.revision ?? 0 };
    }
  } finally {
    signal.removeEventListener('abort', cancel);
    stream.cancel();
    opened.route.release();
  }
}

function cutShort({ endpoint }: Route): QuorateError {
  const message = `${endpoint.address} ended the snapshot before it was complete`;
  return new QuorateError('server-error', message, { endpoint: endpoint.address });
}
