// Takes the script `prepare` out of package.json while it is packed (`off`), and puts it back (`on`). npm never runs it for a
// packed file, but would warn its users of an install script.
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './root-package.ts';

const file = join(root, 'package.json');
const [on, off] = ['"prepare":', '"prepare:git":'];
const text = readFileSync(file, 'utf8');
// By renaming, because every process that starts in the checkout reads the file.
writeFileSync(`${file}.new`, process.argv[2] === 'off' ? text.replace(on, off) : text.replace(off, on));
renameSync(`${file}.new`, file);
