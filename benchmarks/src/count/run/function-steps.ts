import type { Profiler } from 'node:inspector';
import { type Steps, toTenths } from '../counts.ts';

/** A function is named if it has so many steps an operation, and this share of all. That keeps the record short. */
const namedMin = { steps: 0.5, share: 0.0003 };

/**
 * The steps of a function: its calls, and the further iterations of its loops. V8 gives the range of the function, and then those
 * of its blocks, each before the blocks inside it. Only a loop makes a block run more often than the block around it.
 */
export function stepsOf(ranges: readonly Profiler.CoverageRange[]): number {
  const enclosing: Profiler.CoverageRange[] = [];
  let steps = 0;
  for (const range of ranges) {
    while ((enclosing.at(-1)?.endOffset ?? Infinity) <= range.startOffset) enclosing.pop();
    steps += Math.max(0, range.count - (enclosing.at(-1)?.count ?? 0));
    enclosing.push(range);
  }
  return steps;
}

/**
 * A name such as `raft/commit.ts:advanceCommit`, of the package, the file and the function. It has no line, no folder, and none
 * of the suffixes with which the bundler tells equal names apart, because unrelated changes alter those.
 */
export function stableName(source: string, functionName: string): string {
  const folders = source.split('/');
  const owner = folders[Math.max(folders.lastIndexOf('packages'), folders.lastIndexOf('node_modules')) + 1];
  const file = folders.length === 1 ? source : `${owner}/${folders.at(-1)}`;
  return `${file}:${functionName.replaceAll(/\$\d+/g, '').replaceAll(/\s+/g, '-') || '(anonymous)'}`;
}

/** Divides the steps of each function by the number of operations. The total includes the functions that are too small to name. */
export function perOperation(sums: ReadonlyMap<string, number>, operations: number): Steps {
  const all = sums.values().reduce((sum, steps) => sum + steps, 0);
  const stepsMin = Math.max(namedMin.steps * operations, namedMin.share * all);
  const named = [...sums].filter(([, steps]) => steps >= stepsMin);
  return {
    total: toTenths(all / operations),
    functions: Object.fromEntries(named.map(([name, steps]) => [name, toTenths(steps / operations)])),
  };
}
