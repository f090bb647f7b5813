import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import { withConnection } from '../connection/connection.ts';
import { parseTtl } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { type EscapeOptions, toBytes, withEscapes } from './key-range.ts';

type IncrOptions = RequestOptions &
  EscapeOptions & { readonly ttl?: string; readonly min?: string; readonly max?: string };

/** `quorate incr` */
export function addIncr(program: Command, cli: Invocation): void {
  const command = program
    .command('incr')
    .summary('add to a counter')
    .description('Adds to the whole number in a key, and prints the sum. A missing key counts as 0.')
    .argument('<key>', 'the key')
    .argument('[by]', 'the whole number to add, which may be negative', '1')
    .option('--ttl <duration>', 'if this creates the key, delete it after this time: 60, 60s or 1h')
    .option('--min <number>', 'fail, and change nothing, if the sum would be less')
    .option('--max <number>', 'fail, and change nothing, if the sum would be greater')
    .option('--json', 'print JSON');
  withConnection(withEscapes(command)).action(async (key: string, by: string, options: IncrOptions) => {
    const { ttl, min, max } = options;
    const amount = parseWhole('the number to add', by);
    const limits = {
      ...(ttl === undefined ? {} : { ttlSeconds: parseTtl('--ttl', ttl) }),
      ...(min === undefined ? {} : { min: parseWhole('--min', min) }),
      ...(max === undefined ? {} : { max: parseWhole('--max', max) }),
    };
    const value = await cli.request(options, (client, call) =>
      client.increment(toBytes(key, options), amount, { ...limits, ...call }),
    );
    await cli.print(options, { value }, `${value}\n`);
  });
}

function parseWhole(name: string, text: string): number {
  if (/^[+-]?\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  throw usageError(`${name} must be a whole number within 2^53 - 1, not ${JSON.stringify(text)}`);
}
