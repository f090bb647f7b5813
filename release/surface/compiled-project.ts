import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { API, type Checker, type Program } from 'typescript/unstable/sync';

/** What a program imports, such as `@quorate/kv/sqlite`, with the path of its source. */
export type EntryPoint = { readonly name: string; readonly file: string };

/** The sources of a checkout as the compiler sees them. Disposing ends the compiler's process. */
export type CompiledProject = Disposable & {
  readonly root: string;
  readonly entryPoints: readonly EntryPoint[];
  readonly program: Program;
  readonly checker: Checker;
};

type Manifest = {
  readonly name: string;
  readonly private?: boolean;
  readonly workspaces?: readonly string[];
  readonly exports?: Readonly<
    Record<string, { readonly 'quorate-source'?: string; readonly types?: string }>
  >;
};

/** Compiles the entry points and the command of the checkout at `root`, which may be an earlier release. Writes nothing. */
export function compileProject(root: string): CompiledProject {
  const entryPoints = entryPointsOf(root);
  const configuration = join(root, 'tsconfig.surface.json');
  const files = [...entryPoints.map(({ file }) => file), join(root, 'packages/cli/src/main.ts')];
  const text = JSON.stringify({ extends: './tsconfig.base.json', files: files.filter(existsSync) });
  const isConfiguration = (path: string): boolean => join(path) === configuration;
  // For undefined, the compiler asks the real disk.
  const api = new API({
    cwd: root,
    fs: {
      readFile: (path) => (isConfiguration(path) ? text : undefined),
      fileExists: (path) => isConfiguration(path) || undefined,
    },
  });
  const project = api.updateSnapshot({ openProjects: [configuration] }).getProject(configuration);
  assert(project !== undefined, `the compiler did not open the sources in ${root}`);
  const { program, checker } = project;
  return { root, entryPoints, program, checker, [Symbol.dispose]: () => api.close() };
}

/** Leaves out `/internal`, which promises nothing, and what is not published: it has no `types`. */
function entryPointsOf(root: string): EntryPoint[] {
  const read = (directory: string): Manifest =>
    JSON.parse(readFileSync(join(root, directory, 'package.json'), 'utf8')) as Manifest;
  return ['.', ...globSync([...(read('.').workspaces ?? [])], { cwd: root }).sort()].flatMap((directory) => {
    const { name, private: isPrivate, exports = {} } = read(directory);
    return Object.entries(exports).flatMap(([subpath, { 'quorate-source': source, types }]) =>
      isPrivate === true || subpath.startsWith('./internal') || source === undefined || types === undefined
        ? []
        : [{ name: name + subpath.slice(1), file: join(root, directory, source) }],
    );
  });
}
