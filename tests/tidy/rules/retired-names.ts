import { isIdentifier, isPrivateIdentifier } from 'typescript/unstable/ast';
import { startLine, walk } from '../syntax.ts';
import type { Violation } from '../violation.ts';
import type { Workspace } from '../workspace.ts';

/** Each pattern is matched against a name in kebab-case, and comes with the word to use instead. */
const retiredWords: readonly (readonly [RegExp, string])[] = [
  [/\bfound(ers?|ing|ed|-or-join)\b/, 'bootstrap, or initial member'],
  [
    /\b(dated|(backup|cluster|expiry|lease|majority)-dates?|date-(gate|offsets|policies|range))\b/,
    'wall-clock time, clock or timestamp',
  ],
  [/\b(doubted|doubt-ms|history-doubt)\b/, 'clock uncertainty'],
  [/\b((chain|one|other|own|same|two)-histor(y|ies)|history-(guard|record|talk))\b/, 'timeline'],
  [/\b(answer-turns|loop-turn)\b/, 'iteration, for the event loop'],
  [/\bstray-keys?\b/, 'orphaned lock key'],
  [/\bstore-aside\b/, 'scratch store'],
  [/\bstrangers?\b/, 'unauthenticated caller, unknown peer or untrusted input'],
  [/\bill(ness(es)?)?\b/, 'unhealthy, or impairment'],
  [/\bgives?-way\b/, 'hand over leadership'],
  [/\bmend(s|ed)?\b/, 'fix, or heal'],
];

/** These are refused only as whole names. */
const vagueNames: ReadonlySet<string> = new Set([
  ...['Backlog', 'Course', 'Follower', 'Look', 'Past', 'Patience', 'Place', 'Side', 'Soundness'],
  ...['#goesOn', '#look', '#loseTouch', 'desk', 'dissolve', 'farewellMs', 'isOfSome'],
]);

/** Programs, stored files or command lines depend on these. */
const keptNames: ReadonlySet<string> = new Set(['founding', 'foundedMs', 'OTHER_HISTORY', 'ill-leader']);

/** Identifiers and the names of source files use the words of the glossary in docs/internals/architecture.md. */
export function retiredNames(workspace: Workspace): Violation[] {
  const violations: Violation[] = [];
  const allowed = new Set(keptNames);
  for (const { path, tree } of workspace.modules) {
    const check = (name: string, lineOf: () => number): void => {
      if (allowed.has(name)) return;
      const remedy = remedyFor(name);
      if (remedy === null) allowed.add(name);
      else violations.push({ path, line: lineOf(), what: `the name ${name} is retired`, remedy });
    };
    for (const name of path.split(/[./]/)) check(name, () => 1);
    walk(tree, (node) => {
      if (isIdentifier(node) || isPrivateIdentifier(node)) check(node.text, () => startLine(tree, node));
    });
  }
  return violations;
}

function remedyFor(name: string): string | null {
  if (vagueNames.has(name)) return 'name it after what it is or does';
  const words = name.replaceAll(/_|(?<=[a-z\d])(?=[A-Z])/g, '-').toLowerCase();
  const [, instead] = retiredWords.find(([pattern]) => pattern.test(words)) ?? [];
  return instead === undefined ? null : `say ${instead}`;
}
