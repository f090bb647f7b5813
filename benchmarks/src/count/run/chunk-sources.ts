import { existsSync, readFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload } from 'node:module';

/** Finds the source of a place in one file of the bundle. */
export class ChunkSources {
  readonly #lineStarts: readonly number[];
  readonly #map: SourceMap | null;

  constructor(code: string, map: SourceMapPayload | null) {
    this.#lineStarts = [0, ...code.matchAll(/\n/g).map(({ index }) => index + 1)];
    this.#map = map === null ? null : new SourceMap(map);
  }

  /** A file that has only code of the bundler has no source map. */
  static read(file: string): ChunkSources {
    const map = existsSync(`${file}.map`) ? JSON.parse(readFileSync(`${file}.map`, 'utf8')) : null;
    return new ChunkSources(readFileSync(file, 'utf8'), map);
  }

  /** The path of the source, or `bundler` for code that has none. */
  sourceAt(offset: number): string {
    const line = this.#lineAt(offset);
    // The end of the line, because the first token of a function need not have an entry in the map.
    const entry = this.#map?.findEntry(line, Number.MAX_SAFE_INTEGER);
    return entry !== undefined && 'originalSource' in entry ? entry.originalSource : 'bundler';
  }

  #lineAt(offset: number): number {
    let [low, high] = [0, this.#lineStarts.length];
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if ((this.#lineStarts[middle] ?? Infinity) <= offset) low = middle;
      else high = middle;
    }
    return low;
  }
}
