import type { MemberStatus, QuorateClient } from '@quorate/client';
import { unreachableAdvice } from '@quorate/admin/findings';
import { alarmAdvice, isStaleMessage, notJoinedReason } from '@quorate/text/findings';
import type { Command } from 'commander';
import { CliError } from '../cli-error.ts';
import { withConnection } from '../connection/connection.ts';
import { hostText } from '../connection/directory-host.ts';
import { hostOf } from '../connection/host-of.ts';
import type { Context } from '../context.ts';
import { exitCodes } from '../exit-code.ts';
import { formatTable } from '../format/table.ts';
import { formatBytes, formatId, parseDuration } from '../format/units.ts';
import { stageOf } from '../format/upgrade.ts';
import { route } from '../doctor/cluster-checks.ts';
import { commonHistoryId } from '../doctor/history-id-check.ts';
import { checkIdentity } from '../doctor/identity-check.ts';
import { namesLowVersion } from '../doctor/service.ts';
import { findStale } from '../doctor/stale-check.ts';
import { addressOf, Survey, type SurveyedMember } from '../doctor/survey.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { styled } from '../output.ts';
import { readClusterVersion, type ReadVersion } from '../connection/read-cluster-version.ts';

/** A member of the cluster, and its answer. */
type Report = {
  readonly id: bigint;
  readonly name: string;
  /** Null if the member cannot be asked. */
  readonly endpoint: string | null;
  readonly status: MemberStatus | null;
  /** The release of Quorate that it runs; null if it is another server. */
  readonly release: string | null;
  /** Why `status` is null; null if it is not. */
  readonly problem: string | null;
  /** True if it has no client URL, in a cluster whose members need none. It may be healthy. */
  readonly isUnasked: boolean;
};

const description = `Shows the role, the log position and the data size of every member.

The command asks every given endpoint and every member. VERSION is the member's release of Quorate, and lines below the table have the history id and the cluster version. Another says so if nilext writes are on, and with --data-dir one names the host, which is "host" in the JSON. With --json, "historyId" of each member has its history id or null, "clusterVersion" has that version, "nilext" is true or false, "release" has that release, and "version" has the version of etcd whose API the member serves. The exit code is 1 if more than one cluster or history answers, and 4 if no member leads, the alarm STALE is raised, or a member cannot serve before the cluster version is raised.`;

/** `quorate status` */
export function addStatus(program: Command, cli: Invocation): void {
  const command = program
    .command('status')
    .summary('show the state of every member')
    .description(description)
    .option('--json', 'print JSON, with ids in hexadecimal');
  withConnection(command).action(async (options: RequestOptions) => {
    // A short timeout: one member that does not answer must not delay the table for long.
    const call = {
      timeoutMs: parseDuration('--timeout', options.timeout ?? '3s'),
      signal: cli.context.signal,
    };
    const host = await hostOf(cli.withDefaults(options), cli.context);
    const survey = new Survey(cli, options, call);
    const { members, others } = await survey.all((client, url) => client.release(url, call));
    const [identity, ...rest] = checkIdentity(members, others);
    const stale = findStale(members);
    const problems = [identity, ...rest, ...stale].flatMap(({ severity, text }) =>
      severity === 'ok' ? [] : text,
    );
    const open = (endpoints: string): Promise<QuorateClient> => cli.open({ ...options, endpoints });
    // Embedded members need no client URL. Among servers, a member without one has never started, and so neither answers nor leads.
    const hasRun = ({ member, status }: SurveyedMember<unknown>): boolean =>
      status !== null || members.some((other) => other.status?.leader === member.id);
    const needsNoUrls = members.some((each) => each.member.clientUrls.length === 0 && hasRun(each));
    const reports = members.map((member) => toReport(member, needsNoUrls));
    const urls = members.flatMap(({ endpoint }, at) =>
      reports[at]?.release === null ? [] : (endpoint ?? []),
    );
    const version = await readClusterVersion(urls, open, call);
    const clusterVersion = version.found?.version ?? null;
    const history = commonHistoryId([...members, ...others]);
    const lines = history === null ? problems : [...problems, `history ${history}`];
    await cli.print(
      options,
      {
        members: reports.map(toJson),
        clusterVersion,
        nilext: version.found?.isNilext ?? null,
        problems,
        ...(host && { host }),
      },
      toTable(reports, cli.context) +
        lines.map((text) => `${text}\n`).join('') +
        versionLine(version) +
        (host === null ? '' : `host: ${hostText(host)}\n`),
    );
    if (identity.severity === 'failure') {
      throw new CliError('more than one cluster answers', { hint: identity.advice ?? '' });
    }
    if (stale.length > 0) {
      const details = { exitCode: exitCodes.unavailable.code, hint: alarmAdvice.STALE };
      throw new CliError('the cluster serves nothing, because of the alarm STALE', details);
    }
    if (!reports.some((report) => leads(report, reports))) {
      const followed = new Set(members.map(({ status }) => status?.leader));
      const isSilent = members.some(({ member, status }) => status === null && followed.has(member.id));
      throw new CliError('no member leads', {
        exitCode: exitCodes.unavailable.code,
        hint: isSilent ? unreachableAdvice(route) : 'A majority of the members must be up to elect a leader.',
      });
    }
    checkRaised(reports);
  });
}

