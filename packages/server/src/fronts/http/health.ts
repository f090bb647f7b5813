import {
  alarmName,
  type Api,
  authFailure,
  awaitServedVersion,
  type HealthCounts,
  hungDiskProblem,
  type Member,
  type ReadyGate,
} from '@quorate/api';
import { thisMember } from '@quorate/kv';
import { AlarmType, RangeRequest } from '@quorate/protocol';
import { messageOf } from '@quorate/protocol/realms';
import { isVoter } from '@quorate/raft';
import type { Clock } from '@quorate/replica';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import { type Answer, json, plainText } from './answer.ts';

export type HealthOptions = {
  readonly member: Member;
  readonly clock: Clock;
  readonly counts: HealthCounts;
  readonly gate: Pick<ReadyGate, 'isClosed'>;
  readonly access: Api['access'];
  readonly configuration: Pick<ServerConfiguration, 'hasProtectedPort'>;
  /** The time that a check waits for a leader, in milliseconds. */
  readonly timeoutMaxMs: number;
};

/**
 * The timeout of a linearizable read at a member that is not ready. Such a member may lack a leader for a long time,
 * and probes have short timeouts.
 */
const startingTimeoutMs = 250;

/** A health check. It fails by rejecting with an error that describes the problem. */
type Check = (options: HealthOptions) => Promise<void>;

/**
 * etcd's probes with etcd's checks, plus `disk` and `protected_mode`. `/livez` checks whether the process works, `/readyz` whether
 * it can serve.
 */
const probes: Readonly<Record<string, readonly (readonly [string, Check])[]>> = {
  '/livez': [
    ['serializable_read', serializableRead],
    ['disk', diskAnswers],
  ],
  '/readyz': [
    ['data_corruption', noCorruption],
    ['serializable_read', serializableRead],
    ['linearizable_read', linearizableRead],
    ['non_learner', noLearner],
    ['disk', diskAnswers],
    ['protected_mode', noClosedPort],
  ],
};

/** Answers `/health`. `serializable=true` checks only this member, and `exclude=NOSPACE` ignores an alarm. */
export async function answerHealth(query: URLSearchParams, options: HealthOptions): Promise<Answer> {
  const answer = await checkHealth(query, options);
  options.counts[answer.status === 200 ? 'successes' : 'failures'] += 1;
  return answer;
}

async function checkHealth(query: URLSearchParams, options: HealthOptions): Promise<Answer> {
  const { member } = options;
  const excluded = query.getAll('exclude');
  const standing = member.store.alarms().map(({ alarm }) => alarmName(alarm));
  const alarm = standing.find((name) => !excluded.includes(name));
  if (alarm !== undefined) return unhealthy(`ALARM ${alarm}`);
  const hungDisk = hungDiskProblem(member);
  if (hungDisk !== null) return unhealthy(hungDisk);
  const serializable = query.get('serializable') === 'true';
  if (!serializable && member.status().leader === null) return unhealthy('RAFT NO LEADER');
  try {
    await (serializable ? serializableRead(options) : linearizableRead(options));
    return json(200, { health: 'true', reason: '' });
  } catch (error) {
    return unhealthy(`RANGE ERROR:${messageOf(error)}`);
  }
}

/** Whether the path is a probe, or a single check such as `/readyz/linearizable_read`. */
export function isProbe(path: string): boolean {
  return checksOf(path).length > 0;
}

/**
 * Runs the checks of a probe in order. The response lists them if one has failed or if the query has `verbose`.
 * `exclude` skips the check of that name.
 */
export async function answerProbe(
  path: string,
  query: URLSearchParams,
  options: HealthOptions,
): Promise<Answer> {
  const excluded = query.getAll('exclude');
  const [, probe = ''] = path.split('/');
  let report = '';
  let failed = false;
  for (const [name, check] of checksOf(path)) {
    if (excluded.includes(name)) continue;
    try {
      await check(options);
      options.counts.checked(probe, name, true);
      report += `[+]${name} ok\n`;
    } catch (error) {
      failed = true;
      options.counts.checked(probe, name, false);
      report += `[-]${name} failed: ${messageOf(error)}\n`;
    }
  }
  if (failed) return plainText(503, report);
  return plainText(200, query.has('verbose') ? `${report}ok\n` : 'ok\n');
}

function checksOf(path: string): readonly (readonly [string, Check])[] {
  return Object.entries(probes).flatMap(([probe, checks]) => {
    return checks.filter(([name]) => path === probe || path === `${probe}/${name}`);
  });
}

async function serializableRead({ member }: HealthOptions): Promise<void> {
  // Read one key, which need not exist.
  member.store.range(RangeRequest.create({ key: new Uint8Array([0]), keysOnly: true, limit: 1 }), thisMember);
  return Promise.resolve();
}

async function linearizableRead(options: HealthOptions): Promise<void> {
  const { member, clock, gate, timeoutMaxMs } = options;
  const timeoutMs = gate.isClosed ? startingTimeoutMs : timeoutMaxMs;
  const call = { deadlineMs: clock.monotonicMs() + timeoutMs };
  await awaitServedVersion(member, call);
  await member.linearize(call);
  // Otherwise `/readyz` would pass for a moment before the check `protected_mode` knows the users.
  options.access.caughtUp();
  await serializableRead(options);
}

async function noCorruption({ member }: HealthOptions): Promise<void> {
  const raised = member.store
    .alarms()
    .find(({ alarm }) => alarm === AlarmType.CORRUPT || alarm === AlarmType.STALE);
  return raised
    ? Promise.reject(new Error(`alarm activated: ${alarmName(raised.alarm)}`))
    : Promise.resolve();
}

async function noLearner({ member }: HealthOptions): Promise<void> {
  const { configuration, memberId } = member.status();
  const isLearner = !isVoter(configuration, memberId);
  return isLearner ? Promise.reject(new Error('not supported for learner')) : Promise.resolve();
}

async function diskAnswers({ member }: HealthOptions): Promise<void> {
  const problem = hungDiskProblem(member);
  return problem === null ? Promise.resolve() : Promise.reject(new Error(problem));
}

async function noClosedPort({ configuration, access }: HealthOptions): Promise<void> {
  const isClosed = configuration.hasProtectedPort && access.isInProtectedMode;
  return isClosed ? Promise.reject(authFailure('protected-mode')) : Promise.resolve();
}

function unhealthy(reason: string): Answer {
  return json(503, { health: 'false', reason });
}
