import { leadershipService } from '@quorate/protocol';
import { toMemberId } from '@quorate/raft';
import { type HandledMethod, unary } from '../method.ts';
import { replicaFailure } from '../errors/error-table.ts';
import type { Member } from '../member.ts';

/** Quorate's own Leadership service, which the console calls. etcd's MoveLeader is one of the maintenance methods. */
export function leadershipMethods(member: Member): readonly HandledMethod[] {
  return [
    unary(leadershipService.methods.transfer, async ({ to }, context) => {
      if (to === 0n) throw replicaFailure('bad-transferee');
      await member.requestLeadershipTransfer(toMemberId(to), context);
      return {};
    }),
  ];
}