function checkRaised(reports: readonly Report[]): void {
  const waiting = reports.filter(({ status }) => status?.errors.some(namesLowVersion) === true);
  if (waiting.length === 0) return;
  const names = waiting.map(({ name }) => name).join(', ');
  throw new CliError(`${names} cannot serve before the cluster version is raised`, {
    exitCode: exitCodes.unavailable.code,
    hint: 'The raise needs every member. Start, upgrade or remove those that prevent it.',
  });
}

function toReport(
  { member, name, endpoint, status, detail, problem }: SurveyedMember<string | null>,
  needsNoUrls: boolean,
): Report {
  const answer = { status: problem === null ? status : null, release: detail, problem };
  const isUnasked = needsNoUrls && endpoint === null && member.name !== '';
  return { id: member.id, name, endpoint: endpoint && addressOf(endpoint), ...answer, isUnasked };
}

/** For a member that cannot be asked, the word of a follower counts. */
function leads({ id, status, isUnasked }: Report, reports: readonly Report[]): boolean {
  return isUnasked ? reports.some((other) => other.status?.leader === id) : status?.isLeader === true;
}

function toTable(reports: readonly Report[], { stdout }: Context): string {
  const headings = [
    'NAME',
    'ID',
    'ENDPOINT',
    'VERSION',
    'ROLE',
    'TERM',
    'COMMITTED',
    'APPLIED',
    'REVISION',
    'DB SIZE',
  ];
  const rows = reports.map((report) => {
    const { id, name, endpoint, status, release, problem, isUnasked } = report;
    if (isUnasked)
      return [name, formatId(id), '', '', leads(report, reports) ? 'leader, not asked' : 'not asked'];
    if (status === null) {
      const role = notJoinedReason(problem ?? '') === null ? 'unreachable' : 'waits to join';
      return [name, formatId(id), endpoint ?? '', '', styled(stdout, 'red', role)];
    }
    const role = roleOf(status);
    return [
      name,
      formatId(id),
      endpoint ?? '',
      release ?? `etcd ${status.version}`,
      role === 'leader' ? styled(stdout, 'green', role) : role,
      String(status.term),
      String(status.commitIndex),
      String(status.appliedIndex),
      String(status.revision),
      formatBytes(status.databaseBytes),
    ];
  });
  const remarks = reports.flatMap(({ name, status, problem }) => [
    ...(problem === null ? [] : [`${name}: ${problem}\n`]),
    ...(status?.errors ?? []).filter((each) => !isStaleMessage(each)).map((each) => `${name}: ${each}\n`),
  ]);
  return formatTable(headings, rows) + remarks.join('');
}

function versionLine({ found, problem }: ReadVersion): string {
  if (found === null) return problem === null ? '' : `cluster version unknown: ${problem}\n`;
  const { stage, text } = stageOf(found);
  return `cluster version ${stage === 'complete' ? found.version : text}\n${found.isNilext ? 'nilext writes are on\n' : ''}`;
}

function toJson({ id, name, endpoint, status, release, problem }: Report): Record<string, unknown> {
  if (status === null) return { name, id: formatId(id), endpoint, error: problem };
  const { memberId, clusterId, historyId, leader, ...rest } = status;
  return {
    name,
    id: formatId(memberId),
    clusterId: formatId(clusterId),
    historyId: historyId === undefined ? null : formatId(historyId),
    role: roleOf(status),
    leader: leader === 0n ? null : formatId(leader),
    release,
    ...rest,
    endpoint,
  };
}

function roleOf(status: MemberStatus): string {
  if (status.isLeader) return 'leader';
  if (status.isLearner) return 'learner';
  return status.leader === 0n ? 'no leader' : 'follower';
}
