/** Parses a whole number from `min` to `max`. Returns null for anything else. */
function wholeNumber(text: string | undefined, min: number, max: number): number | null {
  if (text === undefined || !/^[+-]?\d{1,16}$/.test(text)) return null;
  const number = Number(text);
  return number >= min && number <= max ? number : null;
}

export function signed32(text: string | undefined): number | null {
  return wholeNumber(text, -(2 ** 31), 2 ** 31 - 1);
}

export function unsigned32(text: string | undefined): number | null {
  return wholeNumber(text, 0, 2 ** 32 - 1);
}

export function unsigned64(text: string | undefined): bigint | null {
  if (text === undefined || !/^\+?\d{1,20}$/.test(text)) return null;
  const number = BigInt(text.replace('+', ''));
  return number < 2n ** 64n ? number : null;
}
