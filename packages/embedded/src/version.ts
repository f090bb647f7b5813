import manifest from '../package.json' with { type: 'json' };

/** The version of Quorate. */
export function readVersion(): string {
  return manifest.version;
}
