import { basename } from 'node:path';
import { build, type Plugin, type PreRenderedChunk } from 'rolldown';
import { builtinsFromProcess, oneByteText, sourceOptions } from './bundle-options.ts';
import { firstUse } from './first-use.ts';
import { inlinedFiles } from './inlined-files.ts';
import { sourceTable } from './source-table.ts';
import { dist, entries, frameworks } from './root-package.ts';

/**
 * The bundler puts a comment with its path before each module. Those of libraries stay, so that a reader can check the bill of
 * materials. Quorate's own paths are in the table of sources, whose line numbers need the emptied lines.
 */
const withoutOwnPaths: Plugin = {
  name: 'without-own-paths',
  generateBundle(_options, bundle) {
    for (const file of Object.values(bundle)) {
      if (file.type === 'chunk') file.code = file.code.replace(/^\/\/ packages\/\w+\/src\/\S+$/gm, '');
    }
  },
};

/**
 * Writes the command and the library to a directory, with all packages that they need. They share their chunks, and each loads
 * only what it uses. Returns the files that are contained, also those in the scripts of threads and pages.
 */
export async function bundlePackage(directory = dist): Promise<readonly string[]> {
  const library = entries.map((entry) => [basename(entry.default, '.js'), entry['quorate-source']]);
  const inlined = new Set<string>();
  const { output } = await build({
    ...sourceOptions,
    input: {
      main: 'packages/cli/src/main.ts',
      'member-thread': 'packages/embedded/src/shared/thread/member-thread.ts',
      ...Object.fromEntries(library),
    },
    // prom-client needs `@opentelemetry/api` too, and must work where that optional peer is not installed.
    external: (id, importer = '') => frameworks.includes(id) && !/node_modules.prom-client/.test(importer),
    plugins: [
      inlinedFiles(inlined),
      firstUse,
      builtinsFromProcess('require-call'),
      sourceTable,
      withoutOwnPaths,
      oneByteText,
    ],
    output: {
      dir: directory,
      chunkFileNames: chunkName,
      polyfillRequire: false,
      // For the table of sources, also that of the executable. They are not packed.
      sourcemap: 'hidden',
      sourcemapExcludeSources: true,
      comments: { jsdoc: false },
      banner: ({ isEntry, name }) =>
        isEntry && !['main', 'member-thread'].includes(name) ? "import '../bin/check-node.js';" : '',
    },
  });
  return [...output.flatMap((file) => (file.type === 'chunk' ? file.moduleIds : [])), ...inlined];
}

/** rolldown would call the chunk of every package `src`. */
function chunkName({ name, moduleIds }: PreRenderedChunk): string {
  const folder = /packages.(\w+).src.index\.ts$/.exec(moduleIds.at(-1) ?? '')?.[1];
  return `chunk-${folder ?? name}.js`;
}
