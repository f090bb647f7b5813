import { type BenchPlan, findEtcd, type Pace, quorateSystem, type Site, type System } from '@quorate/bench';
import { distributions, type Mix, workloads } from '@quorate/bench/workloads';
import { formatEndpoint, parseEndpoints, QuorateError } from '@quorate/client';
import { options as serverOptions } from '@quorate/server/configuration';
import { parseDuration as readDuration } from '@quorate/server/duration';
import { usageError } from '../cli-error.ts';
import type { AccessOptions } from '../connection/connection.ts';
import type { Context } from '../context.ts';
import { parseCount, parseDuration } from '../format/units.ts';

/** The options of `quorate bench` as texts. */
export type BenchOptions = AccessOptions & {
  readonly endpoints?: string;
  readonly clients?: string;
  readonly rate?: string;
  readonly writes?: string;
  readonly recent?: string;
  readonly distribution?: string;
  readonly keys: string;
  readonly valueSize: string;
  readonly duration: string;
  readonly warmUp: string;
  readonly connections: string;
  readonly threads: string;
  readonly seed: string;
  readonly members: string;
  readonly replication: string;
  readonly compare?: string;
  readonly engine: string;
  readonly roundTrip: string;
  readonly fault?: string;
  readonly faultTarget: string;
  readonly repeat: string;
  readonly json?: boolean;
  readonly html?: string;
};

const keysMax = 100_000_000;
const valueSizeMax = { local: 1024 * 1024, running: 16 * 1024 * 1024 };
const clientsMax = 10_000;
const membersMax = 9;
const roundTripMaxMs = 10_000;

/** Parses the options. Throws a CliError for one that is not valid, or that the others make useless. */
export function toBenchPlan(workload: string, options: BenchOptions, context: Context): BenchPlan {
  const faults = list(options.fault ?? '').map((kind) =>
    choice('--fault', kind, faultKindsOn(process.platform)),
  );
  if (options.endpoints !== undefined) refuseLocalOptions(options);
  return {
    site:
      options.endpoints === undefined
        ? localSite(options, context)
        : { kind: 'running', endpoints: endpointsIn(options.endpoints) },
    workload,
    mix: toMix(workload, options),
    paces: toPaces(options, faults.length > 0 ? '16' : '1,64'),
    keys: count('--keys', options.keys, 1, keysMax),
    valueSizeBytes: count(
      '--value-size',
      options.valueSize,
      0,
      valueSizeMax[options.endpoints === undefined ? 'local' : 'running'],
    ),
    connections: count('--connections', options.connections, 1, 1_000),
    threads: count('--threads', options.threads, 1, 64),
    seed: count('--seed', options.seed, 0, 2 ** 31 - 1),
    warmUpMs: parseDuration('--warm-up', options.warmUp),
    durationMs: parseDuration('--duration', options.duration),
    faults,
    faultTarget: choice('--fault-target', options.faultTarget, ['leader', 'follower']),
    repeat: count('--repeat', options.repeat, 1, 1_000),
  };
}

/** Windows has no signals that stop a process cleanly or pause it. */
function faultKindsOn(platform: NodeJS.Platform): BenchPlan['faults'] {
  return platform === 'win32'
    ? ['kill', 'partition', 'hung-disk', 'slow-disk']
    : ['kill', 'stop', 'pause', 'partition', 'hung-disk', 'slow-disk', 'stutter'];
}

function refuseLocalOptions({ fault, compare, roundTrip }: BenchOptions): void {
  const given = {
    '--fault': fault,
    '--compare': compare,
    '--round-trip': roundTrip === '0' ? undefined : roundTrip,
  };
  for (const [name, value] of Object.entries(given)) {
    if (value !== undefined) {
      throw usageError(`${name} works only with a local cluster`, 'Omit --endpoints to start one.');
    }
  }
}

function endpointsIn(text: string): readonly string[] {
  try {
    return parseEndpoints(text).map(formatEndpoint);
  } catch (error) {
    if (error instanceof QuorateError) throw usageError(error.message, error.hint);
    throw error;
  }
}

