import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { causeOf, changedSince, type ExtraTopic, testFilesOf } from './extra-topics.ts';

/** Each topic has a file here with the commit at which it last passed, so that parallel runs never write the same file. */
const folder = '.ci/passed';

/** Whether a plain `.ci/run` must run a topic in the checkout at `root`, and why. */
export function dueness(topic: ExtraTopic, root: string): { isDue: boolean; reason: string } {
  const record = join(root, folder, topic.name);
  if (!existsSync(record)) return { isDue: true, reason: `${folder} has no record of it` };
  const commit = readFileSync(record, 'utf8').trim();
  const passed = `it passed at ${commit.slice(0, 8)}`;
  const changed = changedSince(commit, root);
  if (changed === null) return { isDue: true, reason: `${passed}, and git lacks that commit` };
  const cause = causeOf(topic, changed);
  return cause === undefined
    ? { isDue: false, reason: `its sources have not changed since ${passed}` }
    : { isDue: true, reason: `${cause} has changed since ${passed}` };
}

/**
 * Records `commit` for each topic whose test files have all passed, and returns a sentence about the outcome. Records nothing if the
 * checkout differs from the commit, because the tests have then run on other code.
 */
export function recordPassed(
  topics: readonly ExtraTopic[],
  passedFiles: readonly string[],
  commit: string,
  root: string,
): string {
  const changed = changedSince(commit, root);
  if (changed === null || changed.some((path) => !path.startsWith(`${folder}/`))) {
    return `No topic is recorded, because the checkout differs from commit ${commit.slice(0, 8)}.`;
  }
  const names = topics
    .filter((topic) => testFilesOf(topic, root).every((file) => passedFiles.includes(file)))
    .map(({ name }) => name);
  if (names.length === 0) return 'No topic is recorded, because none has passed without a skipped test.';
  mkdirSync(join(root, folder), { recursive: true });
  for (const name of names) writeFileSync(join(root, folder, name), `${commit}\n`);
  return `Recorded as passed: ${names.join(', ')}. Commit ${folder} to keep that.`;
}
