import {
  defaultPrefix,
  findQueues,
  findQueuesNamed,
  type FoundQueue,
  type QueueDetails,
  readDetails,
  readSummaries,
  readSummary,
} from '@quorate/adapters/queues';
import { QuorateError } from '@quorate/client';
import type { Command } from 'commander';
import { CliError, usageError } from '../cli-error.ts';
import { withConnection } from '../connection/connection.ts';
import { shown } from '../format/cells.ts';
import { detailsText, queuesText } from '../format/queue-text.ts';
import { parseCount } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';

type QueuesOptions = RequestOptions & { readonly prefix: string; readonly limit: string };

const description = `Shows the queues of BullMQ that quorate/bullmq has stored. It only reads, and prints no job's data or result. For scheduled jobs, see "quorate jobs".

The list has the number of jobs in each state, the connected workers, and when the job that runs next was created. With NAME, it adds that queue's job schedulers, active jobs and latest failures.`;

const unreadable: QueueDetails = {
  schedulerCount: 0,
  schedulers: [],
  active: [],
  failures: [],
  problem: null,
};

/** `quorate queues` */
export function addQueues(program: Command, cli: Invocation): void {
  const command = program
    .command('queues')
    .summary("list BullMQ's queues, see their failed jobs")
    .description(description)
    .argument('[name]', 'the name of a queue; if that is ambiguous, its qualified name, such as bull:mail')
    .option(
      '--prefix <prefix>',
      "the whole beginning of the queues' keys, such as app/bullmq/ in a namespace",
      defaultPrefix,
    )
    .option('--limit <count>', 'with NAME: the most schedulers, active jobs and failures to print', '50')
    .option('--json', 'print JSON, with every reason in full');
  withConnection(command).action(async (name: string | undefined, options: QueuesOptions) => {
    const limit = parseCount('--limit', options.limit, 1, 1_000);
    const prefix = `"${shown(options.prefix)}"`;
    const prefixHint = '--prefix gives the whole beginning of the keys, with its last /';
    await cli.request(options, async (client, call) => {
      const store = client.namespace(Buffer.from(options.prefix));
      const explainDenial = (cause: unknown): never => {
        if (!(cause instanceof QuorateError && cause.code === 'permission-denied')) throw cause;
        const hint = 'If you may read only one queue, give its qualified name, such as bull:mail.';
        throw new CliError(`permission denied: this needs the right to read the keys below ${prefix}`, {
          hint,
          cause,
        });
      };
      if (name === undefined) {
        const { queues: found } = await findQueues(store, Infinity, call).catch(explainDenial);
        const queues = await readSummaries(store, found, call);
        const none = `there is no queue below ${prefix}; ${prefixHint}\n`;
        return cli.print(options, { queues }, queues.length === 0 ? none : queuesText(queues));
      }
      const [queue, ...others] = await findQueuesNamed(store, name, call).catch(explainDenial);
      if (queue === undefined)
        throw usageError(
          `there is no queue ${shown(name)} below ${prefix}`,
          `"quorate queues" lists the queues. ${prefixHint}.`,
        );
      if (others.length > 0) throw ambiguity(name, [queue, ...others]);
      const summary = await readSummary(store, queue, call);
      const details = summary.counts === null ? unreadable : await readDetails(store, queue, limit, call);
      const whole = { ...summary, ...details, problem: summary.problem ?? details.problem };
      return cli.print(options, whole, queuesText([whole]) + detailsText(whole));
    });
  });
}

function ambiguity(name: string, queues: readonly FoundQueue[]): CliError {
  const some = queues.slice(0, 10).map(({ qualifiedName }) => shown(qualifiedName));
  return usageError(
    `${queues.length} queues have the name ${shown(name)}`,
    `Give a qualified name: ${some.join(', ')}`,
  );
}
