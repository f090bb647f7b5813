import { slowFiles } from './slow-files.ts';

/**
 * How many test files share a process, by the first path that matches. Loading the modules takes most of the time of a
 * usual file. The slow folders come first, so that no core is idle at the end.
 */
const groupSizes: readonly (readonly [path: string, files: number])[] = [
  // They change or examine their whole process.
  ['tests/system/host-process.test.ts', 1],
  ['tests/system/tracing.test.ts', 1],
  ['tests/soak/shared/sampling.test.ts', 1],
  ['packages/cli/src/serve/heap-tuning.test.ts', 1],
  ['packages/cli/src/up/stop-signals.test.ts', 1],

  ['tests/compatibility/', 3],
  ['tests/system/', 4],
  ['tests/client/', 14],
  ['tests/', 6],
  ['packages/simulator/', 10],
  ['packages/kv/', 30],
  ['packages/replica/', 30],
  ['packages/cli/', 14],
  ['packages/embedded/', 14],
  ['packages/storage/', 30],
  ['packages/server/', 26],
  ['', 20],
];

/**
 * Divides test files, named by their paths from the root, into groups that share a process, in the order of their start. A slow
 * file or a long one has a process of its own.
 */
export function groupsOf(files: readonly string[]): string[][] {
  const slow = slowFiles.filter((file) => files.includes(file));
  const others = files.filter((file) => !slow.includes(file));
  const long = others.filter((file) => file.endsWith('.long.test.ts'));
  const rowOf = (file: string) => groupSizes.find(([path]) => file.startsWith(path));
  const shared = groupSizes.flatMap((row) => [
    ...chunks(
      others.filter((file) => !long.includes(file) && rowOf(file) === row),
      row[1],
    ),
  ]);
  return [...chunks([...slow, ...long], 1), ...shared];
}

function* chunks(files: readonly string[], size: number): Generator<string[]> {
  for (let start = 0; start < files.length; start += size) yield files.slice(start, start + size);
}
