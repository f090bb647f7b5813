import { usageError } from '../cli-error.ts';

/** Reads a lease id: hexadecimal as `lease` prints it, or decimal as in the JSON of entries. `preferred` decides if it can be both. */
export function parseLeaseId(text: string, preferred: 'hexadecimal' | 'decimal' = 'hexadecimal'): bigint {
  const [, sign = '', digits] = /^(-?)(?:0x)?([\da-f]{1,16})$/i.exec(text) ?? [];
  const isDecimal = /^-?\d{1,19}$/.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text);
  if (isDecimal && (digits === undefined || preferred === 'decimal')) return BigInt(text);
  if (digits === undefined) {
    throw usageError(
      `${JSON.stringify(text)} is not a lease id`,
      'Ids are hexadecimal, such as 32695410dcc0ca06.',
    );
  }
  const id = BigInt(`0x${digits}`);
  return BigInt.asIntN(64, sign === '-' ? -id : id);
}
