import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync } from 'node:fs';
import { basename, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Command, InvalidArgumentError } from 'commander';

const root = join(import.meta.dirname, '../..');
/** Each file tries to break what reads untrusted input. */
const pattern = 'packages/*/src/**/hostile-*.property.test.ts';
/** How many inputs each test of a file gets before the next file has its turn. A whole database takes long. */
const inputsPerRound = (file: string): number => (file.includes('hostile-etcd-file') ? 2_000 : 50_000);

/** Runs the tests of a file with new random inputs. Returns how many tests passed; null if one has failed. */
async function attack(file: string): Promise<number | null> {
  const env = { ...process.env, QUORATE_PROPERTY_RUNS: String(inputsPerRound(file)) };
  const args = ['--conditions=quorate-source', '--test', '--test-reporter=spec', file];
  const child = spawn(process.execPath, args, { cwd: root, env, stdio: ['ignore', 'pipe', 'inherit'] });
  const [[code], output]: [unknown[], string] = await Promise.all([once(child, 'close'), text(child.stdout)]);
  if (code === 0) return Number(/^ℹ pass (\d+)$/m.exec(output)?.[1]);
  console.log(output);
  return null;
}

function minutesOf(value: string): number {
  const minutes = Number(value);
  if (!(minutes > 0)) throw new InvalidArgumentError('it must be a number greater than 0.');
  return minutes;
}

const command = new Command('fuzz')
  .description(
    'Sends random and damaged bytes to everything that reads from the network, from files of etcd or from backups, until the time is over.',
  )
  .option('--minutes <minutes>', 'how long; every reader gets at least one turn', minutesOf, 1)
  .parse();
const { minutes } = command.opts<{ minutes: number }>();
const files = globSync(pattern, { cwd: root }).toSorted();
const inputs = new Map(files.map((file) => [file, 0]));
const endMs = performance.now() + minutes * 60_000;
for (let turn = 0; turn < files.length || performance.now() < endMs; turn += 1) {
  const file = files[turn % files.length] ?? '';
  const passed = await attack(file);
  if (passed === null) {
    console.log(`${file} has found something. Its seed and path are above: fast-check repeats them.`);
    process.exitCode = 1;
    break;
  }
  inputs.set(file, (inputs.get(file) ?? 0) + passed * inputsPerRound(file));
}
for (const [file, count] of inputs) {
  console.log(`${count.toLocaleString('en').padStart(12)}  ${basename(file, '.property.test.ts')}`);
}
