import { type NamedQuota, quotasAround } from '@quorate/admin/findings';
import { shortName } from '@quorate/text';
import { ApiError, unimplemented } from '../../../api/api-error.ts';
import type { Api } from '../../../api/api.ts';
import { readClusterReport } from '../../../api/cluster-report.ts';
import { numberOf } from '../../../api/json-values.ts';
import { method } from '../../../api/method.ts';
import { counted, formatBytes } from '../../../components/units.ts';
import { bytesOfKey, type Key, shownKey } from '../store/key.ts';
import type { WritePlan } from './write-plan.ts';

type QuotaJson = Partial<Record<'prefix' | 'max_bytes' | 'max_keys' | 'bytes' | 'keys', string>> & {
  readonly is_counting?: boolean;
};

const listQuotas = method<object, { readonly quotas?: readonly QuotaJson[] }>('quorate/quotas/list', {
  timeoutMs: 10_000,
});

export type Quota = NamedQuota & {
  readonly prefix: Key;
  readonly maxBytes: number | null;
  readonly maxKeys: number | null;
};

/** The quotas that the user may read and that limit some key below `prefix`, the fullest first. None below cluster version 7. */
export async function readQuotas(api: Api, signal: AbortSignal, prefix: Key = ''): Promise<Quota[]> {
  try {
    const { quotas = [] } = await api.call(listQuotas, {}, signal);
    return quotasAround(quotas.map(toQuota), prefix, (quota) => quota.prefix);
  } catch (error) {
    if (error instanceof ApiError && error.code === unimplemented) return [];
    throw error;
  }
}

function toQuota(quota: QuotaJson): Quota {
  const prefix = atob(quota.prefix ?? '');
  return {
    prefix,
    name: shortName(bytesOfKey(prefix)),
    bytes: numberOf(quota.bytes),
    keys: numberOf(quota.keys),
    maxBytes: quota.max_bytes === undefined ? null : numberOf(quota.max_bytes),
    maxKeys: quota.max_keys === undefined ? null : numberOf(quota.max_keys),
    isCounting: quota.is_counting === true,
  };
}

/** The quotas of the prefixes, and that of the store as a quota of the empty prefix, by the member with the least room. */
export async function readAllQuotas(api: Api, signal: AbortSignal): Promise<Quota[]> {
  const { members } = await readClusterReport(api, { samples: 0 }, signal);
  const store = members
    .flatMap(({ state }) => (state?.sizeMaxBytes ? [state] : []))
    .map((state) => ({ ...toQuota({}), bytes: state.sizeInUseBytes, maxBytes: state.sizeMaxBytes }))
    .sort((one, other) => one.maxBytes - one.bytes - (other.maxBytes - other.bytes));
  return [...(await readQuotas(api, signal)), ...store.slice(0, 1)];
}

/** The refusal that writes would meet at the first quota that they exceed, or null. As in the member, only growth counts. */
export function overflowOf({ growths, differing }: WritePlan, quotas: readonly Quota[]): ApiError | null {
  const replaced = new Set(differing);
  for (const quota of quotas) {
    const below = [...growths].filter(([key]) => key.startsWith(quota.prefix));
    const keys = below.filter(([key]) => !replaced.has(key)).length;
    const bytes = below.reduce((sum, [, growth]) => sum + growth, 0);
    const keysFit = keys === 0 || quota.keys + keys <= (quota.maxKeys ?? Infinity);
    if (keysFit && (bytes <= 0 || quota.bytes + bytes <= (quota.maxBytes ?? Infinity))) continue;
    const owner = quota.prefix === '' ? 'store' : `prefix "${shownKey(quota.prefix)}"`;
    const need = `${counted(keys, 'new key')} and ${formatBytes(Math.max(0, bytes))} more`;
    return new ApiError(`${need} would exceed the quota of the ${owner}`, 9);
  }
  return null;
}
