import type { Alarm } from '@quorate/client';
import type { Command } from 'commander';
import { type CommandParts, type ConnectionOptions, withConnection } from '../connection/connection.ts';
import { formatTable } from '../format/table.ts';
import { counted, formatId } from '../format/units.ts';
import { write, writeJson } from '../output.ts';

type AlarmOptions = ConnectionOptions & { readonly json?: boolean };

const listDescription = `Prints the active alarms.

NOSPACE: the data fills the --quota-backend-bytes of a member, and all members refuse writes that need space. The alarm clears itself when enough keys have been deleted. With --quota-compaction=false you must compact, too.

CORRUPT: the data of a member may differ from the data of the other members. That member serves no requests until it has compared its data with theirs and has replaced what differs.`;

const disarmDescription = `Clears all active alarms.

A member raises its alarm again at once if the cause persists. Use this command for alarms that were raised by hand, or by a member that is gone.`;

/** `quorate alarm` */
export function addAlarm(program: Command, { context, clients }: CommandParts): void {
  const alarm = program
    .command('alarm')
    .summary('list and clear alarms')
    .description('Lists and clears alarms.');
  const list = alarm
    .command('list')
    .alias('ls')
    .summary('print the active alarms')
    .description(listDescription)
    .option('--json', 'print JSON, with ids in hexadecimal');
  withConnection(list).action(async (options: AlarmOptions) => {
    const { signal } = context;
    const alarms = await clients.use(options, context, (client) => client.alarms({ signal }));
    if (options.json === true) await writeJson(context.stdout, { alarms: alarms.map(toJson) });
    else await write(context.stdout, alarms.length === 0 ? 'no alarms\n' : toTable(alarms));
  });
  const disarm = alarm
    .command('disarm')
    .summary('clear the active alarms')
    .description(disarmDescription)
    .option('--json', 'print JSON, with ids in hexadecimal');
  withConnection(disarm).action(async (options: AlarmOptions) => {
    const { signal } = context;
    const cleared = await clients.use(options, context, async (client) => {
      const standing = await client.alarms({ signal });
      for (const each of standing) await client.clearAlarm(each, { signal });
      return standing;
    });
    if (options.json === true) await writeJson(context.stdout, { cleared: cleared.map(toJson) });
    else await write(context.stdout, `${counted(cleared.length, 'alarm')} cleared\n`);
  });
}

function toTable(alarms: readonly Alarm[]): string {
  return formatTable(
    ['ALARM', 'MEMBER'],
    alarms.map(({ type, memberId }) => [type, nameOf(memberId)]),
  );
}

function nameOf(memberId: bigint): string {
  return memberId === 0n ? 'the whole cluster' : formatId(memberId);
}

function toJson({ type, memberId }: Alarm): { alarm: string; member: string } {
  return { alarm: type, member: formatId(memberId) };
}
