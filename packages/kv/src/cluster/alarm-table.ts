import {
  type AlarmMember,
  type AlarmRequest,
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmResponse,
  AlarmType,
  type StaleReport,
  StaleReports,
} from '@quorate/protocol';
import { ChangedMetadata, type MetadataChanges } from '../engine/changed-metadata.ts';
import type { Fact } from '../engine/engine.ts';
import { EngineError } from '../engine/engine-error.ts';
import { StoreError } from '../store-error.ts';

const entryName = 'alarms';
export const staleReportsEntryName = 'stale-reports';
/** The number of stale reports kept, so that a duplicate does not raise an alarm that the operator has cleared. */
const staleReportsMax = 64;
const alarmTypes: ReadonlySet<number> = new Set(Object.values(AlarmType));
const alarmActions: ReadonlySet<number> = new Set(Object.values(AlarmAction));
/** The maximum number of alarms, more than any cluster has members. It bounds what invalid requests can add. */
const alarmsMax = 1024;

/** Throws `invalid-alarm` for an unknown action or type, and for raising STALE: only `reportStale` may do that. */
export function validateAlarm({ action, alarm }: AlarmRequest): void {
  const raisesStale = action === AlarmAction.ACTIVATE && alarm === AlarmType.STALE;
  if (!alarmActions.has(action) || !alarmTypes.has(alarm) || raisesStale)
    throw new StoreError('invalid-alarm');
}

/**
 * The raised alarms, each with a type and a member. The engine stores them as one metadata entry. Only commands raise
 * and clear them, so all members have the same alarms.
 *
 * Member 0 means the whole cluster when an alarm is raised, and every member when it is cleared.
 */
export class AlarmTable {
  #alarms: readonly AlarmMember[] = [];
  #staleReports: readonly StaleReport[] = [];
  readonly #changed = new ChangedMetadata();

  /** All raised alarms, sorted by type and member. */
  get all(): readonly AlarmMember[] {
    return this.#alarms;
  }

  /** The latest reports, the oldest first, also those whose alarms are cleared. */
  get staleReports(): readonly StaleReport[] {
    return this.#staleReports;
  }

  isRaised(type: AlarmType): boolean {
    return this.#alarms.some(({ alarm }) => alarm === type);
  }

  /** Restores the alarms from an engine's metadata. Throws an EngineError `damaged`. */
  restore(facts: readonly Fact[]): void {
    const contentOf = (name: string): Uint8Array =>
      facts.find((fact) => fact.name === name)?.content ?? new Uint8Array(0);
    this.#changed.take();
    try {
      this.#alarms = AlarmResponse.decode(contentOf(entryName)).alarms;
      this.#staleReports = StaleReports.decode(contentOf(staleReportsEntryName)).reports;
    } catch (cause) {
      throw new EngineError('damaged', 'the alarms of the store are invalid', { cause });
    }
  }

  /** Executes a valid request. Returns the alarms that it reads, raises or clears. */
  execute({ action, memberID, alarm }: AlarmRequest): readonly AlarmMember[] {
    switch (action) {
      case AlarmAction.ACTIVATE:
        return this.#raise(memberID, alarm);
      case AlarmAction.DEACTIVATE:
        return this.#clear(memberID, alarm);
      case AlarmAction.GET:
        return this.#alarms.filter((existing) => alarm === AlarmType.NONE || existing.alarm === alarm);
    }
  }

  /** Raises the alarm STALE for the report's member, unless the same report has raised it before. */
  reportStale(report: StaleReport): void {
    if (this.#staleReports.some(({ id }) => id === report.id)) return;
    this.#raise(report.memberId, AlarmType.STALE);
    const reports = [...this.#staleReports, report].slice(-staleReportsMax);
    this.#staleReports = reports;
    this.#changed.set(staleReportsEntryName, StaleReports.encode({ reports }).finish());
  }

  /** Returns and clears the uncommitted changes. The caller must commit them at once. */
  takeMetadata(): MetadataChanges {
    return this.#changed.take();
  }

  #raise(memberID: bigint, alarm: AlarmType): readonly AlarmMember[] {
    if (alarm === AlarmType.NONE) return [];
    const raised = { memberID, alarm };
    if (!this.#alarms.some((existing) => isSame(existing, raised))) {
      if (this.#alarms.length >= alarmsMax) throw new StoreError('invalid-alarm');
      this.#replace([...this.#alarms, raised].toSorted(byTypeAndMember));
    }
    return [raised];
  }

  #clear(memberID: bigint, alarm: AlarmType): readonly AlarmMember[] {
    const matches = (existing: AlarmMember): boolean =>
      existing.alarm === alarm && (memberID === 0n || existing.memberID === memberID);
    const cleared = this.#alarms.filter(matches);
    if (cleared.length > 0) this.#replace(this.#alarms.filter((existing) => !matches(existing)));
    return cleared;
  }

  #replace(alarms: readonly AlarmMember[]): void {
    this.#alarms = alarms;
    this.#changed.set(entryName, AlarmResponse.encode({ header: undefined, alarms: [...alarms] }).finish());
  }
}

function isSame(left: AlarmMember, right: AlarmMember): boolean {
  return left.alarm === right.alarm && left.memberID === right.memberID;
}

function byTypeAndMember(left: AlarmMember, right: AlarmMember): number {
  if (left.alarm !== right.alarm) return left.alarm - right.alarm;
  return left.memberID < right.memberID ? -1 : 1;
}
