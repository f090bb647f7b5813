import type { ClusterFacts, Concern, Finding, MemberFacts } from '@quorate/admin/findings';
import { judgeCluster, judgeMember } from '@quorate/admin/findings';
import { alarmAdvice, type AlarmType } from '@quorate/text/findings';
import type { ClusterReport, MemberReport, MemberState } from '../../api/cluster-report.ts';
import { formatSpan } from '../../components/units.ts';
import { hasHungDisk, hasStarted, lonelyReporterOf, nameOf, shownNameOf } from './quorum.ts';

/** Members warn as long before a certificate expires. */
const certificateWarningMs = 30 * 86_400_000;

/** Judges a report by the rules that the console shares with `quorate doctor`. */
export function findingsOf(
  report: ClusterReport,
  nowMs: number,
  more: Partial<ClusterFacts> = {},
): Finding[] {
  const settings = report.members.flatMap(({ state }) => state?.settings ?? []);
  const facts: ClusterFacts = {
    members: report.members.map((member) => factsOf(member, lonelyReporterOf(report), nowMs)),
    hasSecret: settings.some(({ name, argument }) => name === 'cluster-secret-file' && argument !== ''),
    route: 'the member that serves this page can reach the peer URLs',
    alarms: report.members.flatMap(({ id, alarms }) =>
      alarms.map((type) => ({ type: knownAlarm(type), memberId: numericId(id) })),
    ),
    ...more,
  };
  return [...judgeCluster(facts), ...facts.members.flatMap((member) => judgeMember(member, facts))];
}

export function knownAlarm(type: string): AlarmType {
  return Object.hasOwn(alarmAdvice, type) ? (type as AlarmType) : 'UNKNOWN';
}

function factsOf(member: MemberReport, lonely: string | null, nowMs: number): MemberFacts {
  const { state } = member;
  const known = { ...member, id: numericId(member.id), name: shownNameOf(member), exactName: nameOf(member) };
  if (state === null) return { ...known, silence: silenceOf(member, lonely) };
  const isOut = hasHungDisk(member);
  const hang = `the disk hangs: a write to the log has had no answer for ${formatSpan(state.diskHungMs)}`;
  const room = { freeBytes: state.diskFreeBytes, totalBytes: state.diskTotalBytes };
  return {
    ...state,
    ...known,
    silence: null,
    isOut,
    release: state.version,
    leader: numericId(state.leader),
    isLeader: state.leader === member.id,
    databaseInUseBytes: state.sizeInUseBytes,
    quotaBytes: state.sizeMaxBytes,
    disk: { ...room, dataDirectory: 'its data directory', problem: isOut ? hang : null },
    concerns: state.concerns ?? publicConcerns(state, nowMs),
  };
}

function silenceOf(member: MemberReport, lonely: string | null): MemberFacts['silence'] {
  if (!hasStarted(member)) {
    const advice = 'An administrator finds its start command in its row below, or can remove it.';
    return { problem: 'it has not started yet', where: ` at ${member.peerUrls.join(', ')}`, advice };
  }
  const advice = lonely && 'Look whether it runs, and read its log.';
  return { problem: member.problem, where: lonely === null ? '' : ` ${lonely}`, advice };
}

/** What every user's report shows, also of an older member. It stands in for the member's concerns. */
function publicConcerns({ certificatesUntilMs, backupLoss }: MemberState, nowMs: number): Concern[] {
  const concerns: Concern[] = [];
  const leftMs = (certificatesUntilMs ?? Infinity) - nowMs;
  if (leftMs <= certificateWarningMs) {
    const text = `a certificate ${leftMs <= 0 ? 'has expired' : `expires in ${formatSpan(leftMs)}`}`;
    const advice =
      'Renew it with "quorate certs renew", and copy the files. The member uses them without a restart.';
    concerns.push({ check: 'certificate', isFailure: leftMs <= 0, text, advice });
  }
  const advice = '"quorate backup list" shows what is left.';
  if (backupLoss !== undefined)
    concerns.push({ check: 'backup', isFailure: false, text: backupLoss, advice });
  return concerns;
}

function numericId(id: string | null): bigint {
  return BigInt(`0x${id ?? 0}`);
}
