import { type CallOptions, type ClusterVersion, type QuorateClient, QuorateError } from '@quorate/client';

/** `found` is null if no member could tell. `problem` is null unless one should have: etcd and Quorate 0.1 cannot. */
export type ReadVersion = { readonly found: ClusterVersion | null; readonly problem: string | null };

/** Asks the members at these endpoints for the cluster version. They need no leader. */
export async function readClusterVersion(
  endpoints: readonly string[],
  open: (endpoints: string) => Promise<QuorateClient>,
  call: CallOptions,
): Promise<ReadVersion> {
  if (endpoints.length === 0) return { found: null, problem: null };
  try {
    await using client = await open(endpoints.join(','));
    return { found: await client.clusterVersion({ ...call, serializable: true }), problem: null };
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    return { found: null, problem: error.code === 'unimplemented' ? null : error.message };
  }
}
