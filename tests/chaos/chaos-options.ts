import { randomInt } from 'node:crypto';
import { Command, InvalidArgumentError, Option } from 'commander';
import { type FaultKind, faultKinds, largeStoreMinKeys, needKeys } from './schedule.ts';

export type ChaosOptions = {
  /** The duration of the workload, with or without faults. */
  readonly minutes: number;
  readonly members: number;
  /** How many of the members run the latest release instead of this checkout. */
  readonly oldMembers: number;
  /** `calls` are reads, writes and watches. With `locks`, processes contend for one lock. `tenants` meet quotas and a full store. */
  readonly workload: 'calls' | 'locks' | 'tenants';
  /** How many keys are written before the faults, beside the few that clients use. */
  readonly keys: number;
  readonly seed: number;
  readonly engine: 'sqlite' | 'lmdb' | 'memory' | 'segments';
  readonly replication: 'pipelined' | 'vanilla' | 'nilext';
  readonly reads: 'read-index' | 'lease';
  /** Power losses have a run of their own, whose length is `losses` and not `minutes`. */
  readonly faults: readonly FaultKind[] | 'power-loss';
  readonly losses: number;
  /** Keep data, logs and history, even if no check failed. */
  readonly keep: boolean;
  /** Only print the schedule. */
  readonly dryRun: boolean;
};

/** Parses the arguments. Prints the help or an error and exits if necessary, as commander does. */
export function parseChaosOptions(argv: readonly string[]): ChaosOptions {
  const command = new Command('chaos')
    .description(
      'Starts a cluster of real processes, does harm to them and to their network, and judges what clients saw.',
    )
    .option('--minutes <minutes>', 'how long the workload and its faults go on', minutesOf, 1)
    .addOption(
      new Option('--members <count>').choices(['1', '3', '5', '7', '9']).default('3').argParser(String),
    )
    .option('--old-members <count>', 'how many of them run the latest release', integerOf, 0)
    .addOption(
      new Option(
        '--workload <kind>',
        'reads, writes and watches; processes that contend for one lock; or tenants under quotas in a store that fills',
      )
        .choices(['calls', 'locks', 'tenants'])
        .default('calls'),
    )
    .option('--keys <count>', 'fills the store first, with values of 256 bytes', integerOf, 0)
    .option('--seed <seed>', 'draws faults and calls (default: a random one, which is printed)', integerOf)
    .addOption(
      new Option('--engine <engine>').choices(['sqlite', 'lmdb', 'memory', 'segments']).default('sqlite'),
    )
    .addOption(
      new Option('--replication <mode>').choices(['pipelined', 'vanilla', 'nilext']).default('pipelined'),
    )
    .addOption(
      new Option('--reads <mode>', 'of linearizable reads')
        .choices(['read-index', 'lease'])
        .default('read-index'),
    )
    .option(
      '--faults <kinds>',
      `"all", "none", "power-loss" (needs root on Linux), or some of: ${faultKinds.join(', ')}`,
      faultsOf,
      faultKinds,
    )
    .option('--losses <count>', 'how often the power fails, with --faults power-loss', integerOf, 16)
    .option('--keep', 'leave data, logs and history where they are', false)
    .option('--dry-run', 'only print the schedule of faults', false);
  command.parse([...argv], { from: 'user' });
  const { members, seed, ...rest } = command.opts<
    Omit<ChaosOptions, 'members' | 'seed'> & { members: string; seed?: number }
  >();
  if (rest.faults === 'power-loss' ? rest.dryRun : command.getOptionValueSource('losses') === 'cli') {
    command.error('error: only --faults power-loss has --losses, and it has no --dry-run.');
  }
  if (rest.faults === 'power-loss' && (rest.oldMembers > 0 || rest.workload !== 'calls')) {
    command.error('error: --faults power-loss has neither --old-members nor --workload.');
  }
  if (rest.oldMembers > Number(members)) command.error('error: --old-members must be at most --members.');
  if (rest.workload !== 'calls' && rest.keys > 0)
    command.error(`error: --workload ${rest.workload} has no --keys.`);
  if (rest.workload === 'tenants' && rest.oldMembers > 0)
    command.error(
      'error: --workload tenants has no --old-members, because they hold the cluster below the version of quotas.',
    );
  const needy =
    rest.faults === faultKinds || rest.faults === 'power-loss'
      ? undefined
      : rest.faults.find((kind) => needKeys.has(kind));
  if (needy !== undefined && rest.keys < largeStoreMinKeys) {
    command.error(`error: the fault ${needy} needs a large store. Add --keys ${largeStoreMinKeys} or more.`);
  }
  return { ...rest, members: Number(members), seed: seed ?? randomInt(1, 1_000_000) };
}

/** The command that repeats the same faults and calls. Their timing depends on the machine. */
export function commandOf(options: ChaosOptions): string {
  const kinds = [options.faults].flat();
  const faults = kinds.length === faultKinds.length ? 'all' : kinds.join(',') || 'none';
  return [
    'npm run chaos --',
    faults === 'power-loss' ? `--losses ${options.losses}` : `--minutes ${options.minutes}`,
    `--members ${options.members}`,
    ...(options.oldMembers > 0 ? [`--old-members ${options.oldMembers}`] : []),
    ...(options.workload === 'calls' ? [] : [`--workload ${options.workload}`]),
    `--keys ${options.keys}`,
    `--seed ${options.seed}`,
    `--engine ${options.engine}`,
    `--replication ${options.replication}`,
    `--reads ${options.reads}`,
    `--faults ${faults}`,
  ].join(' ');
}

function integerOf(text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 0) {
    throw new InvalidArgumentError('It must be an integer of 0 or more.');
  }
  return value;
}

function minutesOf(text: string): number {
  const value = Number(text);
  if (!(value > 0)) {
    throw new InvalidArgumentError('It must be a number above 0.');
  }
  return value;
}

function faultsOf(text: string): ChaosOptions['faults'] {
  if (text === 'power-loss') return text;
  if (text === 'all' || text === 'none') {
    return text === 'all' ? faultKinds : [];
  }
  return text.split(',').map((name) => {
    if (name === 'power-loss') throw new InvalidArgumentError('power-loss goes with no other fault.');
    const kind = faultKinds.find((candidate) => candidate === name);
    if (kind === undefined) {
      throw new InvalidArgumentError(`There is no kind of fault "${name}".`);
    }
    return kind;
  });
}
