// Prints the files of the suite `extra` that `.ci/run` must run, and says on standard error which topics it leaves out.
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { causeOf, changedSince, extraTopics } from './runner/extra-topics.ts';

const root = join(import.meta.dirname, '..');
const commit = readFileSync(join(root, '.ci/last-all'), 'utf8').trim();
const since = `since the last recorded --all, at ${commit.slice(0, 8)}`;
const changed = changedSince(commit, root);

for (const topic of extraTopics) {
  const cause = changed === null ? 'git cannot tell what' : causeOf(topic, changed);
  if (cause === undefined) {
    console.error(`Left to --all: ${topic.name}, whose sources have not changed ${since}`);
  } else {
    console.error(`Included: ${topic.name}, because ${cause} has changed ${since}`);
    console.log(globSync([...topic.tests], { cwd: root }).join('\n'));
  }
}
