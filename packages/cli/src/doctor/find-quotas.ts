import type { NamedQuota } from '@quorate/admin/findings';
import { type CallOptions, type QuorateClient, QuorateError } from '@quorate/client';
import { quotaId } from '@quorate/server/quota-id';
import { shortName } from '@quorate/text';
import { readQuotas } from '../connection/read-quotas.ts';

/** The quotas of the prefixes that the user may read, or why they are unknown. Metrics name a quota by its id. */
export async function findQuotas(client: QuorateClient, call: CallOptions): Promise<NamedQuota[] | string> {
  try {
    const quotas = await readQuotas(client, '', call);
    return quotas.map((each) => ({
      ...each,
      name: `${shortName(each.prefix)} (id ${quotaId(each.prefix)})`,
    }));
  } catch (error) {
    if (!(error instanceof QuorateError) || error.code === 'cancelled') throw error;
    return error.message;
  }
}
