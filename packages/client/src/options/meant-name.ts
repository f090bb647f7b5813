import { editDistance } from '@quorate/text';

/** Maps each of our option names to the names that other libraries use. Case, separators and units do not matter. */
export type Spellings = Readonly<Record<string, readonly string[]>>;

const units: ReadonlySet<string> = new Set(
  'in ms msec millis milliseconds s sec secs second seconds mins minutes hours days bytes kb mb'.split(' '),
);

/** Returns the name in `names` that `written` most likely stands for, or null if none is close. */
export function meantName(
  written: string,
  names: readonly string[],
  spellings: readonly Spellings[],
): string | null {
  return (
    names.find((name) => isSameName(written, name)) ??
    names.find((name) => spellings.some((each) => each[name]?.some((other) => isSameName(written, other)))) ??
    names.find((name) => isTypo(letters(written), letters(name))) ??
    names.find((name) => isTypo(withoutUnit(written).join(''), withoutUnit(name).join(''))) ??
    null
  );
}

/** True if the names differ only in case, separators, unit or the order of their words. */
function isSameName(one: string, other: string): boolean {
  const [first, second] = [withoutUnit(one), withoutUnit(other)];
  return (
    letters(one) === letters(other) ||
    first.join('') === second.join('') ||
    first.toSorted().join('') === second.toSorted().join('')
  );
}

/**
 * Whether `written` is a typo of `name`. The test is stricter for short names, because short words that differ in one
 * letter, especially the first, are often different words.
 */
function isTypo(written: string, name: string): boolean {
  if (name.length < 4) return false;
  if (name.length < 9) return written[0] === name[0] && editDistance(written, name) <= 1;
  return editDistance(written, name) <= 2;
}

function withoutUnit(name: string): string[] {
  const words = name.split(/[_\- ]|(?<=[a-z])(?=[A-Z])/).map(letters);
  // Drop a leading "with", because the options of etcd's Go client have names like `WithLease`.
  return words.filter((word, index) => (index === 0 ? word !== 'with' : !units.has(word)));
}

function letters(name: string): string {
  return name.toLowerCase().replaceAll(/[_\- ]/g, '');
}
