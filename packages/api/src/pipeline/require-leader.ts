import type { Replica } from '@quorate/replica';
import { replicaFailure } from '../errors/error-table.ts';
import type { Guard } from './guard.ts';

/** Refuses calls with the metadata `hasleader: true` if there is no leader, so that the clients try another member. */
export function requireLeader(member: Pick<Replica, 'status'>): Guard {
  return ({ kind, context }) => {
    if (kind === 'stream-request') return null;
    if (context.metadata('hasleader') === 'true' && member.status().leader === null) {
      throw replicaFailure('no-leader');
    }
    return null;
  };
}
