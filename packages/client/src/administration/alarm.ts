import { type AlarmMember, AlarmRequest_AlarmAction, AlarmType, maintenanceService } from '@quorate/protocol';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { withJson } from '../with-json.ts';

/** A fault that the cluster keeps reporting until the alarm is cleared. */
export type Alarm = {
  /** The member that has the fault. 0n means the whole cluster. */
  readonly memberId: bigint;
  /**
   * The kind of fault:
   * - `NOSPACE`: the member's space quota is used up. The cluster refuses writes that need space, except those of the reserve.
   * - `CORRUPT`: the member's data differs from the data of other members. The member serves no requests.
   * - `STALE`: the cluster is missing acknowledged writes. The member or the backup still has those writes. No member
   *   serves requests.
   */
  readonly type: AlarmName;
};

export type AlarmName = 'NOSPACE' | 'CORRUPT' | 'STALE' | 'UNKNOWN';

const names: Readonly<Record<AlarmType, AlarmName>> = {
  [AlarmType.NONE]: 'UNKNOWN',
  [AlarmType.NOSPACE]: 'NOSPACE',
  [AlarmType.CORRUPT]: 'CORRUPT',
  [AlarmType.STALE]: 'STALE',
};

const types: Readonly<Record<AlarmName, AlarmType>> = {
  NOSPACE: AlarmType.NOSPACE,
  CORRUPT: AlarmType.CORRUPT,
  STALE: AlarmType.STALE,
  UNKNOWN: AlarmType.NONE,
};

export function toAlarm({ memberID, alarm }: AlarmMember): Alarm {
  return withJson({ memberId: memberID, type: names[alarm] ?? 'UNKNOWN' });
}

export function fromAlarm({ memberId, type }: Alarm): AlarmMember {
  return { memberID: memberId, alarm: types[type] };
}

export async function readAlarms(caller: Caller, options: CallOptions): Promise<readonly Alarm[]> {
  const request = { action: AlarmRequest_AlarmAction.GET, memberID: 0n, alarm: AlarmType.NONE };
  const { alarms } = await caller.read(maintenanceService.methods.alarm, request, options);
  return alarms.map(toAlarm);
}

export async function clearAlarm(caller: Caller, alarm: Alarm, options: CallOptions): Promise<void> {
  const request = { action: AlarmRequest_AlarmAction.DEACTIVATE, ...fromAlarm(alarm) };
  const method = maintenanceService.methods.alarm;
  // `caller.write` uses a client session, but no session can be opened while the alarm STALE is active. So clear STALE
  // with a write that uses no session.
  if (alarm.type === 'STALE') await caller.call({ method, request, kind: 'write', to: 'leader' }, options);
  else await caller.write(method, request, options);
}
