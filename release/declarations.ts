import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { promisify } from 'node:util';
import { dist, entries, root } from './root-package.ts';

/** Where release/tsconfig.types.json puts the declarations of all sources. */
const emitted = join(dist, 'all-types');

/**
 * Writes to dist/types the declarations that the exports need. They import each other by path, not by package. They are
 * marked as CommonJS, because TypeScript with `module: node16` refuses to `require` an ES module, although Node.js can.
 * Only the entry points also exist as ES modules.
 */
export async function writeDeclarations(): Promise<void> {
  const tsc = join(root, 'node_modules/typescript/bin/tsc');
  await promisify(execFile)(process.execPath, [tsc, '-p', 'release/tsconfig.types.json'], { cwd: root });
  const entryPoints = entries.map((entry) => posix.relative('packages', entry['quorate-source']));
  // Sources, by their paths below packages/. The loop also visits what it adds.
  const needed = new Set(entryPoints);
  for (const source of needed) {
    const name = source.replace(/\.ts$/, '.d.ts');
    const folder = posix.dirname(source);
    const text = oneNameEach(readFileSync(join(emitted, name), 'utf8')).replaceAll(
      /(\{ (?:type )?(\w+)(?: as \w+)? \} from |from |import\()['"]((?:\.|@quorate\/)[^'"]*)['"]/g,
      (_, before: string, onlyName: string | undefined, specifier: string) => {
        const imported = specifier.startsWith('.') ? posix.join(folder, specifier) : sourceOf(specifier);
        const target = onlyName === undefined ? imported : originOf(onlyName, imported);
        needed.add(target);
        return `${before}'./${posix.relative(folder, target).replace(/\.ts$/, '.js')}'`;
      },
    );
    const file = join(dist, 'types', name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, structural(text));
    if (entryPoints.includes(source)) writeFileSync(file.replace(/\.ts$/, '.mts'), structural(text));
  }
  writeFileSync(join(dist, 'types/package.json'), '{ "type": "commonjs" }\n');
  rmSync(emitted, { recursive: true });
}

/** Gives each name from another package its own statement, so that each can lead to the file that declares it. */
function oneNameEach(declarations: string): string {
  return declarations.replaceAll(
    /^((?:import|export) (?:type )?)\{(.*)\}( from '@quorate\/.*)$/gm,
    (_, keyword: string, names: string, from: string) =>
      (names.match(/\w[\w ]*\w/g) ?? []).map((name) => `${keyword}{ ${name} }${from}`).join('\n'),
  );
}

/** Removes the mark that makes a class with private fields differ from every other, so that two copies of `quorate` agree in their types. */
function structural(declarations: string): string {
  return declarations.replaceAll(/^\s*#private;\r?\n/gm, '');
}

/** The source from which `source` re-exports a name, or `source` itself. One type must not bring in a whole package. */
function originOf(name: string, source: string): string {
  const text = readFileSync(join(emitted, source.replace(/\.ts$/, '.d.ts')), 'utf8');
  for (const [, names = '', specifier = ''] of text.matchAll(/^export (?:type )?\{(.*)\} from '(\..*)';$/gm))
    if (names.split(',').some((each) => each.replace('type ', '').trim() === name))
      return posix.join(posix.dirname(source), specifier);
  return source;
}

/** The source of an export such as `@quorate/server/configuration`. */
function sourceOf(specifier: string): string {
  const [, folder = '', ...subpath] = specifier.split('/');
  const { exports } = JSON.parse(readFileSync(join(root, 'packages', folder, 'package.json'), 'utf8'));
  return posix.join(folder, exports[['.', ...subpath].join('/')]);
}
