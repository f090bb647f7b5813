import type { Finding } from '@quorate/admin/findings';
import { CliError, usageError } from '../cli-error.ts';
import { type ConnectionOptions, tlsOf } from '../connection/connection.ts';
import { formatFindings } from '../doctor/format-findings.ts';
import { counted, parseCount, parseDuration } from '../format/units.ts';
import type { Invocation } from '../invocation.ts';
import { type Transfer, transfer } from '../transfer.ts';
import { compareClusters } from './compare-clusters.ts';
import { copyData } from './copy-data.ts';
import { type MigrateOptions, sourceConnection, targetConnection } from './migrate-options.ts';
import { planMembers } from './new-members.ts';
import { describeNextSteps, startCommand } from './next-steps.ts';
import { createWhole, expectVacant } from './output-directory.ts';
import { ClusterReader, type ClusterReaderSettings } from './cluster-reader.ts';
import { checkLogins, checkProtection, checkSizes, checkSource } from './source-checks.ts';
import { readSourceFacts } from './source-facts.ts';

/** Moves the data of the source, or compares it with another cluster. Rejects if a check has failed. */
export async function runMigrate(
  flags: readonly string[],
  options: MigrateOptions,
  cli: Invocation,
): Promise<void> {
  const stray = Object.keys(options).find((name) => /^(revision|clusterSecretFile|compare.)/.test(name));
  if (options.compare === undefined && stray !== undefined) {
    const hint = stray === 'clusterSecretFile' ? 'For the new members, give it after --.' : undefined;
    throw usageError(`--${stray.replaceAll(/[A-Z]/g, '-$&').toLowerCase()} needs --compare`, hint);
  }
  if (options.compare !== undefined && flags.length > 0)
    throw usageError('--compare takes no flags of members');
  const { outputDir = 'quorate-migration' } = options;
  const findings = await transfer(outputDir, cli.context, async (running) => {
    await using resources = new Resources(cli, running);
    return await (options.compare === undefined
      ? move(flags, { ...options, outputDir }, cli, resources)
      : compare(options.compare, options, cli, resources));
  });
  const failures = findings.filter(isFailure).length;
  if (failures > 0) throw new CliError(`${counted(failures, 'check')} failed`);
}

function isFailure({ severity }: Finding): boolean {
  return severity === 'failure';
}

/** The clients and the progress line of one run. */
class Resources implements AsyncDisposable {
  readonly line: Transfer['line'];
  readonly #signal: AbortSignal;
  readonly #cli: Invocation;
  readonly #clients: AsyncDisposable[] = [];

  constructor(cli: Invocation, { line, signal }: Transfer) {
    this.#cli = cli;
    this.line = line;
    this.#signal = signal;
  }

  async open(name: ClusterReaderSettings['name'], connection: ConnectionOptions): Promise<ClusterReader> {
    const client = await this.#cli.open(connection);
    this.#clients.push(client);
    return new ClusterReader(client, {
      name,
      signal: this.#signal,
      timeoutMs: parseDuration('--timeout', connection.timeout ?? '1m'),
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) await client[Symbol.asyncDispose]();
  }
}

async function move(
  flags: readonly string[],
  options: MigrateOptions & { readonly outputDir: string },
  cli: Invocation,
  resources: Resources,
): Promise<readonly Finding[]> {
  const { context } = cli;
  const { line } = resources;
  const { outputDir, dryRun: isDryRun = false } = options;
  expectVacant(outputDir, context);
  const source = await resources.open('the source', sourceConnection(options));
  const { tls = {} } = tlsOf(options, context);
  const facts = await readSourceFacts(source, tls, line);
  const plan = planMembers(facts, flags, options, context);
  const checks = [
    ...checkSource(facts),
    ...plan.findings,
    ...plan.members
      .slice(0, 1)
      .flatMap(({ configuration }) => [
        ...checkSizes(facts, configuration),
        ...checkProtection(facts, configuration, tls.cert !== undefined),
      ]),
  ];
  if (plan.members.some(({ configuration }) => configuration.hasProtectedPort)) {
    const anonymous = await resources.open('the source', { ...sourceConnection(options), user: '' });
    checks.push(await checkLogins(anonymous));
  }
  const fits = !checks.some(isFailure);
  const copy = { source, endpoint: facts.statuses[0].endpoint, members: fits ? plan.members : [], line };
  const copied =
    fits && !isDryRun
      ? await createWhole(outputDir, context, (path) => copyData(copy, path, options.allowOverwrites))
      : null;
  line.clear();
  const findings = [...checks, ...(copied?.findings ?? [])];
  const snapshot = copied?.snapshot ?? null;
  const members = copy.members.map(({ configuration: { name, dataDir }, flags: serveFlags }) => {
    return { name, dataDir, flags: serveFlags, command: startCommand(serveFlags, context) };
  });
  const steps = fits ? describeNextSteps(facts, plan.members, snapshot, options, context) : '';
  await cli.print(options, { findings, snapshot, members }, `${formatFindings(findings, context)}${steps}`);
  return findings;
}

async function compare(
  endpoints: string,
  options: MigrateOptions,
  cli: Invocation,
  resources: Resources,
): Promise<readonly Finding[]> {
  const chosen = options.revision === undefined ? null : parseCount('--revision', options.revision, 1);
  const source = await resources.open('the source', sourceConnection(options));
  const target = await resources.open('the target', targetConnection(options, endpoints));
  const sides = { source, target, line: resources.line };
  const { revision, findings } = await compareClusters(sides, chosen, options.allowOverwrites);
  resources.line.clear();
  await cli.print(options, { findings, revision }, formatFindings(findings, cli.context));
  return findings;
}
