import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import { join } from 'node:path';
import { afterEach, describe, type TestContext } from 'node:test';
import { pathToFileURL } from 'node:url';
import { forgetEndedMembers, memberLogs } from '../system/harness/member-logs.ts';
import { noteTime, timesSoFar } from './file-times.ts';
import './property-seed.ts';

/** Writes a test file for each group, which runs the files of the group. Returns their paths, which sort like the groups. */
export function writeGroups(groups: readonly (readonly string[])[], directory: string): string[] {
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  return groups.map((files, index) => {
    const path = join(directory, `${String(index).padStart(3, '0')}.mjs`);
    writeFileSync(
      path,
      `import { loadInTurn } from ${JSON.stringify(import.meta.url)};\nawait loadInTurn(${JSON.stringify(files, null, 2)}, import.meta.dirname);\n`,
    );
    return path;
  });
}

/**
 * Runs test files in this process, each as a suite, so that its hooks apply to its own tests only. A file that cannot be
 * loaded fails, and the others still run. An exit before the last file has ended fails the process, whatever its code. The
 * time of each file is noted in `directory`.
 */
export async function loadInTurn(files: readonly string[], directory: string): Promise<void> {
  let ended = 0;
  process.on('exit', () => {
    if (ended === files.length) return;
    console.error(
      `the process exited in ${files[ended]}, before ${files.length - ended - 1} more files had run`,
    );
    process.exitCode ||= 1;
  });
  for (const file of files) {
    const start = timesSoFar();
    await describe(file, async () => {
      afterEach((context) => reportMembers(context as TestContext));
      await import(pathToFileURL(file).href);
      // Node.js would write the cache at the exit, and until then other processes would compile the same files.
      flushCompileCache();
    });
    noteTime(directory, file, start);
    ended += 1;
  }
}

/** A failed test has removed the directories of its members, so its report is the only place for their logs. */
function reportMembers(context: TestContext): void {
  if (!context.passed) for (const log of memberLogs()) context.diagnostic(log);
  forgetEndedMembers();
}
