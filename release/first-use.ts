import { createRequire, isBuiltin } from 'node:module';
import type { Plugin } from 'rolldown';

/** Modules that most members and commands import, but never use. */
const rarelyUsed = /^(?:yaml|prom-client|(?:node:)?(?:child_process|https|tls|vm))$/;
const prefix = '\0first-use:';
const load = createRequire(import.meta.url);

/**
 * Runs the code of a rarely used module when one of its exports is first read, which saves memory and time at the start.
 * The code stays in the chunk that imports it. So callers stay synchronous, and a process needs no file later that an
 * upgrade may have replaced.
 */
export const firstUse: Plugin = {
  name: 'first-use',
  resolveId: (id, importer) =>
    rarelyUsed.test(id) && importer?.startsWith(prefix) !== true ? prefix + id : null,
  load(id) {
    if (!id.startsWith(prefix)) return null;
    const name = id.slice(prefix.length);
    const module = isBuiltin(name) ? `process.getBuiltinModule('${name}')` : `require('${name}')`;
    const code = `for (const key of ${JSON.stringify(Object.keys(load(name) as object))}) {
      Object.defineProperty(exports, key, { enumerable: true, get: () => ${module}[key] });
    }`;
    return { code, moduleType: 'js' };
  },
};
