/**
 * How many test files share a process, by the first path that matches. Loading the modules takes most of the time of a
 * usual file. The slow folders come first, so that no core is idle at the end.
 */
const groupSizes: readonly (readonly [path: string, files: number])[] = [
  // They change or examine their whole process.
  ['tests/system/host-process.test.ts', 1],
  ['tests/system/tracing.test.ts', 1],
  ['packages/cli/src/command-line/serve/heap-tuning.test.ts', 1],
  ['packages/cli/src/command-line/up/stop-signals.test.ts', 1],

  ['tests/compatibility/', 3],
  ['tests/system/', 4],
  ['tests/', 6],
  ['packages/simulator/', 10],
  ['packages/kv/', 30],
  ['packages/replica/', 30],
  ['packages/cli/', 14],
  ['packages/storage/', 30],
  ['packages/server/', 26],
  ['', 20],
];

/** Divides test files, named by their paths from the root, into groups that share a process, in the order of their start. */
export function groupsOf(files: readonly string[]): string[][] {
  const sorted = files.map((file) => file.replaceAll('\\', '/')).sort();
  const rowOf = (file: string) => groupSizes.find(([path]) => file.startsWith(path));
  return groupSizes.flatMap((row) => [
    ...chunks(
      sorted.filter((file) => rowOf(file) === row),
      row[1],
    ),
  ]);
}

function* chunks(files: readonly string[], size: number): Generator<string[]> {
  for (let start = 0; start < files.length; start += size) yield files.slice(start, start + size);
}
