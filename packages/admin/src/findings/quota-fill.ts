import { sizeText } from '@quorate/text';
import { limits } from '@quorate/text/findings';
import { Check, counted, type Finding } from './finding.ts';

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

/** `name` is the prefix as the tool shows it. */
export type NamedQuota = QuotaFigures & { readonly name: string };

const namedMax = 10;
const makeRoom = 'Delete keys below the prefix, or raise its limits ("quorate quota set").';
const advice = {
  full: `Writes that grow the prefix are refused. ${makeRoom}`,
  'nearly full': makeRoom,
  counting: 'Writes may exceed the limits until the existing keys are counted. Look again soon.',
} as const;

/** Names the first quotas that need attention. A full quota is no failure, because the cluster does what it was told. */
export function checkQuotas(quotas: readonly NamedQuota[] | string): Finding | readonly Finding[] {
  const check = new Check('prefix quotas');
  if (typeof quotas === 'string')
    return check.found('warning', `unknown: ${quotas}`, 'Correct the other findings, and look again.');
  const findings = quotas.flatMap((quota) => {
    const state = quotaState(quota);
    if (state === '' || state === 'closed') return [];
    // A prefix in quotation marks could pass for a command that the tool offers.
    const name = quota.name.replaceAll('"', '\\x22');
    const verdict = state === 'counting' ? 'is still counting' : `is ${state}`;
    return check.found('warning', `${name} ${verdict}: ${figuresOf(quota)}`, advice[state]);
  });
  if (findings.length === 0)
    return quotas.length === 0 ? [] : check.ok(`${counted(quotas.length, 'quota')}, none near a limit`);
  if (findings.length <= namedMax) return findings;
  const rest = `${findings.length - namedMax} more are full, nearly full or still counting`;
  return [...findings.slice(0, namedMax), check.found('warning', rest, '"quorate quota list" shows all.')];
}

/** The usage and the limits, such as "24 B of 2 KiB, 2 of 2 keys". */
export function figuresOf({ bytes, keys, maxBytes = null, maxKeys = null }: QuotaFigures): string {
  return [
    ...(maxBytes === null ? [] : [`${sizeText(bytes)} of ${sizeText(maxBytes)}`]),
    ...(maxKeys === null ? [] : [`${keys} of ${counted(maxKeys, 'key')}`]),
  ].join(', ');
}
