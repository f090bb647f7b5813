import { stripTypeScriptTypes } from 'node:module';
import { compileFunction } from 'node:vm';

/**
 * Runs TypeScript or JavaScript from a page in this process, and resolves to what it returns. `given` has the variables
 * that the page leaves to its reader. The snippet may import names, and its `console.log` prints nothing.
 */
export async function runSnippet(snippet: string, given: object = {}): Promise<unknown> {
  const code = snippet.replaceAll(/^import (\{.*\}) from ('.*');$/gm, 'const $1 = await importModule($2);');
  const scope = {
    console: { log: () => undefined },
    importModule: async (name: string) => import(name),
    ...given,
  };
  const body = `return ${stripTypeScriptTypes(`(async () => {\n${code}\n})()`)}`;
  return compileFunction(body, Object.keys(scope))(...Object.values(scope));
}
