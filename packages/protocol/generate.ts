// Generates src/generated from proto: buf reads the files, and write-codecs.ts writes the codecs. Needs no network. Run it
// with `npm run generate`.
import { spawnSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describeMessages } from './describe-messages.ts';
import type { DescriptorSet } from './descriptors.ts';
import { writeCodecs } from './write-codecs.ts';

const packageDirectory = import.meta.dirname;

/** Where the generated sources are committed. */
export const generatedDirectory = path.join(packageDirectory, 'src', 'generated');

/** Each generated file's text by its path within `generatedDirectory`. Throws if buf fails. */
export function generate(): ReadonlyMap<string, string> {
  const descriptors = readDescriptors();
  const files = [...writeCodecs(descriptors), ['message-shapes.ts', describeMessages(descriptors)] as const];
  return new Map(files.toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

/** What the .proto files declare. Throws if buf fails. */
export function readDescriptors(): DescriptorSet {
  const buf = path.join(packageDirectory, '../../node_modules/.bin/buf');
  const parameters = ['build', '--as-file-descriptor-set', '--output', '-#format=json'];
  const run = spawnSync(buf, parameters, {
    cwd: packageDirectory,
    encoding: 'utf8',
    maxBuffer: 64 * 1024 * 1024,
  });
  if (run.status !== 0) throw new Error(`buf failed: ${run.error?.message ?? run.stderr}`);
  return JSON.parse(run.stdout) as DescriptorSet;
}

/** Replaces the committed sources by `files`. */
function write(files: ReadonlyMap<string, string>): void {
  rmSync(generatedDirectory, { recursive: true, force: true });
  for (const [file, text] of files) {
    const target = path.join(generatedDirectory, file);
    mkdirSync(path.dirname(target), { recursive: true });
    writeFileSync(target, text);
  }
}

if (import.meta.main) {
  write(generate());
}
