import { setTimeout as pause } from 'node:timers/promises';
import { type CallOptions, type ClusterMember, QuorateError } from '@quorate/client';
import { notJoinedReason } from '@quorate/protocol/internal/findings';
import type { Command } from 'commander';
import { CliError } from '../cli-error.ts';
import { type ConnectionOptions, withConnection } from '../connection/connection.ts';
import { checkIdentity } from '../doctor/identity-check.ts';
import { answersItself, type Service, ServiceProbe } from '../doctor/service.ts';
import { isNamed, judgeStop, type Standing, type StopVerdict } from '../doctor/stop-safety.ts';
import { type Answer, Survey } from '../doctor/survey.ts';
import { exitCodes } from '../exit-code.ts';
import { formatId, parseDuration } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { write } from '../output.ts';

type SafeToStopOptions = RequestOptions & { readonly wait: string };

/** One look at the cluster. `membership` differs when the members or their votes do. */
type Look = StopVerdict & {
  readonly membership?: string;
  /** An address that knows the current members, if the one that was asked does not. */
  readonly betterEndpoint?: string | undefined;
};

const description = `Waits until the cluster would keep serving without a member. It stops nothing itself.

That is so when the other voters are a majority, follow the leader, have caught up and reach each other, and the members are not changing. The named member may be a learner, or be down already. One endpoint is enough, also that of a load balancer.

The exit code is 0 if it is safe, and 4 if it has not become safe in time. It is 1 at once if there is no such member, or if the cluster has only one or two voters and this is one of them. Standard error says what the command waits for. --timeout limits each request.`;

const lookEveryMs = 500;

/** `quorate member safe-to-stop` */
export function addSafeToStop(member: Command, cli: Invocation): void {
  const command = member
    .command('safe-to-stop')
    .summary('wait until it is safe to stop a member')
    .description(description)
    .argument('<member>', 'the name or id of the member')
    .option('--wait <duration>', 'give up after waiting for this time; 0 does not wait', '5m')
    .option('--json', 'print JSON, also if it is not safe');
  withConnection(command).action(async (which: string, options: SafeToStopOptions) => {
    const { kind, reason } = await awaitSafety(cli, options, which);
    const isSafe = kind === 'safe';
    const text = isSafe ? `it is safe to stop ${which}: ${reason}\n` : '';
    await cli.print(options, { member: which, isSafe, reason }, text);
    if (isSafe) return;
    throw new CliError(
      `it is not safe to stop ${which}: ${reason}`,
      kind === 'never'
        ? { hint: 'Grow the cluster to three voters, or accept that it serves nothing meanwhile.' }
        : { hint: 'Run "quorate doctor".', exitCode: exitCodes.unavailable.code },
    );
  });
}

/** A change of members has steps that no list shows, so two looks in a row must find the same members safe. */
async function awaitSafety(cli: Invocation, options: SafeToStopOptions, which: string): Promise<StopVerdict> {
  const waitMs = parseDuration('--wait', options.wait, 0);
  const call = { timeoutMs: parseDuration('--timeout', options.timeout ?? '5s'), signal: cli.context.signal };
  const untilMs = performance.now() + waitMs;
  let last: Look | null = null;
  let told = '';
  let endpoints: string | undefined;
  for (;;) {
    let found: Look = await look(
      cli,
      endpoints === undefined ? options : { ...options, endpoints },
      call,
      which,
    );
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
    await pause(lookEveryMs);
  }
}

const changing: Look = { kind: 'wait', reason: 'the members are changing' };

async function look(
  cli: Invocation,
  options: ConnectionOptions,
  call: CallOptions,
  which: string,
): Promise<Look> {
  try {
    return await examine(cli, options, call, which);
  } catch (error) {
    const cause = error instanceof CliError ? error.cause : error;
    // Waiting corrects neither a login nor the certificates of this command.
    const isLasting = (code: string): boolean => code === 'unknown-authority' || code === 'wrong-server-name';
    if (!(cause instanceof QuorateError) || !cause.isOutage || isLasting(cause.code)) throw error;
    return { kind: 'wait', reason: cause.message };
  }
}

async function examine(
  cli: Invocation,
  options: ConnectionOptions,
  call: CallOptions,
  which: string,
): Promise<Look> {
  const { members, others } = await new Survey(cli, options, call).all(async () => null);
  const [identity] = checkIdentity(members, others);
  if (identity.severity === 'failure') return { kind: 'wait', reason: identity.text };
  const probe = new ServiceProbe(cli, options, call);
  const staying = members.filter((each) => !each.member.isLearner && !isNamed(each, which));
  const services = await probe.all(staying, members);
  const standings = await Promise.all(
    members.map(async (each): Promise<Standing> => {
      const service = services.get(each.member.id);
      const isAsked = service?.kind === 'serves' && answersItself(each, members);
      const unreached = isAsked && each.endpoint !== null ? await probe.unreachedFrom(each.endpoint) : [];
      return { member: each.member, name: each.name, problem: problemOf(each, service), unreached };
    }),
  );
  const verdict = judgeStop(standings, which);
  const isKnown = members.some((each) => isNamed(each, which));
  if (verdict.kind === 'wait' && isKnown && !hasCurrentList(services)) return verdict;
  // The survey's list may be that of a member which is cut off. Only a linearizable one decides.
  const witness = staying.find(({ member }) => listOf(services.get(member.id)) !== undefined);
  const current =
    (witness && listOf(services.get(witness.member.id))) ??
    (await cli.request(options, async (client) => client.members(call)));
  const membership = membershipOf(current);
  if (membership !== membershipOf(members.map(({ member }) => member))) {
    return { ...changing, betterEndpoint: witness?.endpoint ?? undefined };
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
