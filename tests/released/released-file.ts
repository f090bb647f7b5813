import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { pathToFileURL } from 'node:url';

/** The tests of the client, the adapters, the embedded member and the command. */
export const testPaths =
  /^(packages\/(client|adapters|cli)\/src\/.*|tests\/system\/(command-line|(backup|lease)-commands|embedded-member)(\.long)?)\.test\.ts$/;

/** The ending of a test file's name selects the stage of CI that runs it. */
const testEndings: readonly string[] = ['.test.ts', '.long.test.ts'];

/** The entry points whose exports a test may import from the file that defines them. That file may have moved since. */
const entryPoints: readonly string[] = [
  'packages/client/src/index.ts',
  'packages/cli/src/embedded/index.ts',
  'packages/cli/src/test-cluster/index.ts',
];

/** A test uses a public entrance if it imports one of these. The last ones are test tools that call an entrance. */
const entrances: ReadonlySet<string> = new Set([
  ...[
    'QuorateClient',
    'openMember',
    'restoreMember',
    'restoreMemberAt',
    'openTestCluster',
    'withTestCluster',
  ],
  ...['startClient', 'JobProcesses', 'startMember', 'runCommand', 'QuorateProcess', 'quorate'],
]);

const namedImports = /^(import|export) \{([^}]*)\} from '([^']+)';/gm;

/** Where today's sources have what a release had. */
export type Moves = {
  /** The result of `publicNames`. */
  readonly names: ReadonlyMap<string, string>;
  /** Today's path of each file that was renamed. */
  readonly files: ReadonlyMap<string, string>;
};

/** For each `FILE#NAME` that an entry point of a release exports, that entry point. `read` gives a file of the release. */
export function publicNames(read: (path: string) => string): Map<string, string> {
  const names = new Map<string, string>();
  for (const entry of entryPoints) {
    for (const [, , list = '', specifier = ''] of read(entry).matchAll(namedImports)) {
      for (const { name } of bindingsOf(list)) names.set(`${resolve(entry, specifier)}#${name}`, entry);
    }
  }
  return names;
}

/** False for a test of internals alone. A test that starts a process and names no source file starts the command. */
export function usesPublicEntrance(text: string): boolean {
  const imported = [...text.matchAll(namedImports)].flatMap(([, , list = '']) => bindingsOf(list));
  if (imported.some(({ name }) => entrances.has(name)) || /from 'quorate['/]/.test(text)) return true;
  return text.includes("'node:child_process'") && !/'\.\.?\/[^']*\.ts'/.test(text);
}

/** True if the test file at `path` of a release has the same text below `root` today, in whichever stage of CI. */
export function isUnchanged(text: string, path: string, root: string): boolean {
  const stem = join(root, path.replace(/(\.long)?\.test\.ts$/, ''));
  return testEndings.some(
    (ending) => existsSync(stem + ending) && readFileSync(stem + ending, 'utf8') === text,
  );
}

/**
 * Rewrites a test of a release so that it runs anywhere as if it were at `path` below `root`, with the same line numbers.
 * Public names come from today's entry points. Test tools and internals come from today's files. An internal that is gone
 * is undefined, so that only the tests that use it fail.
 */
export function relocate(text: string, path: string, root: string, moves: Moves): string {
  const fileOf = (file: string, name: string): string =>
    moves.names.get(`${file}#${name}`) ?? moves.files.get(file) ?? file;
  const urlOf = (file: string): string => pathToFileURL(join(root, file)).href;
  const load = (file: string): string =>
    existsSync(join(root, file)) ? `await import(${JSON.stringify(urlOf(file))})` : '{}';
  const body = text.replaceAll(namedImports, (statement, _keyword, list: string, specifier: string) => {
    if (!specifier.startsWith('.')) return statement;
    const file = resolve(path, specifier);
    const declarations = bindingsOf(list).map(
      ({ name, local }) => `const { ${name}: ${local} } = ${load(fileOf(file, name))};`,
    );
    return declarations.join(' ') + statement.replaceAll(/[^\n]/g, '');
  });
  const filename = join(root, path);
  const meta = JSON.stringify({ url: urlOf(path), filename, dirname: dirname(filename) });
  // A test may give the path of a module to `import()` or to a function of its own.
  const resolved = body.replaceAll(/(?<=\()'(\.\.?\/[^']*\.ts)'/g, (_literal, specifier: string) =>
    JSON.stringify(urlOf(resolve(path, specifier))),
  );
  return `Object.assign(import.meta, ${meta}); ${resolved}`;
}

/** The values in a list such as `a, type B, c as d`. */
function bindingsOf(list: string): { name: string; local: string }[] {
  return list
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '' && !item.startsWith('type '))
    .map((item) => {
      const [name = item, local = name] = item.split(' as ');
      return { name, local };
    });
}

function resolve(importer: string, specifier: string): string {
  return posix.join(posix.dirname(importer), specifier);
}
