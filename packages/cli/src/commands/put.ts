import type { Command } from 'commander';
import { readValue } from '../byte-source.ts';
import { afterDashes } from '../command-setup.ts';
import { withConnection } from '../connection/connection.ts';
import { entryToJson } from '../format/entry-json.ts';
import { parseTtl } from '../format/units.ts';
import { printable } from '@quorate/text/printable';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { parseLeaseId } from '../format/lease-id.ts';
import { type EscapeOptions, toBytes, withEscapes } from './key-range.ts';

type PutOptions = RequestOptions &
  EscapeOptions & {
    readonly file?: string;
    readonly ttl?: string;
    readonly lease?: string;
    readonly prev?: boolean;
  };

/** `quorate put` */
export function addPut(program: Command, cli: Invocation): void {
  const command = program
    .command('put')
    .summary('set a key')
    .description(
      'Sets the value of a key. The value comes from an argument, a file or standard input. Empty standard input is refused: give "" for an empty value.',
    )
    .argument('<key>', 'the key')
    .argument('[value]', 'the value; if it is missing, or - without -- before it, standard input is read')
    .option('-f, --file <path>', 'read the value from a file; - means standard input')
    .option('--ttl <duration>', 'delete the key after this time: 60, 60s or 1h (creates a lease)')
    .option('--lease <id>', 'attach the key to this lease, and so delete it when the lease ends')
    .option('--prev', 'also print the value that the key had before')
    .option('--json', 'print JSON');
  withConnection(withEscapes(command)).action(
    async (key: string, argument: string | undefined, options: PutOptions) => {
      const meansInput = argument === '-' && afterDashes(program, command.args) > 1;
      const given = argument === undefined || meansInput ? argument : Buffer.from(toBytes(argument, options));
      const value = await readValue(given, options.file, cli.context);
      const { revision, previous } = await cli.request(options, (client, call) =>
        client.put(toBytes(key, options), value, {
          ...toLeaseOptions(options),
          previous: options.prev ?? false,
          ...call,
        }),
      );
      const text = `OK, revision ${revision}\n`;
      if (options.prev !== true) return cli.print(options, { revision }, text);
      const before = previous === null ? 'there was no value before' : `before: ${printable(previous.value)}`;
      const entry = previous === null ? null : entryToJson(previous);
      await cli.print(options, { revision, previous: entry }, `${text}${before}\n`);
    },
  );
}

function toLeaseOptions({ ttl, lease }: PutOptions): { ttlSeconds?: number; lease?: bigint } {
  return {
    ...(ttl === undefined ? {} : { ttlSeconds: parseTtl('--ttl', ttl) }),
    ...(lease === undefined ? {} : { lease: parseLeaseId(lease) }),
  };
}
