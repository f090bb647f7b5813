import { type Answer, type ClientCall, grpcStatus, localStatus } from '@quorate/grpc/client';
import { leaseService } from '@quorate/protocol';

/** The method that renews a lease. It is the only streaming method that the client uses like a unary call. */
export const renewalPath: string = leaseService.methods.leaseKeepAlive.path;

/** etcd's gRPC proxy reports every failed renewal as a timeout of its own. */
const proxyTimeout = 'context deadline exceeded';
const proxyAdvice = "etcd's gRPC proxy got no renewal in time; it cannot renew leases with a client's login";

/**
 * Sends one request on a stream, and resolves to the first answer. Half-closes the stream only after that answer,
 * because etcd's gRPC proxy drops the requests of a half-closed stream. The caller cancels the call at its deadline.
 */
export async function firstAnswer(call: ClientCall, request: Uint8Array): Promise<Answer> {
  call.send(request);
  const body = await call.receive();
  if (body !== null) {
    call.end();
    // Wait for the stream to end. While it is open, the proxy would delay the next renewal by a third of the TTL.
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
