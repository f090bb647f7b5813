import { type CallOptions, type QuorateClient, QuorateError, type Quota } from '@quorate/client';
import { quotaId } from '@quorate/server/quota-id';
import { shortName } from '@quorate/text';
import { quotaState } from '@quorate/admin/findings';
import { readQuotas } from '../connection/read-quotas.ts';
import { counted, formatBytes } from '../format/units.ts';
import { Check, type Finding } from './examination.ts';

const check = new Check('prefix quotas');
const namedMax = 10;

const makeRoom = 'Delete keys below the prefix, or raise its limits ("quorate quota set").';
const advice = {
  full: `Writes that grow the prefix are refused. ${makeRoom}`,
  'nearly full': makeRoom,
  counting: 'Writes may exceed the limits until the existing keys are counted. Run the command again soon.',
} as const;

/** Looks at the quotas of the prefixes that the user may read. There is no finding without any. */
export async function checkQuotas(client: QuorateClient, call: CallOptions): Promise<readonly Finding[]> {
  try {
    return quotaFindings(await readQuotas(client, '', call));
  } catch (error) {
    if (!(error instanceof QuorateError) || error.code === 'cancelled') throw error;
    return [
      check.found(
        'warning',
        `unknown: ${error.message}`,
        'Correct the other findings, and run the command again.',
      ),
    ];
  }
}

/** Names the first quotas that need attention. A full quota is no failure, because the cluster does what it was told. */
export function quotaFindings(quotas: readonly Quota[]): readonly Finding[] {
  const findings = quotas.flatMap((quota) => {
    const state = quotaState(quota);
    if (state === '' || state === 'closed') return [];
    // A prefix in quotation marks could pass for a command that the doctor offers.
    const name = `${shortName(quota.prefix).replaceAll('"', '\\x22')} (id ${quotaId(quota.prefix)})`;
    const verdict = state === 'counting' ? 'is still counting' : `is ${state}`;
    return check.found('warning', `${name} ${verdict}: ${figuresOf(quota)}`, advice[state]);
  });
  if (findings.length === 0)
    return quotas.length === 0 ? [] : [check.ok(`${counted(quotas.length, 'quota')}, none near a limit`)];
  if (findings.length <= namedMax) return findings;
  const rest = `${findings.length - namedMax} more are full, nearly full or still counting`;
  return [...findings.slice(0, namedMax), check.found('warning', rest, '"quorate quota list" shows all.')];
}

function figuresOf({ bytes, keys, maxBytes, maxKeys }: Quota): string {
  return [
    ...(maxBytes === null ? [] : [`${formatBytes(bytes)} of ${formatBytes(maxBytes)}`]),
    ...(maxKeys === null ? [] : [`${keys} of ${counted(maxKeys, 'key')}`]),
  ].join(', ');
}
