import { isBuiltin } from 'node:module';
import type { InputOptions, Plugin } from 'rolldown';
import { root } from './root-package.ts';

/** How sources are read, and made fit for the oldest Node.js that must load them. */
export const sourceOptions: InputOptions = {
  cwd: root,
  platform: 'node',
  resolve: { conditionNames: ['quorate-source', 'import', 'node'] },
  transform: { target: 'es2023' },
};

/**
 * Takes modules of Node.js from `process.getBuiltinModule`, when the code that needs them first runs. That works in every
 * format into which users may bundle the code again, and `require` does not. `kind` limits it to calls of `require`.
 */
export function builtinsFromProcess(kind: 'require-call' | 'all'): Plugin {
  const prefix = '\0builtin:';
  return {
    name: 'builtins-from-process',
    resolveId: (id, _importer, options) =>
      isBuiltin(id) && (kind === 'all' || options.kind === kind) ? prefix + id : null,
    load: (id) =>
      id.startsWith(prefix)
        ? {
            code: `module.exports = process.getBuiltinModule('${id.slice(prefix.length)}');`,
            moduleType: 'js',
          }
        : null,
  };
}
