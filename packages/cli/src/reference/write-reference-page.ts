import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildProgram } from '../program.ts';
import { referencePage } from './reference-page.ts';

const { stdin, stdout, stderr } = process;
const program = { file: '', args: [], name: 'quorate' };
const context = { stdin, stdout, stderr, environment: {}, directory: '.', program };
const file = join(import.meta.dirname, '../../../../docs/reference/cli.md');
writeFileSync(file, referencePage(await buildProgram([], context)));
