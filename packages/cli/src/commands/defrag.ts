import assert from 'node:assert/strict';
import { QuorateError } from '@quorate/client';
import type { Command } from 'commander';
import { CliError, refuseEmpty } from '../cli-error.ts';
import { withConnection } from '../connection/connection.ts';
import { type LocatedMember, locateMembers } from '../connection/located-member.ts';
import { exitCodeOf, exitCodes } from '../exit-code.ts';
import { shown } from '../format/cells.ts';
import { formatBytes, formatId, parseDuration } from '../format/units.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { reportError } from '../report.ts';

type Sizes = { readonly beforeBytes: number; readonly afterBytes: number };

/** What became of a member. It has sizes if it was defragmented, and an error if that failed. */
type Result = Partial<Sizes> & {
  readonly name: string;
  readonly id: string;
  readonly skipped?: string;
  readonly error?: string;
};

const description = `Returns the free space in the database of each member to the file system, one member at a time.

A member keeps serving, and needs room for a copy of its data. Run "compact" first to free the history too. Learners are skipped. Each member may take an hour, unless you give --timeout.

If a member fails, the command goes on with the next one, and its exit code is that of the first failure. It stops if a member does not answer in time, because that member may still be copying.`;

/** `quorate defrag` */
export function addDefrag(program: Command, cli: Invocation): void {
  const command = program
    .command('defrag')
    .summary('return free space to the file system')
    .description(description)
    .argument('[member]', 'the name or id of the only member to defragment')
    .option('--json', 'print JSON, also if a member fails');
  withConnection(command).action(async (which: string | undefined, options: RequestOptions) => {
    const results: Result[] = [];
    let exitCode: number = exitCodes.ok.code;
    let isStopped = false;
    for (const located of await chooseMembers(cli, options, which)) {
      const { member, name } = located;
      const subject = { name, id: formatId(member.id) };
      if (isStopped || (member.isLearner && which === undefined)) {
        const skipped = isStopped ? 'the member before it has not finished' : 'it is a learner';
        results.push({ ...subject, skipped });
        await tell(cli, options, `${shown(name)}: skipped, because ${skipped}\n`);
        continue;
      }
      try {
        results.push({ ...subject, ...(await defragment(cli, options, located)) });
      } catch (error) {
        if (!(error instanceof QuorateError || error instanceof CliError)) throw error;
        if (cli.context.signal?.aborted === true) throw error;
        const code = error instanceof CliError ? error.exitCode : exitCodeOf(error);
        reportError(new CliError(`${name}: ${error.message}`, { hint: error.hint }), cli.context);
        results.push({ ...subject, error: error.message });
        exitCode ||= code;
        isStopped = code === exitCodes.unknownOutcome.code;
      }
    }
    await cli.print(options, { members: results }, '');
    if (exitCode !== exitCodes.ok.code)
      throw new CliError('not all members were defragmented', { exitCode, isReported: true });
  });
}

async function chooseMembers(
  cli: Invocation,
  options: RequestOptions,
  which: string | undefined,
): Promise<readonly LocatedMember[]> {
  refuseEmpty('the member', which, 'Give its name or its id, or leave it out for all members.');
  const all = await cli.request(options, (client, call) =>
    locateMembers(client, call, cli.withDefaults(options)),
  );
  if (which === undefined) return all;
  const found =
    all.find(({ name }) => name === which) ?? all.find(({ member }) => formatId(member.id) === which);
  if (found !== undefined) return [found];
  const hint = `The members are ${all.map(({ name }) => name).join(', ')}.`;
  throw new CliError(`there is no member ${which}`, { hint });
}

/** Tries the member's client URL, and then the given endpoints, because that URL may not work from this host. */
async function defragment(
  cli: Invocation,
  options: RequestOptions,
  { member, name, endpoint, problem }: LocatedMember,
): Promise<Sizes> {
  const given = await cli.request(options, async (client) => client.endpoints);
  let failure: QuorateError | undefined;
  for (const each of endpoint === null ? given : [endpoint, ...given]) {
    await using client = await cli.open({ ...options, endpoints: each });
    const status = await client.status(each, { signal: cli.context.signal }).catch((error: unknown) => {
      if (!(error instanceof QuorateError) || error.code === 'cancelled') throw error;
      if (each === endpoint) failure = error;
    });
    if (status?.memberId !== member.id) continue;
    await tell(cli, options, `${shown(name)}: defragmenting ${formatBytes(status.databaseBytes)}\n`);
    const timeout =
      options.timeout === undefined ? {} : { timeoutMs: parseDuration('--timeout', options.timeout) };
    const [done] = await client.defragment(each, { signal: cli.context.signal, ...timeout });
    assert(done !== undefined, 'a named endpoint has a result');
    await tell(cli, options, `${shown(name)}: done, ${formatBytes(done.afterBytes)} remain\n`);
    return { beforeBytes: done.beforeBytes, afterBytes: done.afterBytes };
  }
  const hint = `Run "quorate defrag ${name}" where you can reach it, with --endpoints or --data-dir. An embedded member can call client.defragment().`;
  throw failure ?? new CliError(problem ?? `another member answers at its client URL ${endpoint}`, { hint });
}

async function tell(cli: Invocation, { json }: RequestOptions, line: string): Promise<void> {
  if (json !== true) await cli.write(line);
}
