import { SourceMap, type SourceMapPayload } from 'node:module';
import type { OutputChunk, Plugin } from 'rolldown';

const table = /"sources of the bundle:[^"]*"/;

/**
 * Fills in the table of packages/server/src/observability/logging/find-caller.ts, so that the log names sources and not chunks. The
 * build must make source maps.
 */
export const sourceTable: Plugin = {
  name: 'source-table',
  generateBundle(_options, bundle) {
    const chunks = Object.values(bundle).filter((file) => file.type === 'chunk');
    const rows = chunks.flatMap((chunk) => rowsOf(chunk, chunks.length === 1 ? '' : chunk.fileName));
    const owner = chunks.find(({ code }) => table.test(code));
    if (owner === undefined) throw new Error('the bundle has no place for the table of its sources');
    owner.code = owner.code.replace(table, () => `"sources of the bundle:${rows.join('')}"`);
  },
};

/** A row for each line at which the code of another source begins. */
function rowsOf({ code, map }: OutputChunk, name: string): readonly string[] {
  if (map === null) return [];
  const sources = new SourceMap(JSON.parse(map.toString()) as SourceMapPayload);
  let previous = '';
  return code.split('\n').flatMap((line, index) => {
    const entry = sources.findEntry(index, line.length);
    const path = 'originalSource' in entry ? entry.originalSource : '';
    // The files of another package count as one.
    const source = /(?:node_modules\/[^/]+\/|packages\/\S+)(?!.*node_modules)/.exec(path)?.[0] ?? previous;
    if (source === previous) return [];
    previous = source;
    return [` ${name},${index + 1},${source}`];
  });
}
