/** The rule for the prefix of a namespace, a view or an adapter: it must not end in a letter or a digit. */

/** A combining mark belongs to the character before it, as in a decomposed "é". */
const openEndPattern = /[\p{L}\p{N}]\p{M}*$/u;

/**
 * The error message for a prefix that is also the beginning of longer names, or null. `keeping` gets the code for a
 * namespace with the same bytes, and returns the code by which the program keeps its stored keys.
 */
export function findPrefixProblem(
  where: string,
  prefix: string,
  keeping: (namespace: string) => string,
): string | null {
  if (!openEndPattern.test(prefix)) return null;
  const [given, longer, closed] = [prefix, `${prefix}2`, `${prefix}/`].map((text) => JSON.stringify(text));
  return (
    `${where}: the prefix ${given} ends in a letter or a digit, so it also covers the keys of ${longer}. ` +
    `To keep the keys that you have stored, write ${keeping(`client.namespace(Buffer.from(${given}))`)}. ` +
    `If you have none, end the prefix with a separator, as in ${closed}. ` +
    'A new prefix hides the stored keys, and makes old and new processes take different locks.'
  );
}
