import { method } from '../../api/method.ts';
import { idOf } from '../../api/json-values.ts';

type Id = { readonly ID: string };
type JsonMember = Partial<Id> & { readonly name?: string; readonly peerURLs?: readonly string[] };

export const memberAdd = method<
  { readonly peerURLs: readonly string[]; readonly isLearner: boolean },
  { readonly member?: JsonMember; readonly members?: readonly JsonMember[] }
>('cluster/member/add');
export const memberRemove = method<Id, object>('cluster/member/remove');
export const memberPromote = method<Id, object>('cluster/member/promote');
export const leadershipTransfer = method<{ readonly to: string }, object>('quorate/leadership/transfer');
export const compact = method<{ readonly revision: string; readonly physical: boolean }, object>(
  'kv/compaction',
);
export const changeAlarm = method<
  { readonly action: 'DEACTIVATE'; readonly memberID: string; readonly alarm: string },
  object
>('maintenance/alarm');
export const memberStatus = method<object, { readonly errors?: readonly string[] }>('maintenance/status');

/** The id of a member as the gateway reads it. */
export function jsonId(hexadecimal: string): string {
  return BigInt(`0x${hexadecimal}`).toString();
}

/** What the flag --initial-cluster needs of a member. */
export function startedMember({ ID, name, peerURLs }: JsonMember) {
  return { name: name || idOf(ID), peerUrl: peerURLs?.[0] ?? '' };
}
