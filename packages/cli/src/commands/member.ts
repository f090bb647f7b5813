import type { ClusterMember } from '@quorate/client';
import type { Command } from 'commander';
import { withConnection } from '../connection/connection.ts';
import { formatTable } from '../format/table.ts';
import { formatId } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { addMemberChanges, memberToJson } from './member-change.ts';
import { addSafeToStop } from './member-safe-to-stop.ts';

type MemberListOptions = RequestOptions & { readonly serializable?: boolean };

/** `quorate member` */
export function addMember(program: Command, cli: Invocation): void {
  const member = program
    .command('member')
    .summary('list, add, remove and change the members')
    .description('Lists and changes the members of the cluster.');
  const list = member
    .command('list')
    .alias('ls')
    .summary('list the members of the cluster')
    .description('Lists the members of the cluster, with their URLs for other members and for clients.')
    .option('--serializable', 'let any member answer from its own data: works without a leader')
    .option('--json', 'print JSON, with ids in hexadecimal');
  withConnection(list).action(async (options: MemberListOptions) => {
    const members = await cli.request(options, (client, call) =>
      client.members({ serializable: options.serializable ?? false, ...call }),
    );
    await cli.print(options, { members: members.map(memberToJson) }, toTable(members));
  });
  addMemberChanges(member, cli);
  addSafeToStop(member, cli);
}

function toTable(members: readonly ClusterMember[]): string {
  return formatTable(
    ['ID', 'NAME', 'STATE', 'PEER URLS', 'CLIENT URLS'],
    members
      .toSorted((left, right) => left.name.localeCompare(right.name))
      .map((member) => [
        formatId(member.id),
        member.name,
        member.name === '' ? 'not started' : member.isLearner ? 'learner' : 'voter',
        member.peerUrls.join(','),
        member.clientUrls.join(','),
      ]),
  );
}
