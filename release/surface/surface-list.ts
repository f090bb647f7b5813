import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Stands for a type whose members have lines of their own. */
export const listedBelow = '{}';

/** How the product differs from a recorded list. A line is `SUBJECT` or `SUBJECT: DETAILS`. */
export type Difference = {
  /** Recorded lines whose subject the product has no more. */
  readonly lost: readonly string[];
  /** Subjects that have other details now. */
  readonly changed: readonly Change[];
  /** Lines of new subjects. */
  readonly added: readonly string[];
};

export type Change = {
  readonly subject: string;
  readonly before: readonly string[];
  readonly now: readonly string[];
};

export function compare(recorded: readonly string[], current: readonly string[]): Difference {
  const gone = Map.groupBy(new Set(recorded).difference(new Set(current)), subjectOf);
  const fresh = Map.groupBy(new Set(current).difference(new Set(recorded)), subjectOf);
  const changed: { subject: string; before: string[]; now: string[] }[] = [];
  for (const [subject, before] of gone) {
    const now = fresh.get(subject);
    if (now === undefined) continue;
    changed.push({ subject, before, now });
    gone.delete(subject);
    fresh.delete(subject);
  }
  const lost: string[] = [];
  for (const line of [...gone.values()].flat()) {
    // A type that is exported now appears by its name, and its members are listed under that.
    const parent = changed.find(
      ({ subject, before, now }) =>
        line.startsWith(subject) &&
        /^[.([{<]/.test(line.slice(subject.length)) &&
        unnamedTypes(now) < unnamedTypes(before),
    );
    (parent?.before ?? lost).push(line);
  }
  return { lost, changed, added: [...fresh.values()].flat() };
}

/** The list with the new lines, and with the changes of the subjects that `isAccepted` names. It keeps what is lost. */
export function updated(
  recorded: readonly string[],
  current: readonly string[],
  isAccepted: (subject: string) => boolean,
): string[] {
  const { changed, added } = compare(recorded, current);
  const accepted = changed.filter(({ subject }) => isAccepted(subject));
  const kept = new Set(recorded).difference(new Set(accepted.flatMap(({ before }) => before)));
  return [...kept, ...added, ...accepted.flatMap(({ now }) => now)].sort();
}

/** Says what differs and what to do. Empty if nothing does. */
export function explain({ lost, changed, added }: Difference): string {
  const section = (title: string, lines: readonly string[]): string =>
    lines.length === 0 ? '' : `${title}\n${lines.map((line) => `  ${line}\n`).join('')}`;
  return [
    section('Gone, but programs may use it. Bring it back, if need be as a deprecated alias:', lost),
    section(
      'Changed. If every program keeps working, run "npm run surface -- --accept NAME", else undo it:',
      changed.flatMap(({ before, now }) => [
        ...before.map((line) => `- ${line}`),
        ...now.map((line) => `+ ${line}`),
      ]),
    ),
    section('New. Run "npm run surface" to promise it, or move it to an /internal subpath:', added),
  ].join('');
}

export function readList(name: string): string[] {
  return readFileSync(pathOf(name), 'utf8').split(/\r?\n/).filter(Boolean);
}

export function writeList(name: string, lines: readonly string[]): void {
  writeFileSync(pathOf(name), lines.map((line) => `${line}\n`).join(''));
}

function pathOf(name: string): string {
  return join(import.meta.dirname, `${name}.txt`);
}

function subjectOf(line: string): string {
  return line.replace(/\??: .*/, '');
}

function unnamedTypes(lines: readonly string[]): number {
  return lines.join().split(listedBelow).length;
}
