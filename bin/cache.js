import { createRequire } from 'node:module';
import { homedir } from 'node:os';
import { join } from 'node:path';

const require = createRequire(import.meta.url);
const { mkdirSync, statSync } = require('node:fs');

/** The user's directory for what the command can make or fetch again. */
export function cacheDirectory() {
  const { XDG_CACHE_HOME, LOCALAPPDATA } = process.env;
  return join(XDG_CACHE_HOME || LOCALAPPDATA || join(homedir(), '.cache'), 'quorate');
}

/** Creates a directory for code that will run. Throws if another user could change that code. */
export function makePrivateDirectory(directory) {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const { uid, mode } = statSync(directory);
  if (process.getuid !== undefined && (uid !== process.getuid() || (mode & 0o022) !== 0)) {
    throw new Error(`other users can write to ${directory}`);
  }
}

/**
 * Lets Node.js cache compiled code, which makes the next start much faster. Without a usable directory, every start
 * compiles the code again.
 */
export function keepCompiledCode(isCheckout) {
  try {
    const directory = isCheckout
      ? join(import.meta.dirname, '../node_modules/.cache/quorate')
      : cacheDirectory();
    makePrivateDirectory(directory);
    require('node:module').enableCompileCache(directory);
  } catch {
    // Start without a cache.
  }
}
