import { health, healthService, kvService, OperationMethod } from '@quorate/protocol';
import type { Connection } from '../transport/connection.ts';
import { isForUser, wantsLogin } from '../transport/transport-failure.ts';
import { askOnce } from '../transport/ask-once.ts';

const probeTimeoutMs = 1_000;
const { path, request } = kvService.methods.range;

export type ProbeResult = 'serves' | 'alive' | 'fails';

export const probedKey: Uint8Array = new TextEncoder().encode('health');

export function probeRequest(key = probedKey): Uint8Array {
  return request.encode(request.create({ key, countOnly: true })).finish();
}

/**
 * Checks whether a connection leads to a member that has a leader. The probe is a linearizable read, like that of
 * `etcdctl endpoint health`. It uses the operation stream, which a proxy keeps at one member.
 *
 * Without a valid token, the best result is `alive`, which a learner or a partitioned member also gives.
 */
export async function probe(connection: Connection, key = probedKey): Promise<ProbeResult> {
  if (!connection.isReady) return 'fails';
  const result = await connection.unary({
    path,
    body: probeRequest(key),
    timeoutMs: probeTimeoutMs,
    signal: undefined,
    session: null,
    operation: OperationMethod.RANGE,
  });
  if (result.ok) return 'serves';
  // A member checks the token before it contacts the leader, and permissions afterwards. So "permission denied" shows
  // that the member has a leader, but a refused token does not.
  if (!wantsLogin(result.failure.details)) return isForUser(result.failure.details) ? 'serves' : 'fails';
  const answer = await askOnce(connection, healthService.methods.check, { service: '' }, probeTimeoutMs);
  return answer?.status === health.HealthCheckResponse_ServingStatus.SERVING ? 'alive' : 'fails';
}
