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
 * loaded fails, and the others still run. An exit before the last file has ended fails the process, whatever its code.
 */
export async function loadInTurn(files: readonly string[]): Promise<void> {
  let ended = 0;
  process.on('exit', () => {
    if (ended === files.length) return;
    console.error(
      `the process exited in ${files[ended]}, before ${files.length - ended - 1} more files had run`,
    );
    process.exitCode ||= 1;
  });
  for (const file of files) {
    await describe(file, async () => {
      await import(pathToFileURL(file).href);
      // Node.js would write the cache at the exit, and until then other processes would compile the same files.
      flushCompileCache();
    });
    ended += 1;
  }
}
