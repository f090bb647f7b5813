import type { ConfigurationProblem } from './configuration-error.ts';

/**
 * Matches a quoted string, a YAML comment, or the start of a JavaScript comment. `://` and `key: //host/share` are
 * parts of values.
 */
const tokens =
  /"(?:[^"\\\n]|\\.)*"|'[^'\n]*'|(?<!\S)#.*|(\/[/*])(?<=(?:^|[\s,"{}[\]]|":(?: ?\w{1,32})?)..)(?<!\w: ..)/g;

/**
 * Finds the first `//` or `/*` comment in a JSON file. The YAML parser reads such a comment as text, and often joins it
 * with the next key.
 */
export function findJsonComment(path: string, content: string): readonly ConfigurationProblem[] {
  if (!/^(?:\s|#.*\r?\n)*[{/]/.test(content)) return [];
  const found = content.matchAll(tokens).find(([, start]) => start !== undefined);
  if (found === undefined) return [];
  return [
    {
      source: `${path}, line ${content.slice(0, found.index).split('\n').length}`,
      message: `has a ${found[1]} comment, which JSON does not allow, and which may hide the next option; remove it, or begin it with #`,
    },
  ];
}
