/** What the command and the library say differently. Options have the names of their flags, and ids are hexadecimal. */
export type Term =
  | { readonly kind: 'flag' | 'setting'; readonly name: string }
  | { readonly kind: 'values'; readonly values: Readonly<Record<string, string | number | true>> };

/** The words of the command, which messages and the log have unless the library puts its own. */
export function commandWords(term: Term): string {
  switch (term.kind) {
    case 'flag':
      return `--${term.name}`;
    case 'setting':
      return term.name;
    case 'values':
      return Object.entries(term.values)
        .map(([name, value]) => (value === true ? `--${name}` : `--${name} ${value}`))
        .join(' ');
  }
}
