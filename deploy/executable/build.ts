// Makes dist/quorate out of the built package: one file with the command, the server and Node.js, for the platform that
// it is built on.
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build, type Plugin } from 'rolldown';
import manifest from '../../package.json' with { type: 'json' };
import { billName, billOfMaterials, nodeComponent } from '../../release/bill-of-materials.ts';
import { builtinsFromProcess, oneByteText } from '../../release/bundle-options.ts';
import { licenseOf } from '../../release/licenses.ts';
import { dist, root } from '../../release/root-package.ts';
import { sourceTable } from '../../release/source-table.ts';

const parts = join(dist, 'executable');

/** An executable cannot load native code from inside of itself. The error appears before the engine touches the disk. */
const withoutLmdb: Plugin = {
  name: 'without-lmdb',
  load: (id) =>
    id.endsWith('chunk-lmdb-engine.js')
      ? `import { ServerError } from './index.js';
        throw new ServerError('engine-unavailable',
          'the executable does not have the engine lmdb: choose engine sqlite, or install Quorate with npm, together with the package lmdb');`
      : null,
};

const withSourceMaps: Plugin = {
  name: 'with-source-maps',
  load: (id) =>
    id.startsWith(dist) && existsSync(`${id}.map`)
      ? { code: readFileSync(id, 'utf8'), map: readFileSync(`${id}.map`, 'utf8') }
      : null,
};

/** Copies Node.js without the names of its C++ functions, which are a fifth of it, if there is a program for that. */
function copyNode(file: string): void {
  copyFileSync(process.execPath, file);
  const { error, status } = spawnSync('strip', [file], { stdio: 'inherit' });
  if (error !== undefined) process.stdout.write('There is no "strip", so the executable will be larger.\n');
  else if (status !== 0) throw new Error('strip failed');
}

rmSync(parts, { recursive: true, force: true });
mkdirSync(parts, { recursive: true });
await build({
  input: join(dist, 'main.js'),
  platform: 'node',
  // Otherwise the bundle would load all modules of Node.js at its start, and that takes longer than most commands.
  plugins: [builtinsFromProcess('all'), withoutLmdb, withSourceMaps, sourceTable, oneByteText],
  // Node.js caches the compiled code of this format only.
  output: {
    file: join(parts, 'quorate.cjs'),
    format: 'cjs',
    sourcemap: 'hidden',
    codeSplitting: false,
    comments: { annotation: false },
  },
});
copyNode(join(parts, 'node'));
const configuration = {
  main: 'quorate.cjs',
  executable: 'node',
  output: '../quorate',
  // A snapshot of the heap saves little more, and Node.js does not promise that all its modules work in one.
  useCodeCache: true,
  disableExperimentalSEAWarning: true,
};
writeFileSync(join(parts, 'configuration.json'), JSON.stringify(configuration));
execFileSync(process.execPath, ['--build-sea', 'configuration.json'], { cwd: parts, stdio: 'inherit' });
const licenses = [
  licenseOf('Quorate', root),
  licenseOf('Node.js', join(process.execPath, '../..')),
  readFileSync(join(dist, 'contained-licenses.txt'), 'utf8'),
];
writeFileSync(join(dist, 'licenses.txt'), licenses.join(''));
const { components } = JSON.parse(readFileSync(join(dist, billName), 'utf8'));
writeFileSync(
  join(dist, 'executable.cdx.json'),
  billOfMaterials(manifest, [...components, nodeComponent(process.versions.node)]),
);
