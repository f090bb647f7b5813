import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { compileProject } from './compiled-project.ts';
import { deploymentLines } from './deployment-lines.ts';
import { exportLines } from './export-lines.ts';
import { jsonLines } from './json-lines.ts';

/** The lines that the product has now, by the name of their list in this folder. */
export type Surface = Readonly<Record<string, readonly string[]>>;

const root = join(import.meta.dirname, '../..');

/** Each reads tables that its package does not export. */
const describers = [
  'packages/cli/src/testing/surface-lines.ts',
  'packages/client/src/testing/surface-lines.ts',
  'packages/server/src/testing/surface-lines.ts',
  'packages/protocol/surface-lines.ts',
];

/** What the product declares in tables. Takes a second or two. */
export async function declaredSurface(): Promise<Surface> {
  const lines: string[] = deploymentLines(root);
  for (const path of describers) {
    const describer = (await import(pathToFileURL(join(root, path)).href)) as {
      surfaceLines(): string[] | Promise<string[]>;
    };
    lines.push(...(await describer.surfaceLines()));
  }
  return { declared: lines };
}

/** What only the compiler knows. Takes about ten seconds. */
export function compiledSurface(): Surface {
  using project = compileProject(root);
  return { exports: exportLines(project), json: jsonLines(project) };
}
