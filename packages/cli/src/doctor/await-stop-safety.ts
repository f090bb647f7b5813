import { setTimeout as pause } from 'node:timers/promises';
import { type CallOptions, type ClusterMember, QuorateError } from '@quorate/client';
import { notJoinedReason } from '@quorate/text/findings';
import { CliError } from '../cli-error.ts';
import { clientVariables } from '../connection/client-variables.ts';
import type { ConnectionOptions } from '../connection/connection.ts';
import { formatId } from '../format/units.ts';
import type { Invocation } from '../invocation.ts';
import { write } from '../output.ts';
import { checkIdentity } from './identity-check.ts';
import { lookAtReadiness } from './look-at-readiness.ts';
import { answersItself, type Service, ServiceProbe } from './service.ts';
import { isNamed, judgeStop, type SafetyCheck, type Standing } from './stop-safety.ts';
import type { StoppingPod } from './stopping-pod.ts';
import { type Answer, Survey } from './survey.ts';

export type StopQuestion = {
  /** The name or id of the member. */
  readonly which: string;
  readonly call: CallOptions;
  readonly waitMs: number;
  /** Whether readiness decides if the login is refused. A pod needs that, because it stops after an error. */
  readonly mayLackLogin: boolean;
  /** Set if the member's pod is being stopped. */
  readonly pod?: StoppingPod | undefined;
};

/** `earlier` names the members that stop before this one. */
type SafetyQuestion = StopQuestion & { readonly earlier: readonly string[] };

const lookEveryMs = 500;
/** The order of stopping pods is final only after a second. */
const podLookEveryMs = 1_000;

/** A change of members has steps that no list shows, so two looks in a row must find the same members safe. */
export async function awaitStopSafety(
  cli: Invocation,
  options: ConnectionOptions,
  question: StopQuestion,
): Promise<SafetyCheck> {
  const { which, waitMs, pod } = question;
  const untilMs = performance.now() + waitMs;
  let last: SafetyCheck | null = null;
  let told = '';
  let endpoints: string | undefined;
  for (;;) {
    const asked = endpoints === undefined ? options : { ...options, endpoints };
    const lookWithout = async (earlier: readonly string[]): Promise<SafetyCheck> =>
      look(cli, asked, { ...question, earlier });
    let found: SafetyCheck = await (pod?.look(lookWithout) ?? lookWithout([]));
    if (found.kind === 'needless') return found;
    if (found.kind === 'safe' && last?.kind === 'safe') {
      if (found.membership === last.membership) return found;
      found = changing;
    }
    // The second look, and one at a better endpoint, complete the first.
    const isUnfinished = found.kind === 'safe' || (found.betterEndpoint !== undefined && last === null);
    if (found.kind === 'never' || (!isUnfinished && performance.now() >= untilMs)) return found;
    // Indexes change with every look.
    const gist = found.reason.replaceAll(/\d+ (of \d+ committed )?entries/g, '');
    if (!isUnfinished && gist !== told) {
      await write(cli.context.stderr, `waiting to stop ${which}: ${found.reason}\n`);
      told = gist;
    }
    last = found;
    // The given endpoints are asked again only when the better one no longer knows the current members.
    if (found.membership === undefined) endpoints = found.betterEndpoint;
    await pause(pod === undefined ? lookEveryMs : podLookEveryMs);
  }
}

const changing: SafetyCheck = { kind: 'wait', reason: 'the members are changing' };

async function look(
  cli: Invocation,
  options: ConnectionOptions,
  question: SafetyQuestion,
): Promise<SafetyCheck> {
  try {
    return await examine(cli, options, question);
  } catch (error) {
    const cause = error instanceof CliError ? error.cause : error;
    if (question.mayLackLogin && cause instanceof QuorateError && cause.code === 'unauthenticated') {
      const endpoints = options.endpoints ?? cli.context.environment[clientVariables.endpoints] ?? '';
      const found = await lookAtReadiness(endpoints, question.which, question.earlier);
      if (found !== null) return found;
    }
    // Waiting corrects neither a login nor the certificates of this command.
    const isLasting = (code: string): boolean => code === 'unknown-authority' || code === 'wrong-server-name';
    if (!(cause instanceof QuorateError) || !cause.isOutage || isLasting(cause.code)) throw error;
    return { kind: 'wait', reason: cause.message, isOut: true };
  }
}

async function examine(
  cli: Invocation,
  options: ConnectionOptions,
  { call, which, pod, earlier }: SafetyQuestion,
): Promise<SafetyCheck> {
  const { members, others } = await new Survey(cli, options, call).all(async () => null);
  const probe = new ServiceProbe(cli, options, call);
  const own = pod === undefined ? [] : members.filter((each) => isNamed(each, which));
  const isOut =
    own.length > 0 && (await probe.all(own, members)).values().every(({ kind }) => kind === 'out');
  const [identity] = checkIdentity(members, others);
  if (identity.severity === 'failure') return { kind: 'wait', reason: identity.text, isOut };
  const staying = members.filter((each) => !each.member.isLearner && !isNamed(each, which));
  const services = await probe.all(staying, members);
  const standings = await Promise.all(
    members.map(async (each): Promise<Standing> => {
      const service = services.get(each.member.id);
      const isAsked = service?.kind === 'serves' && answersItself(each, members);
      const unreached = isAsked && each.endpoint !== null ? await probe.unreachedFrom(each.endpoint) : [];
      const problem = earlier.includes(each.name) ? 'stops first' : problemOf(each, service);
      return { member: each.member, name: each.name, problem, unreached };
    }),
  );
  const verdict = { ...judgeStop(standings, which), isOut };
  const isKnown = members.some((each) => isNamed(each, which));
  if (verdict.kind === 'wait' && isKnown && !hasCurrentList(services)) return verdict;
  // The survey's list may be that of a member which is cut off. Only a linearizable one decides.
  const witness = staying.find(({ member }) => listOf(services.get(member.id)) !== undefined);
  const current =
    (witness && listOf(services.get(witness.member.id))) ??
    (await cli.request(options, async (client) => client.members(call)));
  const membership = membershipOf(current);
  if (membership !== membershipOf(members.map(({ member }) => member))) {
    return { ...changing, isOut, betterEndpoint: witness?.endpoint ?? undefined };
  }
  if (isKnown) return { ...verdict, membership };
  const names = members.map(({ name }) => name).join(', ');
  throw new CliError(`there is no member ${which}`, { hint: `The members are ${names}.` });
}

function problemOf({ problem }: Answer, service: Service | undefined): string | null {
  if (service === undefined || service.kind === 'serves') return null;
  const waiting = notJoinedReason(problem ?? '');
  return waiting === null ? service.reason : `waits to join: ${waiting}`;
}

function listOf(service: Service | undefined): readonly ClusterMember[] | undefined {
  return service?.kind === 'serves' ? service.members : undefined;
}

function hasCurrentList(services: ReadonlyMap<bigint, Service>): boolean {
  return [...services.values()].some((service) => listOf(service) !== undefined);
}

function membershipOf(members: readonly ClusterMember[]): string {
  return members
    .map(({ id, isLearner }) => `${formatId(id)} ${isLearner}`)
    .sort()
    .join();
}
