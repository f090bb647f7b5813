import { type Bytes, type CallOptions, type QuorateClient, QuorateError, type Quota } from '@quorate/client';
import { quotasAround } from '@quorate/admin/findings';

const latin1 = (bytes: Bytes): string => Buffer.from(bytes).toString('latin1');

/**
 * The quotas that the user may read and that limit some key below `prefix`, the fullest first. A cluster below version 7 has
 * none.
 */
export async function readQuotas(
  client: QuorateClient,
  prefix: Bytes,
  call: CallOptions,
): Promise<readonly Quota[]> {
  try {
    return quotasAround(await client.quotas.list(call), latin1(prefix), (quota) => latin1(quota.prefix));
  } catch (error) {
    const code = error instanceof QuorateError ? error.code : null;
    if (code === 'unimplemented' || code === 'cluster-version-too-low') return [];
    throw error;
  }
}
