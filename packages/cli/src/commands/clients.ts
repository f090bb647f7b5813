import { failureTable, groupTable, missingClients, type TextTable } from '@quorate/admin/clients';
import type { Clients } from '@quorate/client';
import type { Command } from 'commander';
import { withConnection } from '../connection/connection.ts';
import { formatTable } from '../format/table.ts';
import { formatId } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';

const description = `Shows the clients of all members by user and host, the busiest first. Only root may run it. It works without a majority, and names each member that does not answer.

The rates, REFUSED and the closed connections cover about the last minute. WRITTEN/S is the size of the requests that have written something, and REFUSED counts the requests that were answered with an error. During a rotation, CERTIFICATE says "old secret" for clients that the step "finish" would cut off.

A second table has the handshakes and logins that have failed in the last 10 minutes.`;

/** `quorate clients` */
export function addClients(program: Command, cli: Invocation): void {
  const command = program
    .command('clients')
    .summary('show who is connected, and who cannot connect')
    .description(description)
    .option('--json', 'print JSON, with each connection');
  withConnection(command).action(async (options: RequestOptions) => {
    const withConnections = options.json === true;
    const clients = await cli.request(options, (client, call) =>
      client.clients({ ...call, withConnections }),
    );
    const members = clients.members.map((member) => ({ ...member, id: formatId(member.id) }));
    await cli.print(options, { ...clients, members }, toText(clients));
  });
}

function toText(clients: Clients): string {
  const failures = `Could not connect in the last 10 minutes:\n${tableText(failureTable(clients), 1, 2)}`;
  return [
    tableText(groupTable(clients), 2, 7),
    clients.failures.length === 0 ? '' : failures,
    missingClients(clients)
      .map((line) => `${line}\n`)
      .join(''),
  ]
    .filter((part) => part !== '')
    .join('\n');
}

function tableText({ headings, rows }: TextTable, numbersFrom: number, numbersEnd: number): string {
  const capitals = headings.map((heading) => heading.toUpperCase());
  return formatTable(capitals, rows, numbersFrom, numbersEnd);
}
