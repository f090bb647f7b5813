import type { Command } from 'commander';
import { withConnection } from '../connection/connection.ts';
import { parseCount } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';

type CompactOptions = RequestOptions & { readonly physical?: boolean };

const description = `Removes values that were overwritten or deleted up to a revision, to free their space.

Each key keeps the value that it had at REVISION, and all later values. Afterwards, reads at older revisions fail, and so do watches that start there. "quorate status" shows the current revision. Members also compact automatically: see --auto-compaction-retention and --quota-compaction in "quorate serve --help".`;

/** `quorate compact` */
export function addCompact(program: Command, cli: Invocation): void {
  const command = program
    .command('compact')
    .summary('remove old revisions to free space')
    .description(description)
    .argument('<revision>', 'the oldest revision that can still be read afterwards')
    .option('--physical', 'wait until the member that answers has removed the old values')
    .option('--json', 'print JSON');
  withConnection(command).action(async (text: string, options: CompactOptions) => {
    const revision = parseCount('the revision', text, 1);
    const physical = options.physical ?? false;
    await cli.request(options, (client, call) => client.compact(revision, { ...call, physical }));
    await cli.print(options, { revision }, `compacted revision ${revision}\n`);
  });
}
