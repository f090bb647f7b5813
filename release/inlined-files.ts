import { readdirSync, readFileSync } from 'node:fs';
import { join, normalize } from 'node:path';
import { compileFunction } from 'node:vm';
import { build, type Plugin } from 'rolldown';
import { buildConsole } from './build-console.ts';
import { builtinsFromProcess, sourceOptions } from './bundle-options.ts';
import { root } from './root-package.ts';

/** Makes the code that replaces the module at `path`, and adds the paths of the files in that code to `contained`. */
type Replacement = (path: string, contained: Set<string>) => Promise<string> | string;

/**
 * The modules that find files beside themselves, each with a replacement that contains the files. So the code also works
 * in the executable, and in the bundles of users.
 */
const replacements: Readonly<Record<string, Replacement>> = {
  'packages/kv/src/engine/start-thread.ts': (path, contained) =>
    threads(path, contained, {
      'engine/segments/segment-read-worker': 'packages/kv/src/engine/segments/segment-read-worker.ts',
      'engine/sqlite-checkpoint-worker': 'packages/kv/src/engine/sqlite-checkpoint-worker.ts',
      'engine/sqlite-read-worker': 'packages/kv/src/engine/sqlite-read-worker.ts',
      'snapshot/record-worker': 'packages/kv/src/snapshot/record-worker.ts',
    }),
  'packages/server/src/authentication/start-thread.ts': (path, contained) =>
    threads(path, contained, { 'bcrypt-worker': 'packages/server/src/authentication/bcrypt-worker.ts' }),
  'packages/bench/src/thread.ts': (path, contained) =>
    threads(path, contained, {
      './clock/alarm-worker': 'packages/bench/src/clock/alarm-worker.ts',
      './load/load-worker': 'packages/bench/src/load/load-worker.ts',
    }),
  'packages/bench/src/report/page-parts.ts': (_path, contained) =>
    `const parts = ${textsOf(
      {
        'uplot.css': 'node_modules/uplot/dist/uPlot.min.css',
        'uplot.js': 'node_modules/uplot/dist/uPlot.iife.min.js',
        'report.css': 'packages/bench/page/report.css',
        'report.js': 'packages/bench/page/report.js',
      },
      contained,
    )};
    export const readPart = (name) => parts[name];`,
  'packages/console/src/serving/read-files.ts': (_path, contained) => consoleFiles(contained),
};

/** Adds the paths of the files that it inlines to `contained`, because the bundler sees only strings. */
export function inlinedFiles(contained: Set<string>): Plugin {
  const byPath = new Map(Object.entries(replacements).map(([file, make]) => [join(root, file), make]));
  const unused = new Set(byPath.keys());
  return {
    name: 'inlined-files',
    load(id) {
      unused.delete(normalize(id));
      return byPath.get(normalize(id))?.(id, contained) ?? null;
    },
    buildEnd(error) {
      if (error === undefined && unused.size > 0)
        throw new Error(`nothing imports ${[...unused].join(', ')}`);
    },
  };
}

/**
 * Replaces the module at `path` by a `startThread` that contains these scripts, each together with what it imports. A
 * thread can start those that are listed before it.
 */
async function threads(
  path: string,
  contained: Set<string>,
  sources: Readonly<Record<string, string>>,
): Promise<string> {
  const scripts: Record<string, string> = {};
  const starter = (): string => `import { startWorker } from '@quorate/protocol/runtime';
    const scripts = ${JSON.stringify(scripts)};
    export const startThread = (script, workerData) => startWorker(scripts[script], {
      workerData,
      eval: true,
      // As in packages/kv/src/engine/start-thread.ts.
      resourceLimits: { codeRangeSizeMb: 16 },
      // Node.js 22 would warn again in each thread that SQLite is experimental.
      variables: { NODE_NO_WARNINGS: '1' },
    });`;
  for (const [name, input] of Object.entries(sources)) {
    const { output } = await build({
      ...sourceOptions,
      input,
      // Without imports, a script runs as a module and as CommonJS. The flags of the host decide that.
      plugins: [
        builtinsFromProcess('all'),
        { name: 'threads', load: (id) => (id === path ? starter() : null) },
      ],
      treeshake: { moduleSideEffects: false },
      write: false,
      output: { codeSplitting: false, comments: false, polyfillRequire: false },
    });
    const code = `(async () => { 'use strict';\n${output[0].code.replace(/^export \{ ?\};$/m, '')}\n})();`;
    compileFunction(code, [], { filename: input }); // Throws if something is left that only a module may have.
    scripts[name] = code;
    for (const id of output[0].moduleIds) contained.add(id);
  }
  return starter();
}

/** A replacement that contains the files of the console. */
function consoleFiles(contained: Set<string>): string {
  for (const input of buildConsole()) contained.add(input);
  const directory = 'packages/console/dist/files';
  const files = readdirSync(join(root, directory)).map((name) => [name, join(directory, name)]);
  const texts = textsOf(Object.fromEntries(files), contained);
  return `const contents = new Map(Object.entries(${texts}).map(([name, text]) => [name, Buffer.from(text)]));
    export const readFiles = async () => contents;`;
}

/** An object literal with the texts of files. */
function textsOf(files: Readonly<Record<string, string>>, contained: Set<string>): string {
  for (const file of Object.values(files)) contained.add(join(root, file));
  const texts = Object.entries(files).map(([name, file]) => [name, readFileSync(join(root, file), 'utf8')]);
  return JSON.stringify(Object.fromEntries(texts));
}
