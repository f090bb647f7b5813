// A namespace import, because a named import would fail on an old Node.js before the check of its version runs.
import * as util from 'node:util';

/** A source file in a bundle. */
type BundledFile = { readonly chunk: string; readonly firstLine: number; readonly source: string };

/** The number of stack frames to search. pino's own frames are on top. */
const framesMax = 9;
const filesOfLogger =
  /\/node_modules\/pino\/|\/logging\/(?:create-logger|find-caller|standing-warnings)\.[jt]s$/;
// release/source-table.ts adds ` chunk,line,source` for each file. The one chunk of the executable has no name.
const bundledFiles = parseTable('sources of the bundle:');

/**
 * The location of the logging call: folder, file and line, such as `cluster/publication.ts:84`. In a bundle, the line
 * is left out.
 */
export function findCaller(): string {
  for (const { scriptName, lineNumber } of util.getCallSites(framesMax)) {
    const script = scriptName.replaceAll('\\', '/');
    const bundled = bundledFiles.findLast(
      ({ chunk, firstLine }) => firstLine <= lineNumber && script.endsWith(chunk),
    );
    const file = bundled === undefined ? script : `/${bundled.source}`;
    if (filesOfLogger.test(file)) continue;
    const folders = file.split('/').filter((name) => name !== 'src' && name !== 'dist');
    return folders.slice(-2).join('/') + (bundled === undefined ? `:${lineNumber}` : '');
  }
  return 'unknown';
}

function parseTable(table: string): readonly BundledFile[] {
  return Array.from(table.matchAll(/ (\S*),(\d+),(\S+)/g), ([, chunk = '', line, source = '']) => ({
    chunk,
    firstLine: Number(line),
    source,
  }));
}
