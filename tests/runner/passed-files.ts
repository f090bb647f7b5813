import { resolve } from 'node:path';
import type { TestEvent } from 'node:test/reporters';

/**
 * A reporter for a suite's run. It lists the test files whose process has ended without a failed, skipped or unfinished test. The
 * runner's own totals cannot tell that, because they do not count a skipped `describe`.
 */
// oxlint-disable-next-line import/no-default-export -- Node.js looks for it.
export default async function* passedFiles(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  const processOfFile = new Map<string, string>();
  const spoiled = new Set<string>();
  for await (const { type, data } of events) {
    if (type !== 'test:pass' && type !== 'test:fail') continue;
    // The failure of a whole process, such as a crash after its last test, is named after its entry file.
    const entry = resolve(data.entryFile ?? data.name);
    if (type === 'test:fail' || data.skip !== undefined || data.todo !== undefined) spoiled.add(entry);
    // shared-process.ts runs each file as a suite that is named by the file's path.
    else if (data.nesting === 0) processOfFile.set(data.name, entry);
  }
  for (const [file, entry] of processOfFile) if (!spoiled.has(entry)) yield `${file}\n`;
}
