import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import { join } from 'node:path';
import { describe } from 'node:test';
import { pathToFileURL } from 'node:url';

/** Writes a test file for each group, which runs the files of the group. Returns their paths, which sort like the groups. */
export function writeGroups(groups: readonly (readonly string[])[], directory: string): string[] {
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  return groups.map((files, index) => {
    const path = join(directory, `${String(index).padStart(3, '0')}.mjs`);
    writeFileSync(
      path,
      `import { loadInTurn } from ${JSON.stringify(import.meta.url)};\nawait loadInTurn(${JSON.stringify(files, null, 2)});\n`,
    );
    return path;
  });
}

/**
 * Runs test files in this process, each as a suite, so that its hooks apply to its own tests only. A file that cannot be
 * loaded fails, and the others still run.
 */
export async function loadInTurn(files: readonly string[]): Promise<void> {
  for (const file of files) {
    await describe(file, async () => {
      await import(pathToFileURL(file).href);
      // Node.js would write the cache at the exit, and until then other processes would compile the same files.
      flushCompileCache();
    });
  }
}
