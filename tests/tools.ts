// Runs the program behind an npm script that takes a name, such as `npm run bench -- count --record`.
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

/** The programs of each script, by their names. The one with the empty name runs if no other is named. */
const tools: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  bench: {
    '': 'benchmarks/src/comparison.ts',
    guard: 'benchmarks/src/guard.ts',
    count: 'benchmarks/src/count.ts',
    embedded: 'benchmarks/src/embedded.ts',
    shared: 'benchmarks/src/shared.ts',
    'socket.io': 'benchmarks/src/socket-io.ts',
    bullmq: 'benchmarks/src/bullmq.ts',
    failover: 'benchmarks/src/failover.ts',
    plots: 'benchmarks/src/plots.ts',
    'ill-leader': 'benchmarks/src/ill-leader.ts',
  },
  soak: {
    '': 'tests/soak/main.ts',
    bullmq: 'tests/soak/bullmq/main.ts',
    shared: 'tests/soak/shared/main.ts',
    untidy: 'tests/soak/shared/untidy/main.ts',
  },
  chaos: { '': 'tests/chaos/main.ts', jobs: 'tests/chaos/jobs/main.ts' },
  simulate: { '': 'packages/simulator/src/main.ts', coverage: 'packages/simulator/src/coverage/main.ts' },
  'model-check': {
    '': 'packages/simulator/src/model-checker/main.ts',
    writes: 'packages/simulator/src/write-order/main.ts',
  },
  fixtures: { data: 'tests/fixtures/main.ts', backup: 'tests/fixtures/continuous-backup.ts' },
  release: {
    prepare: 'release/prepare.ts',
    check: 'release/check-tag.ts',
    pack: 'release/pack-published.ts',
  },
};

const [script = '', ...args] = process.argv.slice(2);
const programs = new Map(Object.entries(tools[script] ?? {}));
const name = args[0] === undefined || args[0].startsWith('-') ? '' : (args.shift() ?? '');
const program = programs.get(name);
const names = `npm run ${script} -- NAME, where NAME is one of: ${[...programs.keys()].filter(Boolean).join(', ')}`;

if (program === undefined) {
  console.error(`${name === '' ? 'A name is missing' : `There is no program "${name}"`}. Run ${names}`);
  process.exitCode = 2;
} else {
  if (name === '' && args.includes('--help')) console.log(`For the other programs, run ${names}\n`);
  const file = join(import.meta.dirname, '..', program);
  process.argv = [process.execPath, file, ...args];
  await import(pathToFileURL(file).href);
}
