import { leadershipService } from '@quorate/protocol';
import { toMemberId } from '@quorate/raft';
import { unary, type Method } from '../method.ts';
import { administers } from '../rules.ts';
import { replicaFailure } from '../errors/error-table.ts';

const { methods } = leadershipService;

/** Quorate's own Leadership service, which the console calls. etcd's MoveLeader is one of the maintenance methods. */
export const leadershipMethods: readonly Method[] = [
  unary({
    rpc: methods.transfer,
    ...administers,
    routes: ['/v3/quorate/leadership/transfer'],
    handle: async ({ member }, { to }, context) => {
      if (to === 0n) throw replicaFailure('bad-transferee');
      await member.requestLeadershipTransfer(toMemberId(to), context);
      return {};
    },
  }),
];
