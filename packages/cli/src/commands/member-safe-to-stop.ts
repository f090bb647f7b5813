import type { Command } from 'commander';
import { AccessDenied } from '../self-admission/kubernetes-api.ts';
import { StatefulSet } from '../self-admission/stateful-set.ts';
import { CliError, usageError } from '../cli-error.ts';
import { withConnection } from '../connection/connection.ts';
import type { Context } from '../context.ts';
import { awaitStopSafety } from '../doctor/await-stop-safety.ts';
import { StoppingPod } from '../doctor/stopping-pod.ts';
import { exitCodes } from '../exit-code.ts';
import { parseDuration } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';

type SafeToStopOptions = RequestOptions & { readonly wait: string; readonly statefulSet?: string };

const description = `Waits until the cluster would keep serving without a member. It stops nothing itself.

That is so when the other voters are a majority, follow the leader, have caught up and reach each other, and the members are not changing. The named member may be a learner, or be down already. One endpoint is enough, also that of a load balancer.

The exit code is 0 if it is safe, and 4 if it has not become safe in time. It is 1 at once if there is no such member, or if the cluster has only one or two voters and this is one of them. Standard error says what the command waits for. --timeout limits each request.

With --stateful-set, it is the preStop hook of a pod. Pods that were deleted earlier then count as stopped. It also exits with 0 where waiting would keep no majority, as when the StatefulSet is deleted.`;

const waitMaxDays = 30;

/** `quorate member safe-to-stop` */
export function addSafeToStop(member: Command, cli: Invocation): void {
  const command = member
    .command('safe-to-stop')
    .summary('wait until it is safe to stop a member')
    .description(description)
    .argument('<member>', 'the name or id of the member')
    .option('--wait <duration>', 'give up after waiting for this time; 0 does not wait', '5m')
    .option('--stateful-set <name>', 'on Kubernetes: the member is a stopping pod of this StatefulSet')
    .option('--json', 'print JSON, also if it is not safe');
  withConnection(command).action(async (which: string, options: SafeToStopOptions) => {
    const { context } = cli;
    const { kind, reason } = await awaitStopSafety(cli, options, {
      which,
      waitMs: parseDuration('--wait', options.wait, 0, waitMaxDays),
      call: { timeoutMs: parseDuration('--timeout', options.timeout ?? '5s'), signal: context.signal },
      mayLackLogin: options.statefulSet !== undefined,
      pod: options.statefulSet === undefined ? undefined : podOf(which, options.statefulSet, context),
    }).catch(explainDenial);
    const isSafe = kind === 'safe';
    const mayStop = isSafe || kind === 'needless';
    const verdict = isSafe ? `it is safe to stop ${which}` : `${which} need not wait`;
    await cli.print(options, { member: which, isSafe, reason }, mayStop ? `${verdict}: ${reason}\n` : '');
    if (mayStop) return;
    throw new CliError(
      `it is not safe to stop ${which}: ${reason}`,
      kind === 'never'
        ? { hint: 'Grow the cluster to three voters, or accept that it serves nothing meanwhile.' }
        : { hint: 'Run "quorate doctor".', exitCode: exitCodes.unavailable.code },
    );
  });
}

function podOf(name: string, set: string, { environment }: Context): StoppingPod {
  const statefulSet = new StatefulSet(set, { environment });
  if (statefulSet.ordinalOf(name) === null) {
    throw usageError(
      `${name} is not a pod of the StatefulSet ${set}`,
      `Give the name of the pod, such as ${set}-0.`,
    );
  }
  return new StoppingPod(async () => statefulSet.stopOf(name));
}

function explainDenial(error: unknown): never {
  if (!(error instanceof AccessDenied)) throw error;
  const hint = 'Unless it is being uninstalled, let the pod get its namespace, its StatefulSet and its pods.';
  throw new CliError(error.message, { cause: error, hint });
}
