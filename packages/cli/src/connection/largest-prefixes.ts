import { type Alarm, type CallOptions, type QuorateClient, QuorateError } from '@quorate/client';
import { describeUsage } from '@quorate/text';

export const partialNote = 'Only the keys that you may read are counted.';

/** A sentence that names the three largest prefixes that the user may read. Empty without the alarm NOSPACE. */
export async function explainNoSpace(
  client: QuorateClient,
  alarms: readonly Alarm[],
  call: CallOptions,
): Promise<string> {
  if (!alarms.some(({ type }) => type === 'NOSPACE')) return '';
  try {
    const usage = await client.usage('', { timeoutMs: 30_000, ...call, limit: 3 });
    const text = describeUsage(usage);
    return usage.isPartial && text !== '' ? `${text} ${partialNote}` : text;
  } catch (error) {
    if (!(error instanceof QuorateError) || error.code === 'cancelled') throw error;
    if (error.code === 'unimplemented' || error.code === 'permission-denied') return '';
    return `"quorate usage" names the largest prefixes, which could not be measured now: ${error.message}.`;
  }
}
