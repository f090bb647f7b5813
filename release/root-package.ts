import { join } from 'node:path';
import manifest from '../package.json' with { type: 'json' };

export const root: string = join(import.meta.dirname, '..');
export const dist: string = join(root, 'dist');

/** What users can import: the source and the built files of each export. */
export const entries: readonly Readonly<Record<'quorate-source' | 'default', string>>[] = Object.values(
  manifest.exports,
).filter((entry) => typeof entry !== 'string');

/** The frameworks that the adapters serve, and lmdb. Users install them. */
export const frameworks: readonly string[] = Object.keys(manifest.peerDependencies);
