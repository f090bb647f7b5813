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

/**
 * V8 keeps the text of a script in memory, with two bytes for every character if only one of them needs that. An escape
 * means the same everywhere but in `String.raw`.
 */
export const oneByteText: Plugin = {
  name: 'one-byte-text',
  generateBundle(_options, bundle) {
    for (const file of Object.values(bundle)) {
      if (file.type !== 'chunk') continue;
      file.code = file.code.replace(/(\\*)([\u0080-\uffff])/g, (_all, slashes: string, character: string) => {
        if (slashes.length % 2 === 1) throw new Error(`${file.fileName} has a backslash before ${character}`);
        return `${slashes}\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
      });
    }
  },
};
