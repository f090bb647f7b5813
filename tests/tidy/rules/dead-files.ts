import { posix } from 'node:path';
import { isStringLiteral, type Node } from 'typescript/unstable/ast';
import { findEdges } from '../module-graph.ts';
import { walk } from '../syntax.ts';
import type { Violation } from '../violation.ts';
import type { Workspace } from '../workspace.ts';

/** Their production code is made of test tools. */
const toolPackages: ReadonlySet<string> = new Set(['packages/simulator', 'packages/playground']);

/**
 * Every file must be of use to somebody: production files to what a package exports or runs, the others to
 * a test. A file is also used if a script or a string names its path from the root of the repository. The
 * product does without test support; the simulator and the benchmarks may use it.
 */
export function deadFiles(workspace: Workspace): Violation[] {
  const production = reachable(workspace, productionEntries(workspace));
  const tests = workspace.modules.filter((module) => module.kind === 'test').map((module) => module.path);
  const any = reachable(workspace, new Set([...productionEntries(workspace), ...tests]));
  const violations: Violation[] = [];
  for (const { path, kind } of workspace.modules) {
    if (!any.has(path)) {
      const remedy = 'delete it, or use it';
      violations.push({ path, line: 1, what: 'no export, command or test reaches this file', remedy });
    } else if (kind === 'production' && !production.has(path)) {
      const remedy = 'move it to a folder testing/, or delete it with its test';
      violations.push({ path, line: 1, what: 'only tests reach this file', remedy });
    }
  }
  for (const edge of findEdges(workspace)) {
    const [from, to] = [edge.from, edge.to].map((path) =>
      workspace.modules.find((module) => module.path === path),
    );
    const isPublished =
      from?.kind === 'production' && from.package !== null && !toolPackages.has(from.package.directory);
    if (isPublished && (to?.kind === 'support' || to?.kind === 'test')) {
      const remedy = 'move what it needs out of testing/, which is not published';
      violations.push({
        path: edge.from,
        line: edge.line,
        what: `imports ${edge.to}, made for tests`,
        remedy,
      });
    }
  }
  return violations;
}

function productionEntries(workspace: Workspace): Set<string> {
  const entries = new Set<string>();
  for (const { directory, manifest } of workspace.packages) {
    for (const source of Object.values(manifest.exports)) entries.add(posix.join(directory, source));
  }
  const root = { directory: '.', manifest: workspace.rootManifest };
  for (const { directory, manifest } of [...workspace.packages, root]) {
    // A command is JavaScript, which any Node.js reads, and names the source that it runs.
    for (const target of Object.values(manifest.bin)) {
      const command = posix.join(directory, target);
      for (const path of pathsIn(workspace.files.get(command) ?? '')) {
        entries.add(posix.join(posix.dirname(command), path));
      }
    }
    for (const path of pathsIn(Object.values(manifest.scripts).join(' '))) {
      entries.add(posix.join(directory, path));
    }
  }
  for (const path of workspace.files.keys()) {
    if (/^examples\/[^/]+\/main\.ts$/.test(path)) entries.add(path); // People start them.
    if (/^docs\/\.vitepress\/(config|theme\/index)\.ts$/.test(path)) entries.add(path); // VitePress loads them.
  }
  for (const path of pathsIn(workspace.files.get('.ci/run') ?? '')) {
    entries.add(path);
  }
  return entries;
}

function pathsIn(text: string): string[] {
  return text.match(/[\w./-]+\.ts\b/g) ?? [];
}

function reachable(workspace: Workspace, entries: ReadonlySet<string>): ReadonlySet<string> {
  const targets = new Map<string, string[]>();
  const link = (from: string, to: string): void => {
    targets.set(from, [...(targets.get(from) ?? []), to]);
  };
  for (const edge of findEdges(workspace)) {
    link(edge.from, edge.to);
  }
  for (const { path, tree } of workspace.modules) {
    walk(tree, (node: Node) => {
      if (isStringLiteral(node) && /\.tsx?$/.test(node.text) && workspace.files.has(node.text)) {
        link(path, node.text);
      }
    });
  }
  const seen = new Set<string>();
  const waiting = [...entries];
  for (const path of waiting) {
    if (!seen.has(path)) {
      seen.add(path);
      waiting.push(...(targets.get(path) ?? []));
    }
  }
  return seen;
}
