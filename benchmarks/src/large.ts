import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describeMachine } from '@quorate/bench';
import { installEtcd } from './comparison/go-programs.ts';
import { type Aim, aimText, isMet, type Row } from './large/aims.ts';
import { integer, readFlags, UsageError } from './options.ts';
import { Progress } from './progress.ts';
import { median } from './speed.ts';
import { table } from './table.ts';

const usage = `Usage: npm run bench:large -- [options]

Measures what many keys, large lists and many watchers cost, beside the current etcd, and compares it with our aims. It
runs the other benchmarks one after the other, which takes about fifteen minutes. Needs Go, which builds etcd.

  --keys N   how many keys there are (default 1000000)
  --json     print one JSON document instead of a table
  --help     print this text`;

/** The numbers of keys for which the speed of puts is compared, and how often each is measured. */
const fewKeys = 1000;
const pipelineRounds = 3;

const root = join(import.meta.dirname, '../..');

const atMostEtcd: Aim = { relation: 'at most', bound: 1, of: 'etcd' };

/** Measures some rows of the table. */
type Part = { readonly name: string; readonly measure: (keys: number) => Promise<readonly Row[]> };

const parts: readonly Part[] = [
  { name: 'starts', measure: measureStarts },
  { name: 'puts', measure: measurePuts },
  { name: 'pauses', measure: measurePauses },
  { name: 'watchers', measure: measureWatchers },
  { name: 'lists', measure: measureLists },
  { name: 'memory', measure: measureMemory },
];

async function main(): Promise<void> {
  const values = readFlags(process.argv.slice(2), {
    keys: { type: 'string' },
    json: { type: 'boolean' },
    help: { type: 'boolean' },
  });
  if (values.help === true) {
    console.log(usage);
    return;
  }
  const keys = integer('keys', values.keys ?? '1000000', 1, 10_000_000);
  await installEtcd();
  const progress = new Progress(process.stderr);
  const rows: Row[] = [];
  try {
    for (const [number, { name, measure }] of parts.entries()) {
      progress.show(`part ${number + 1} of ${parts.length}: ${name}`);
      rows.push(...(await measure(keys)));
    }
  } finally {
    progress.clear();
  }
  console.log(
    values.json === true
      ? JSON.stringify({ machine: describeMachine(), keys, rows }, null, 2)
      : format(keys, rows),
  );
}

/** Runs another benchmark, and returns its JSON document. */
async function run<Document>(name: string, ...args: readonly string[]): Promise<Document> {
  return JSON.parse(await output(`benchmarks/src/${name}.ts`, ...args, '--json')) as Document;
}

async function output(script: string, ...args: readonly string[]): Promise<string> {
  // Benchmarks that run members in their own process get the settings of V8 that `quorate serve` has.
  const v8 = ['--expose-gc', '--no-allocation-site-pretenuring', '--heap-growing-percent=200'];
  const flags = ['--conditions=quorate-source', ...v8, join(root, script), ...args];
  return (await promisify(execFile)(process.execPath, flags, { maxBuffer: 2 ** 24 })).stdout;
}

async function measureStarts(keys: number): Promise<readonly Row[]> {
  type Document = {
    readonly comparison: readonly {
      readonly what: string;
      readonly unit: string;
      readonly figures: readonly (number | null)[];
    }[];
  };
  const { comparison } = await run<Document>('recovery', '--keys', `${keys}`, '--duration', '3');
  return ['serves after a kill', 'serves after a stop', 'empty member catches up'].map((what) => {
    const [quorate = null, etcd = null] =
      comparison.find((each) => each.what === what && each.unit === 's')?.figures ?? [];
    return { what, unit: 's', digits: 1, quorate, etcd, aim: atMostEtcd };
  });
}

/** Both numbers of keys take turns, so that a change of the machine's speed meets both. */
async function measurePuts(keys: number): Promise<readonly Row[]> {
  type Document = { readonly results: readonly { readonly putsPerSecond: number }[] };
  const ratios: number[] = [];
  for (let round = 0; round < pipelineRounds; round += 1) {
    const [few = 0, many = 0] = [
      (await run<Document>('pipeline', '--keys', `${fewKeys}`)).results[0]?.putsPerSecond,
      (await run<Document>('pipeline', '--keys', `${keys}`)).results[0]?.putsPerSecond,
    ];
    ratios.push(many / few);
  }
  return [
    {
      what: `puts/s, relative to ${fewKeys} keys`,
      unit: '',
      digits: 2,
      quorate: median(ratios),
      etcd: null,
      aim: { relation: 'at least', bound: 0.85, of: 'figure' },
    },
  ];
}

