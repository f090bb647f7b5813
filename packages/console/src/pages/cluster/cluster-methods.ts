import { method } from '../../api/method.ts';

type Id = { readonly ID: string };

export const memberAdd = method<
  { readonly peerURLs: readonly string[]; readonly isLearner: boolean },
  { readonly member?: Partial<Id> }
>('cluster/member/add');
export const memberRemove = method<Id, object>('cluster/member/remove');
export const memberPromote = method<Id, object>('cluster/member/promote');
export const leadershipTransfer = method<{ readonly to: string }, object>('quorate/leadership/transfer');
export const changeAlarm = method<
  { readonly action: 'DEACTIVATE'; readonly memberID: string; readonly alarm: string },
  object
>('maintenance/alarm');
export const memberStatus = method<object, { readonly errors?: readonly string[] }>('maintenance/status');

/** The id of a member as the gateway reads it. */
export function jsonId(hexadecimal: string): string {
  return BigInt(`0x${hexadecimal}`).toString();
}
