import { type ClientConnection, type ClientsReport, reportsService } from '@quorate/protocol';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';

export type ClientsOptions = CallOptions & {
  /** Also lists each connection, which takes one request for every 250. The timeout applies to each. Default: false. */
  readonly withConnections?: boolean;
};

/** The clients of all members. `connections` is empty unless it was asked for. */
export type Clients = Omit<ClientsReport, 'next'>;

export async function readClients(caller: Caller, options: ClientsOptions): Promise<Clients> {
  const ask = (memberId: bigint, after: number): Promise<ClientsReport> =>
    caller.read(reportsService.methods.clients, { memberId, after }, options);
  const { members, groups, isPartial, failures } = await ask(0n, 0);
  const connections: ClientConnection[] = [];
  for (const member of options.withConnections === true ? members : []) {
    for (let after = 0; member.problem === ''; ) {
      const page = await ask(member.id, after);
      member.problem = page.members[0]?.problem ?? 'it is no member any more';
      connections.push(...page.connections);
      if (page.next === 0) break;
      after = page.next;
    }
  }
  return { members, groups, isPartial, failures, connections };
}
