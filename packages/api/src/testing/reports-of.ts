import { MemberState } from '@quorate/protocol';
import { PeerCallError } from '@quorate/replica';
import { ClusterReports } from '../reports/cluster-reports.ts';
import type { SoloMember } from './solo-member.ts';
import { testClients } from './test-clients.ts';

/** Reports about a member whose peers are not connected. */
export function reportsOf(member: SoloMember, clients = testClients(member.clock)): ClusterReports {
  const { clock, store } = member;
  return new ClusterReports({
    member: {
      clock,
      store,
      status: () => member.status(),
      callPeer: async () => {
        throw new PeerCallError('not-connected', 'the peer is not connected');
      },
    },
    own: {
      state: async () => MemberState.create({ version: 'test', leader: member.leader ?? 0n, term: 7 }),
      clients: (request) => clients.report(request),
    },
  });
}
