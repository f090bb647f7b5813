// Lets `.ci/run` choose and record the topics of the suite `extra`.
//
//   topics              prints the name of every topic
//   due                 prints the topics that a plain run must take, and explains each choice on standard error
//   files TOPIC...      prints the test files of these topics
//   record COMMIT LIST  records each topic whose files are all in LIST, which runner/passed-files.ts has written
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { dueness, recordPassed } from './runner/extra-records.ts';
import { type ExtraTopic, extraTopics, testFilesOf } from './runner/extra-topics.ts';

const root = join(import.meta.dirname, '..');
const [command = '', ...args] = process.argv.slice(2);

switch (command) {
  case 'topics':
    for (const { name } of extraTopics) console.log(name);
    break;
  case 'due':
    for (const topic of extraTopics) {
      const { isDue, reason } = dueness(topic, root);
      console.error(`${isDue ? 'Included' : 'Left to --all'}: extra:${topic.name}, because ${reason}`);
      if (isDue) console.log(topic.name);
    }
    break;
  case 'files':
    console.log(args.flatMap((name) => testFilesOf(topicNamed(name), root)).join('\n'));
    break;
  case 'record': {
    const [commit = '', list = ''] = args;
    console.log(recordPassed(extraTopics, readFileSync(list, 'utf8').split('\n'), commit, root));
    break;
  }
  default:
    throw new Error('name one of the commands topics, due, files and record');
}

function topicNamed(name: string): ExtraTopic {
  const topic = extraTopics.find((each) => each.name === name);
  if (topic === undefined) throw new Error(`the suite extra has no topic ${name}`);
  return topic;
}
