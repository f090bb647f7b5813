import { bumpRevisionMax } from '@quorate/backup/reader';
import { parseCount } from '../format/units.ts';

/** The value of `--bump-revision`, or undefined for the default. */
export function parseBump(text: string | undefined): number | undefined {
  return text === undefined ? undefined : parseCount('--bump-revision', text, 0, bumpRevisionMax);
}
