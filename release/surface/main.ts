// Records what is new in the public surface. It removes no line, except those of a change that `--accept NAME` names.
import { parseArgs } from 'node:util';
import { compiledSurface, declaredSurface } from './current-surface.ts';
import { compare, explain, readList, updated, writeList } from './surface-list.ts';

const { accept = [] } = parseArgs({ options: { accept: { type: 'string', multiple: true } } }).values;
const isAccepted = (subject: string): boolean => accept.some((name) => subject.includes(name));

for (const [name, current] of Object.entries({ ...(await declaredSurface()), ...compiledSurface() })) {
  const recorded = readList(name);
  const lines = updated(recorded, current, isAccepted);
  writeList(name, lines);
  const { changed, added } = compare(recorded, lines);
  console.log(`${name}.txt: ${lines.length} lines, ${added.length} new, ${changed.length} changes accepted`);
  const problems = explain(compare(lines, current));
  if (problems !== '') {
    console.error(problems);
    process.exitCode = 1;
  }
}
