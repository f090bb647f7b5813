import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync } from 'node:fs';
import { basename, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Command, InvalidArgumentError } from 'commander';

const root = join(import.meta.dirname, '../..');
/** Each file tries to break what reads untrusted input. */
const pattern = 'packages/*/src/**/hostile-*.property.test.ts';
/** In one turn, each test of a file gets this many times its usual number of inputs. The backup's usual number is small. */
const factorOf = (file: string): number => (file.includes('hostile-backup') ? 1_000 : 100);

/** Runs the tests of a file with new random inputs. Returns whether all passed. */
async function attack(file: string): Promise<boolean> {
  const env = { ...process.env, QUORATE_PROPERTY_FACTOR: String(factorOf(file)) };
  const args = ['--conditions=quorate-source', '--test', '--test-reporter=spec', file];
  const child = spawn(process.execPath, args, { cwd: root, env, stdio: ['ignore', 'pipe', 'inherit'] });
  const [[code], output]: [unknown[], string] = await Promise.all([once(child, 'close'), text(child.stdout)]);
  if (code !== 0) console.log(output);
  return code === 0;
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
const turns = new Map(files.map((file) => [file, 0]));
const endMs = performance.now() + minutes * 60_000;
for (let turn = 0; turn < files.length || performance.now() < endMs; turn += 1) {
  const file = files[turn % files.length] ?? '';
  if (!(await attack(file))) {
    console.log(`${file} has found something. Its seed and path are above: fast-check repeats them.`);
    process.exitCode = 1;
    break;
  }
  turns.set(file, (turns.get(file) ?? 0) + 1);
}
console.log('Turns that passed:');
for (const [file, count] of turns) {
  console.log(`${String(count).padStart(6)}  ${basename(file, '.property.test.ts')}`);
}
