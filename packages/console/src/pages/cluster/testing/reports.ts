import type { ClusterReport, MemberReport, MemberState, Sample } from '../../../api/cluster-report.ts';
import { findingsOf } from '../findings.ts';
import { healthOf, labelOf, remarksOn } from '../health.ts';

const gib = 1024 ** 3;
const nothing = { count: 0, medianUs: 0, p99Us: 0 };

export function sampleAt(endMs: number, changes: Partial<Sample> = {}): Sample {
  return {
    ...{ endMs, lengthMs: 2_000, changes: 0, writes: nothing, reads: nothing, flushes: nothing },
    ...{ term: 7, leader: '1' },
    ...changes,
  };
}

export function stateOf(changes: Partial<MemberState> = {}): MemberState {
  return {
    ...{ version: '0.1.0', uptimeMs: 60_000, leader: '1', term: 7, commitIndex: 100, appliedIndex: 100 },
    ...{ revision: 50, sizeBytes: gib, sizeInUseBytes: gib, sizeMaxBytes: 2 * gib, memoryBytes: gib },
    ...{
      diskFreeBytes: 50 * gib,
      diskTotalBytes: 100 * gib,
      certificatesUntilMs: null,
      plaintextUrls: [],
      diskHungMs: 0,
      leaderPriority: 0,
      backup: null,
      samples: [],
    },
    ...changes,
  };
}

/** The member `m1` has the id 1, and leads by default. */
export function memberOf(number: number, changes: Partial<MemberReport> = {}): MemberReport {
  return {
    ...{
      id: String(number),
      name: `m${number}`,
      isLearner: false,
      alarms: [],
      problem: '',
    },
    peerUrls: [`http://10.0.0.${number}:2380`],
    clientUrls: [`http://10.0.0.${number}:2379`],
    state: stateOf(),
    ...changes,
  };
}

/** A member that does not answer. */
export function silentMember(number: number, changes: Partial<MemberReport> = {}): MemberReport {
  return memberOf(number, { state: null, problem: 'the peer is not connected', ...changes });
}

/** A report by the first member. */
export function reportOf(...members: readonly MemberReport[]): ClusterReport {
  return { clusterId: 'c1', reporter: members[0]?.id ?? '', members };
}

/** What the banner shows for a report, at the time 0. */
export function bannerOf(report: ClusterReport, more: Parameters<typeof findingsOf>[2] = {}) {
  const findings = findingsOf(report, 0, more);
  const remarks = remarksOn(report, findings);
  const lines = remarks.map((each) => `${each.severity}: ${labelOf(each)}: ${each.text}`);
  return { ...healthOf(report, findings), findings, remarks, lines };
}