async function measurePauses(keys: number): Promise<readonly Row[]> {
  type Document = {
    readonly phases: readonly {
      readonly engine: string;
      readonly phase: string;
      readonly longestCpuMs: number;
    }[];
  };
  const { phases } = await run<Document>('snapshot', '--keys', `${keys}`);
  const later = phases.filter(({ phase }) => phase !== 'the store is opened again');
  return [...Map.groupBy(later, ({ engine }) => engine)].map(([engine, found]) => ({
    what: `longest turn, ${engine}`,
    unit: 'ms of CPU',
    digits: 1,
    quorate: Math.max(...found.map(({ longestCpuMs }) => longestCpuMs)),
    etcd: null,
    aim: { relation: 'at most', bound: 10, of: 'figure' },
  }));
}

async function measureWatchers(): Promise<readonly Row[]> {
  type Document = { readonly results: readonly { readonly eventsPerSecond: number }[] };
  const { results } = await run<Document>('watch', '--keys', '1', '--warm-up', '5');
  const [quorate = null, etcd = null] = results.map(({ eventsPerSecond }) => eventsPerSecond);
  const aim: Aim = { relation: 'at least', bound: 1.5, of: 'etcd' };
  return [{ what: 'events to 1000 watchers', unit: '1/s', digits: 0, quorate, etcd, aim }];
}

async function measureLists(): Promise<readonly Row[]> {
  type Document = { readonly results: readonly { readonly page: number; readonly milliseconds: number }[] };
  const { results } = await run<Document>('lists');
  return [...Map.groupBy(results, ({ page }) => page)].map(([page, found]) => {
    const [quorate = null, etcd = null] = found.map(({ milliseconds }) => milliseconds);
    const what = `list of 10,000 objects, ${page === 0 ? 'RangeStream' : `pages of ${page}`}`;
    return {
      what,
      unit: 'ms',
      digits: 0,
      quorate,
      etcd,
      aim: { relation: 'at most', bound: 0.7, of: 'etcd' },
    };
  });
}

/** The difference between a member's store with all keys and one with a single key. */
async function measureMemory(keys: number): Promise<readonly Row[]> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-bench-'));
  try {
    const bytes: number[] = [];
    for (const count of [1, keys]) {
      const args = [join(directory, `${count}`), `${count}`] as const;
      await output('benchmarks/src/large/memory.ts', ...args); // Fills the store.
      bytes.push(Number(await output('benchmarks/src/large/memory.ts', ...args)));
    }
    const [empty = 0, full = 0] = bytes;
    const aim: Aim = { relation: 'at most', bound: 150, of: 'figure' };
    const quorate = (full - empty) / keys;
    return [{ what: 'resident memory a key', unit: 'bytes', digits: 0, quorate, etcd: null, aim }];
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

function format(keys: number, rows: readonly Row[]): string {
  const { cores, cpu, node } = describeMachine();
  const text = (value: number | null, digits: number): string => value?.toFixed(digits) ?? '';
  const verdicts = new Map([
    [true, 'yes'],
    [false, 'no'],
    [null, ''],
  ]);
  return [
    `${cores} x ${cpu}, Node.js ${node}; ${keys} keys, values of 256 bytes; members and load on this machine`,
    '',
    table(
      ['', 'unit', 'Quorate', 'etcd', 'aim', 'met'],
      rows.map((row) => [
        row.what,
        row.unit,
        text(row.quorate, row.digits),
        text(row.etcd, row.digits),
        aimText(row.aim),
        verdicts.get(isMet(row)) ?? '',
      ]),
    ),
  ].join('\n');
}

main().catch((error: unknown) => {
  console.error(error instanceof Error ? `benchmark: ${error.message}` : error);
  process.exitCode = error instanceof UsageError ? 2 : 1;
});
