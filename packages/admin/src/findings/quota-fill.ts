import { limits } from '@quorate/text/findings';

/** The usage and the limits of a prefix. A limit that is absent or null does not exist. */
export type QuotaFigures = {
  readonly bytes: number;
  readonly keys: number;
  readonly maxBytes?: number | null | undefined;
  readonly maxKeys?: number | null | undefined;
  readonly isCounting: boolean;
};

/** The used part of the limit that is nearest. A limit of 0 closes a prefix on purpose, so it does not count. */
function quotaFill({ bytes, keys, maxBytes, maxKeys }: QuotaFigures): number {
  return Math.max(maxBytes ? bytes / maxBytes : 0, maxKeys ? keys / maxKeys : 0);
}

/** What an operator should know about a quota besides its figures. Empty if it has room. */
export function quotaState(quota: QuotaFigures): 'full' | 'nearly full' | 'counting' | 'closed' | '' {
  const fill = quotaFill(quota);
  if (fill >= limits.quotaUsed.failure) return 'full';
  if (quota.isCounting) return 'counting';
  if (fill >= limits.quotaUsed.warning) return 'nearly full';
  return quota.maxBytes === 0 || quota.maxKeys === 0 ? 'closed' : '';
}

/** The quotas that limit some key below `prefix`, the fullest first. Prefixes have one character for each byte. */
export function quotasAround<Quota extends QuotaFigures>(
  quotas: readonly Quota[],
  prefix: string,
  prefixOf: (quota: Quota) => string,
): Quota[] {
  return quotas
    .filter((quota) => prefixOf(quota).startsWith(prefix) || prefix.startsWith(prefixOf(quota)))
    .sort((one, other) => quotaFill(other) - quotaFill(one));
}
