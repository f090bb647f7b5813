import type { MemberDiagnosis, MemberStatus } from '@quorate/client';
import type { ExaminedMember } from '../doctor/examination.ts';

export const gib = 1024 ** 3;

export function statusOf(number: number, changes: Partial<MemberStatus> = {}): MemberStatus {
  return {
    ...{ endpoint: `n${number}:2379`, clusterId: 7n, memberId: BigInt(number), version: '3.7.0' },
    ...{ leader: 1n, isLeader: number === 1, isLearner: false, term: 3, commitIndex: 100, appliedIndex: 100 },
    ...{ revision: 50, databaseBytes: 1000, databaseInUseBytes: 1000, quotaBytes: 2 * gib, errors: [] },
    ...changes,
  };
}

export function diagnosisOf(changes: Partial<MemberDiagnosis> = {}): MemberDiagnosis {
  return {
    memberId: 1n,
    version: '0.1.0',
    disk: {
      dataDirectory: '/data',
      freeBytes: 50 * gib,
      totalBytes: 100 * gib,
      flushMs: [1, 2, 3],
      problem: null,
    },
    peers: [{ memberId: 2n, problem: null, roundTripMs: 1, clockOffsetMs: 3, version: '0.1.0' }],
    plaintextUrls: [],
    ...changes,
  };
}

export function examined(number: number, changes: Partial<ExaminedMember> = {}): ExaminedMember {
  const name = `n${number}`;
  const member = {
    id: BigInt(number),
    name,
    peerUrls: [],
    clientUrls: [`http://${name}:2379`],
    isLearner: false,
  };
  const status = statusOf(number);
  return {
    name,
    endpoint: `${name}:2379`,
    member,
    status,
    diagnosis: diagnosisOf(),
    problem: null,
    ...changes,
  };
}

export const three = [examined(1), examined(2), examined(3)];
export const down = { status: null, diagnosis: null, problem: 'connection refused' };
