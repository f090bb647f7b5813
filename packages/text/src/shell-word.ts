/** Anything else has a meaning for some shell. */
const plain = /^[\w@%+=:,./-]+$/;

/** Quotes a word for bash and other shells. */
export function shellWord(text: string): string {
  return plain.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}
