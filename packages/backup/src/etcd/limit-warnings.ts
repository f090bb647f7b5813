import { type Advice, advice, flag } from '@quorate/text';
import { quotaDefaultBytes, requestDefaultMaxBytes } from '@quorate/protocol';

type Sizes = {
  readonly largestKeyBytes: number;
  readonly largestValueBytes: number;
  readonly dataBytes: number;
};

/** The limits whose defaults are too low for data from etcd. */
export function limitWarnings({ largestKeyBytes, largestValueBytes, dataBytes }: Sizes): readonly Advice[] {
  const warnings: Advice[] = [];
  const largestBytes = Math.max(largestKeyBytes, largestValueBytes);
  if (largestBytes > requestDefaultMaxBytes) {
    warnings.push(
      advice`a key or value has ${largestBytes} bytes: to write such values, start the members with a larger ${flag('max-request-bytes')}`,
    );
  }
  // The engine needs more than the data, and history is compacted from 80 % of the quota on.
  if (dataBytes > quotaDefaultBytes / 2) {
    warnings.push(
      advice`keys and values take ${Math.ceil(dataBytes / 2 ** 20)} MiB: start the members with a ${flag('quota-backend-bytes')} of twice as much, or they may compact the history and refuse writes`,
    );
  }
  return warnings;
}

/** The other warnings of a summary, which hold with any options. */
export function fileWarnings(summary: Sizes & { readonly warnings: readonly string[] }): readonly string[] {
  const ofLimits = new Set(limitWarnings(summary).map(String));
  return summary.warnings.filter((text) => !ofLimits.has(text));
}
