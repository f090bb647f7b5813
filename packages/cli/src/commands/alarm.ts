import { type Alarm, type CallOptions, type QuorateClient, QuorateError } from '@quorate/client';
import { alarmAdvice } from '@quorate/text/findings';
import type { Command } from 'commander';
import { withConnection } from '../connection/connection.ts';
import { explainNoSpace } from '../connection/largest-prefixes.ts';
import { findStale } from '../doctor/stale-check.ts';
import { formatTable } from '../format/table.ts';
import { counted, formatId } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';

const listDescription = `Prints the active alarms.

NOSPACE: the data fills the --quota-backend-bytes of a member, and all members refuse writes that need space. From cluster version 7 on, locks, leaders and writes that do not grow the data go on in a reserve. The alarm clears itself when enough keys have been deleted. With --quota-compaction=false there is no reserve, and you must compact, too. The three largest prefixes are printed below the table.

CORRUPT: the data of a member may differ from the data of the other members. That member serves no requests until it has compared its data with theirs and has replaced what differs.

STALE: a member or the backup has acknowledged writes that the cluster lacks, as when members have run on old copies of their data directories. No member serves requests until you decide which data to keep. Both sides are described below the table. See docs/operating/troubleshooting.md#the-alarm-stale.`;

const disarmDescription = `Clears all active alarms.

A member raises NOSPACE or CORRUPT again at once if the cause persists. Use this command for such alarms if they were raised by hand, or by a member that is gone.

Clearing STALE is a decision: the cluster keeps its data and serves again, without the acknowledged writes that it lacks. The same cause does not raise the alarm again. First read "quorate alarm list" and docs/operating/troubleshooting.md#the-alarm-stale.`;

/** `quorate alarm` */
export function addAlarm(program: Command, cli: Invocation): void {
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
  withConnection(list).action(async (options: RequestOptions) => {
    const { alarms, notes } = await cli.request(options, async (client, call) => {
      const standing = await client.alarms(call);
      return {
        alarms: standing,
        notes:
          options.json === true
            ? []
            : [await explainStale(client, standing, call), await explainNoSpace(client, standing, call)],
      };
    });
    const below = notes.map((note) => note && `\n${note}\n`).join('');
    const text = alarms.length === 0 ? 'no alarms\n' : toTable(alarms) + below;
    await cli.print(options, { alarms: alarms.map(toJson) }, text);
  });
  const disarm = alarm
    .command('disarm')
    .summary('clear the active alarms')
    .description(disarmDescription)
    .option('--json', 'print JSON, with ids in hexadecimal');
  withConnection(disarm).action(async (options: RequestOptions) => {
    const cleared = await cli.request(options, async (client, call) => {
      const standing = await client.alarms(call);
      // The alarm STALE refuses the client session in which the others are cleared.
      const ordered = standing.toSorted((a, b) => Number(b.type === 'STALE') - Number(a.type === 'STALE'));
      for (const each of ordered) await client.clearAlarm(each, call);
      return standing;
    });
    const text = `${counted(cleared.length, 'alarm')} cleared\n`;
    await cli.print(options, { cleared: cleared.map(toJson) }, text);
  });
}

/** The cause of each alarm STALE, and how to keep either side. Empty without that alarm. */
async function explainStale(
  client: QuorateClient,
  alarms: readonly Alarm[],
  call: CallOptions,
): Promise<string> {
  if (!alarms.some(({ type }) => type === 'STALE')) return '';
  let problem = 'no member names its cause';
  for (const endpoint of client.endpoints) {
    try {
      const found = findStale([{ status: await client.status(endpoint, { timeoutMs: 3_000, ...call }) }]);
      if (found.length > 0) return [...found.map(({ text }) => text), alarmAdvice.STALE].join('\n\n');
    } catch (error) {
      if (!(error instanceof QuorateError) || error.code === 'cancelled') throw error;
      problem = error.message;
    }
  }
  return `"quorate doctor" explains the alarm STALE, which could not be done now: ${problem}.\n\n${alarmAdvice.STALE}`;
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
