import { Session } from 'node:inspector/promises';
import { registerHooks } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { byRole, type Role, type RowCounts } from '../counts.ts';
import { ChunkSources } from './chunk-sources.ts';
import { perOperation, stableName, stepsOf } from './function-steps.ts';

/**
 * Loads copies of a bundle, and reads V8's counters of their calls and blocks. The optimizing compilers must be off, because
 * they do not count the calls that they inline.
 */
export class StepCounter {
  readonly #session: Session;
  readonly #chunks = new Map<string, ChunkSources>();
  /** The role of each copy, by the query that ends the URLs of its modules. */
  readonly #roles = new Map<string, Role>();

  private constructor(session: Session) {
    this.#session = session;
  }

  static async start(): Promise<StepCounter> {
    registerHooks({
      resolve(specifier, context, next) {
        const found = next(specifier, context);
        return found.url.startsWith('file:')
          ? { ...found, url: found.url + queryOf(context.parentURL ?? '') }
          : found;
      },
    });
    const session = new Session();
    session.connect();
    await session.post('Profiler.enable');
    await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
    return new StepCounter(session);
  }

  /** Imports a module and all that it imports anew, so that they have their own counters and their own state. */
  async load<Exports>(file: string, role: Role): Promise<Exports> {
    const query = `?copy=${this.#roles.size}`;
    this.#roles.set(query, role);
    return import(pathToFileURL(file).href + query);
  }

  /** Sets all counters to zero. */
  async reset(): Promise<void> {
    await this.#session.post('Profiler.takePreciseCoverage');
  }

  /** The steps since the last reset, divided by the number of operations. */
  async take(operations: number): Promise<RowCounts> {
    const { result } = await this.#session.post('Profiler.takePreciseCoverage');
    const sums = byRole(() => new Map<string, number>());
    for (const { url, functions } of result) {
      const role = this.#roles.get(queryOf(url));
      if (role === undefined) continue;
      const chunk = this.#chunks.getOrInsertComputed(fileURLToPath(url), (file) => ChunkSources.read(file));
      for (const { functionName, ranges } of functions) {
        const steps = stepsOf(ranges);
        if (steps === 0) continue;
        const name = stableName(chunk.sourceAt(ranges[0]?.startOffset ?? 0), functionName);
        sums[role].set(name, (sums[role].get(name) ?? 0) + steps);
      }
    }
    return byRole((role) => perOperation(sums[role], operations));
  }
}

function queryOf(url: string): string {
  return /\?copy=\d+$/.exec(url)?.[0] ?? '';
}
