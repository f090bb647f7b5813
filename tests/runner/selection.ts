import { filesOf, suites } from './suites.ts';

export type Selection = {
  readonly files: readonly string[];
  /** A sentence for each other suite that has further matching files, with the command that runs them. */
  readonly omissions: readonly string[];
};

/**
 * The files of a suite that have one of `texts` in their path, or all its files without a text. A filter of `quick` also
 * selects from `system`, because many unit tests are there only for their cost.
 */
export function selectFiles(name: string, texts: readonly string[], root: string): Selection {
  const matching = new Map(
    Object.entries(suites).map(([each, suite]) => [
      each,
      filesOf(suite, root).filter((file) => texts.length === 0 || texts.some((text) => file.includes(text))),
    ]),
  );
  if (texts.length === 0) return { files: matching.get(name) ?? [], omissions: [] };
  const names = name === 'quick' ? [name, 'system'] : [name];
  const files = names.flatMap((each) => matching.get(each) ?? []).sort();
  // A file that belongs to two suites counts for the first.
  const counted = new Set(files);
  const omissions: string[] = [];
  for (const [other, found] of matching) {
    const omitted = found.filter((file) => !counted.has(file));
    if (omitted.length === 0) continue;
    for (const file of omitted) counted.add(file);
    const subject =
      omitted.length === 1 ? '1 matching file belongs' : `${omitted.length} matching files belong`;
    omissions.push(
      `Not run: ${subject} to the suite ${other}. Use: npm run suite -- ${other} ${texts.join(' ')}`,
    );
  }
  return { files, omissions };
}
