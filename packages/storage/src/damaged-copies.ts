import type { FileSystem } from './file-system.ts';
import { diskErrorCode } from './storage-error.ts';

/**
 * How many of the latest quarantined copies are kept, besides the first. The first copy shows how the damage began, and
 * the latest have the newest data. More copies would fill a failing disk.
 */
const latestKept = 2;

/** The name of the next copy: `base`, then `base-2`, `base-3` and so on, after the highest number in `names`. */
export function nextCopyName(names: readonly string[], base: string): string {
  const last = names.reduce((highest, name) => Math.max(highest, copyNumber(name, base)), 0);
  return last === 0 ? base : `${base}-${last + 1}`;
}

/** The number of a copy, from 1. Returns 0 for a name that `nextCopyName` does not make, as after a manual rename. */
export function copyNumber(name: string, base: string): number {
  const match = name.startsWith(base) ? /^(?:-([2-9]|[1-9]\d{1,5}))?$/.exec(name.slice(base.length)) : null;
  return match === null ? 0 : Number(match[1] ?? 1);
}

/** The copies to remove when one more is added. */
export function surplusCopies(copies: readonly string[]): readonly string[] {
  const numbersPadded = (name: string): string => name.replace(/\d+$/, (digits) => digits.padStart(6, '0'));
  const oldestFirst = copies.toSorted((one, other) => (numbersPadded(one) < numbersPadded(other) ? -1 : 1));
  return oldestFirst.slice(1, 1 - latestKept);
}

/** Removes the files that match `ownNames`. Skips folders and protected files, so that they cannot stop a repair. */
export async function emptyCopy(fileSystem: FileSystem, directory: string, ownNames: RegExp): Promise<void> {
  const skipForeign = (error: unknown): readonly string[] => {
    if (['ENOENT', 'ENOTDIR', 'EISDIR', 'EPERM', 'EACCES'].some((code) => code === diskErrorCode(error)))
      return [];
    throw error;
  };
  for (const name of await fileSystem.list(directory).catch(skipForeign)) {
    if (ownNames.test(name)) await fileSystem.remove(`${directory}/${name}`).catch(skipForeign);
  }
}
