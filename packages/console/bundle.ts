// Makes the files of the console out of its sources. `npm run build` writes them to dist/files/, and a checkout makes them
// while it runs.
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { rolldown } from 'rolldown';

const directory = import.meta.dirname;
/** What the script contains of others, whose licences demand that they are named. */
const contained = [
  'preact',
  '@preact/signals',
  '@preact/signals-core',
  '@exodus/bytes',
  'croner',
  'diff',
  'uplot',
];

type Bundle = ReadonlyMap<string, Uint8Array>;

/**
 * `sourceMap`: for the tools of developers, the script's map comes as a file of its own. `inputs` are the paths of the
 * modules and style sheets that the files contain.
 */
async function bundle(options: {
  readonly sourceMap: boolean;
}): Promise<{ files: Bundle; inputs: readonly string[] }> {
  const build = await rolldown({
    cwd: directory,
    input: { console: fileURLToPath(new URL('./src/main.tsx', import.meta.url)) },
    platform: 'browser',
    resolve: { conditionNames: ['quorate-source'] },
  });
  const { output } = await build.generate({
    format: 'esm',
    entryFileNames: '[name].js',
    minify: true,
    sourcemap: options.sourceMap,
  });
  await build.close();
  const files = new Map<string, Uint8Array>([
    ['index.html', withLogo(readFileSync(join(directory, 'src/index.html'), 'utf8'))],
    [
      'console.css',
      withLogo(
        styleSheets()
          .map((path) => readFileSync(path, 'utf8'))
          .join('\n'),
      ),
    ],
    ['licenses.txt', Buffer.from(licenses())],
  ]);
  for (const file of output) {
    files.set(file.fileName, Buffer.from(file.type === 'chunk' ? file.code : file.source));
  }
  const modules = output.flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []));
  return { files, inputs: [...modules, ...styleSheets()] };
}

/** Puts the logo, which the playground and the site have too, where a text refers to it. */
function withLogo(text: string): Uint8Array {
  const logo = readFileSync(join(directory, '../../docs/images/logo.svg'), 'base64');
  return Buffer.from(text.replaceAll('"logo.svg"', `"data:image/svg+xml;base64,${logo}"`));
}

/** The folders with style sheets. Those of a later one can change what an earlier one says. */
const styledFolders = ['shell', 'components', 'pages'];

function styleSheets(): readonly string[] {
  const own = sources().filter((file) => file.endsWith('.css'));
  const ordered = styledFolders.flatMap((folder) =>
    own.filter((file) => file.startsWith(`${folder}/`)).sort(),
  );
  return [
    fileURLToPath(import.meta.resolve('uplot/dist/uPlot.min.css')),
    ...ordered.map((file) => join(directory, 'src', file)),
  ];
}

function licenses(): string {
  const licenseOf = (name: string): string =>
    readFileSync(join(directory, '../../node_modules', name, 'LICENSE'), 'utf8');
  return contained.map((name) => `${name}\n\n${licenseOf(name)}`).join('\n\n');
}

function sources(): readonly string[] {
  return readdirSync(join(directory, 'src'), { recursive: true, encoding: 'utf8' });
}

let current: { readonly changedMs: number; readonly bundle: Promise<Bundle> } | null = null;

/** The files as the sources are now. If these have a fault, the page shows it. */
export async function currentBundle(): Promise<Bundle> {
  // A removed file changes its folder.
  const changedMs = Math.max(...sources().map((file) => statSync(join(directory, 'src', file)).mtimeMs));
  if (current?.changedMs !== changedMs) {
    current = { changedMs, bundle: bundle({ sourceMap: true }).then(({ files }) => files, faultPage) };
  }
  return current.bundle;
}

function faultPage(error: unknown): Bundle {
  const text = String(error).replaceAll('&', '&amp;').replaceAll('<', '&lt;');
  return new Map([['index.html', Buffer.from(`<!doctype html><title>Fault</title><pre>${text}</pre>`)]]);
}

if (import.meta.main) {
  const target = join(directory, 'dist/files');
  const { files, inputs } = await bundle({ sourceMap: false });
  mkdirSync(target, { recursive: true });
  for (const [name, bytes] of files) writeFileSync(join(target, name), bytes);
  // release/build.ts lists the libraries among them.
  process.stdout.write(JSON.stringify(inputs));
}
