import { Check, checkLeader, type Finding } from '@quorate/admin/findings';
import { type Alarm, type CallOptions, type QuorateClient, QuorateError } from '@quorate/client';
import type { Command } from 'commander';
import { CliError } from '../cli-error.ts';
import { withConnection } from '../connection/connection.ts';
import { hostText } from '../connection/directory-host.ts';
import { hostOf } from '../connection/host-of.ts';
import { explainNoSpace } from '../connection/largest-prefixes.ts';
import { lacksClientAddress } from '../connection/located-member.ts';
import type { Context } from '../context.ts';
import { checkCluster, clusterFacts } from '../doctor/cluster-checks.ts';
import { doctorLimits, type ExaminedMember } from '../doctor/examination.ts';
import { findQuotas } from '../doctor/find-quotas.ts';
import { formatFindings } from '../doctor/format-findings.ts';
import { findTwoTimelines } from '../doctor/history-id-check.ts';
import { checkMember } from '../doctor/member-checks.ts';
import { showMissingBackup } from '../doctor/missing-backup.ts';
import { addressCommands } from '../doctor/offered-commands.ts';
import { checkQueues } from '../doctor/queue-check.ts';
import { ServiceProbe } from '../doctor/service.ts';
import { tellsOfSecret } from '../doctor/silence-advice.ts';
import { findStale } from '../doctor/stale-check.ts';
import { counted, formatId, parseDuration } from '../format/units.ts';
import { stageOf } from '../format/upgrade.ts';
import { Survey } from '../doctor/survey.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { readClusterVersion } from '../connection/read-cluster-version.ts';

const description = `Checks a cluster and prints how to repair what is wrong.

The command asks every endpoint and every member. It checks that they are one cluster with one history and the same settings, and the leader, the quorum, the releases, the alarms, the quotas of prefixes and the backup. Each voter must follow the leader and have caught up, and the leader looks whether the backup's objects are still there. Each member examines its disk, peers, clock and certificates, and reports recurring warnings and alert conditions. It also names up to ten of BullMQ's queues that have failed jobs, or waiting or overdue jobs and no worker; that is only information. If there are two histories, or the alarm STALE is raised, the command reports that and skips the other checks. The exit code is 1 if a check has failed, and 0 if there are only warnings. To wait until a member can be stopped, use "quorate member safe-to-stop".`;

/** `quorate doctor` */
export function addDoctor(program: Command, cli: Invocation): void {
  const command = program
    .command('doctor')
    .summary('diagnose a cluster and suggest fixes')
    .description(description)
    .option('--json', 'print JSON');
  withConnection(command).action(async (options: RequestOptions) => {
    const { context } = cli;
    const call = { timeoutMs: parseDuration('--timeout', options.timeout ?? '5s'), signal: context.signal };
    const open = (endpoints: string): Promise<QuorateClient> => cli.open({ ...options, endpoints });
    const host = await hostOf(cli.withDefaults(options), context);
    const survey = new Survey(cli, options, call);
    const { members, others, committed } = await examine(survey, new ServiceProbe(cli, options, call), call);
    const report = async (found: readonly Finding[]): Promise<void> => {
      const addressed = addressCommands(found, members, cli.withDefaults(options), context);
      const findings = host === null ? addressed : [new Check('host').ok(hostText(host)), ...addressed];
      await cli.print(options, { findings, ...(host && { host }) }, formatFindings(findings, context));
      const failures = findings.filter(({ severity }) => severity === 'failure').length;
      if (failures > 0) throw new CliError(`${counted(failures, 'check')} failed`, { isReported: true });
    };
    // In these two cases the other checks would show only symptoms, and their advice could destroy the data that is to be kept.
    const twoTimelines = findTwoTimelines([...members, ...others]);
    if (twoTimelines !== null) return report([twoTimelines]);
    const stale = findStale(members);
    const hasSecret = survey.usesSecret || members.some(tellsOfSecret);
    // Clearing the alarm needs a leader.
    if (stale.length > 0) return report([checkLeader(clusterFacts({ members, hasSecret })), ...stale]);
    // Listing the alarms needs a leader, and would wait for one until the timeout.
    const isLeaderless = members.every(({ status }) => status === null || status.leader === 0n);
    const { queues, ...found } = await cli.request(options, async (client) => {
      const [alarms, quotas, ofQueues] = isLeaderless
        ? [null, [], []]
        : await Promise.all([
            findAlarms(client, context),
            findQuotas(client, call),
            checkQueues(client, call),
          ]);
      const largest = await explainNoSpace(client, alarms ?? [], { signal: context.signal });
      return { alarms, largest, quotas, queues: ofQueues };
    });
    const nameOf = (id: bigint): string =>
      members.find(({ member }) => member.id === id)?.name ?? formatId(id);
    const answering = members.flatMap(({ endpoint, status }) => (status === null ? [] : (endpoint ?? [])));
    const version = await readClusterVersion(answering, open, call);
    const upgrade = version.problem ?? (version.found && stageOf(version.found));
    const ofCluster = checkCluster(members, { ...found, upgrade }, others, hasSecret);
    const ofMembers = members.flatMap((member) =>
      checkMember(member, nameOf, committed, { members, hasSecret }),
    );
    const missingBackup = showMissingBackup(members, [...ofCluster, ...ofMembers]);
    return report([...ofCluster, ...missingBackup, ...ofMembers, ...queues]);
  });
}

async function examine(survey: Survey, probe: ServiceProbe, call: CallOptions) {
  const { members, others } = await survey.all((client, endpoint) => client.diagnose(endpoint, call));
  const leaders = members.flatMap(({ status }) => (status?.isLeader === true ? status.commitIndex : []));
  const committed = leaders.length === 0 ? 0 : Math.min(...leaders);
  const voters = members.filter(
    ({ member, status, endpoint }) =>
      !member.isLearner && (status !== null || (endpoint === null && lacksClientAddress(member))),
  );
  const services = await probe.all(voters, members);
  const examined = members.map(async ({ detail, ...member }): Promise<ExaminedMember> => {
    // Under load, a member seems to lag if it merely answered before the leader.
    const lag = committed - (member.status?.appliedIndex ?? committed);
    const again = lag < doctorLimits.lagEntries.warning ? member : await survey.one(member);
    return {
      ...member,
      status: again.status ?? member.status,
      diagnosis: detail,
      service: services.get(member.member.id),
    };
  });
  return { members: await Promise.all(examined), others, committed };
}

async function findAlarms(client: QuorateClient, { signal }: Context): Promise<readonly Alarm[] | null> {
  try {
    return await client.alarms({ signal });
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    return null;
  }
}