function localSite(options: BenchOptions, context: Context): Site {
  return {
    kind: 'local',
    systems: toSystems(options, context),
    members: list(options.members).map((size) => count('--members', size, 1, membersMax)),
    roundTripsMs: list(options.roundTrip).map(toRoundTrip),
  };
}

/** The systems to measure, in the order of the list. `all` leaves out etcd if it is not installed. */
function toSystems({ compare, replication, engine }: BenchOptions, context: Context): readonly System[] {
  const modes = serverOptions.replication.type.choices ?? [];
  const named = compare === undefined ? [replication] : list(compare);
  const names = named.includes('all') ? [...modes, 'etcd'] : named;
  const checkedEngine = choice('--engine', engine, serverOptions.engine.type.choices ?? []);
  return names.flatMap((name) => {
    if (name === 'etcd') {
      const etcd = findEtcd();
      if (etcd !== null) return [etcd];
      if (named.includes('all')) return [];
      throw usageError('etcd is not installed', 'Install it, or remove it from --compare.');
    }
    const option = compare === undefined ? '--replication' : '--compare';
    return [
      quorateSystem({
        quorate: context.program,
        replication: choice(option, name, modes),
        engine: checkedEngine,
      }),
    ];
  });
}

function toRoundTrip(text: string): number {
  const milliseconds = readDuration(text, 'ms');
  if (milliseconds >= 0 && milliseconds <= roundTripMaxMs) return milliseconds;
  throw usageError(
    `--round-trip takes times up to 10s, not ${JSON.stringify(text)}`,
    'For example: 0,1ms,10ms.',
  );
}

function toPaces({ clients, rate }: BenchOptions, defaultClients: string): readonly Pace[] {
  if (rate === undefined) {
    return list(clients ?? defaultClients).map((text) => ({
      kind: 'clients',
      clients: count('--clients', text, 1, clientsMax),
    }));
  }
  if (clients !== undefined) {
    throw usageError('--rate and --clients cannot be combined', 'A rate does not depend on clients.');
  }
  return list(rate).map((text) => ({ kind: 'rate', perSecond: count('--rate', text, 1, 1_000_000) }));
}

function toMix(name: string, { writes, recent, distribution }: BenchOptions): Mix {
  const [, mix] = Object.entries<Mix>(workloads).find(([each]) => each === name) ?? [];
  if (mix === undefined) {
    throw usageError(
      `there is no workload ${JSON.stringify(name)}`,
      `Use ${Object.keys(workloads).join(', ')}.`,
    );
  }
  if (writes !== undefined && name !== 'mixed' && name !== 'recent') {
    throw usageError('--writes works only with the workloads mixed and recent');
  }
  if (recent !== undefined && name !== 'recent') {
    throw usageError('--recent works only with the workload recent');
  }
  const puts = writes === undefined ? null : toShare('--writes', writes);
  return {
    shares: puts === null ? mix.shares : { get: 1 - puts, put: puts },
    distribution:
      distribution === undefined ? mix.distribution : choice('--distribution', distribution, distributions),
    recent: recent === undefined ? mix.recent : toShare('--recent', recent),
  };
}

/** Parses a share such as 0.25 or 25%. */
function toShare(option: string, text: string): number {
  const share = text.endsWith('%') ? Number(text.slice(0, -1)) / 100 : Number(text);
  if (/^\d*\.?\d+%?$/.test(text) && share <= 1) return share;
  throw usageError(`${option} must be a share from 0 to 1, not ${JSON.stringify(text)}`, 'For example: 20%.');
}

function list(text: string): readonly string[] {
  return [...new Set(text.split(',').filter((item) => item !== ''))];
}

function count(option: string, text: string, min: number, max: number): number {
  const value = parseCount(option, text, min);
  if (value <= max) return value;
  throw usageError(`${option} must be at most ${max}, not ${text}`);
}

function choice<Word extends string>(option: string, text: string, words: readonly Word[]): Word {
  const found = words.find((word) => word === text);
  if (found !== undefined) return found;
  throw usageError(`${option} has no ${JSON.stringify(text)}`, `Use ${words.join(', ')}.`);
}
