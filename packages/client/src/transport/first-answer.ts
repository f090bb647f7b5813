import { type Answer, type ClientCall, grpcStatus, localStatus } from '@quorate/grpc/client';
import { leaseService } from '@quorate/protocol/internal';

/** The only stream that the client uses for one request and one answer. */
export const renewalPath: string = leaseService.methods.leaseKeepAlive.path;

/** etcd's gRPC proxy reports every failed renewal as a timeout of its own. */
const proxyTimeout = 'context deadline exceeded';
const proxyAdvice = "etcd's gRPC proxy got no renewal in time; it cannot renew leases with a client's login";

/**
 * Asks on a stream, and ends it only after the answer: etcd's gRPC proxy drops the requests of an ended stream. The
 * caller cancels the call at its deadline.
 */
export async function firstAnswer(call: ClientCall, request: Uint8Array): Promise<Answer> {
  call.send(request);
  const body = await call.receive();
  if (body !== null) {
    call.end();
    // While this stream is open, the proxy would delay the next renewal by a third of the TTL.
    await call.receive();
    call.cancel();
    return { ok: true, body };
  }
  const { status } = call;
  if (status === null || status.code === grpcStatus.ok) {
    return { ok: false, status: localStatus(grpcStatus.unavailable, 'the stream ended without an answer') };
  }
  const isOfProxy = status.code === grpcStatus.unknown && status.message === proxyTimeout;
  return { ok: false, status: isOfProxy ? { ...status, message: proxyAdvice } : status };
}
