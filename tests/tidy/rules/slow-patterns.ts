import { SyntaxKind } from 'typescript/unstable/ast';
import { startLine, walk } from '../syntax.ts';
import type { Violation } from '../violation.ts';
import type { Workspace } from '../workspace.ts';

/** What reads untrusted input. */
const exposed = /^packages\/(protocol|grpc|server)\/src\//;

/** A character, an escape or a class that is repeated without a bound, at the start of a pattern or of its groups. */
const repetitionFirst = /^(?:\((?:\?[:=!]|\?<[^>]*>)?)*(?:\\.|\[(?:\\.|[^\]\\])*\]|[^\\[^])(?:[*+]|\{\d+,\})/;

/**
 * A pattern that begins with a repetition, such as `/=+$/`, is tried again from each character of what it repeats, and
 * takes the square of the text: a request of a hundred kilobytes then keeps a member busy for a minute, one of some
 * megabytes for hours.
 */
export function slowPatterns(workspace: Workspace): Violation[] {
  const violations: Violation[] = [];
  for (const { path, tree, kind } of workspace.modules) {
    if (kind !== 'production' || !exposed.test(path)) continue;
    walk(tree, (node) => {
      if (node.kind !== SyntaxKind.RegularExpressionLiteral) return;
      const literal = node.getText(tree);
      const end = literal.lastIndexOf('/');
      const isTriedOnce = literal.slice(end).includes('y');
      if (isTriedOnce || !repetitionFirst.test(literal.slice(1, end))) return;
      const what = `the pattern ${literal} begins with a repetition, which takes the square of a long text`;
      const remedy = 'begin it with ^, or give it the flag y';
      violations.push({ path, line: startLine(tree, node), what, remedy });
    });
  }
  return violations;
}
