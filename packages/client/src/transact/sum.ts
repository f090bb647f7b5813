import type { IncrementRequest } from '@quorate/protocol';
import { decodeText } from '../bytes.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { QuorateError } from '../quorate-error.ts';

/** As at the server, a longer value does not count as a number. */
const numberMaxBytes = 32;

/** The result of an increment, by the rules of the server. Throws `not-a-number`, `overflow` or `out-of-bounds`. */
export function sumOf(entry: KeyValue | null, { key: bytes, by, min, max }: IncrementRequest): number {
  const key = decodeText(bytes);
  const name = JSON.stringify(key);
  const text = entry?.text() ?? '0';
  if (text.length > numberMaxBytes || !/^-?\d+$/.test(text))
    throw new QuorateError('not-a-number', `the value of ${name} is not a whole number`, { key });
  const sum = Number(text) + 0 + by;
  if (!Number.isSafeInteger(Number(text)) || !Number.isSafeInteger(sum))
    throw new QuorateError('overflow', `the counter ${name} would pass ±(2^53 - 1)`, { key });
  if (sum < (min ?? sum) || sum > (max ?? sum))
    throw new QuorateError(
      'out-of-bounds',
      `the counter ${name} would be ${sum < (min ?? sum) ? `below ${min}` : `above ${max}`}`,
      { key },
    );
  return sum;
}
