import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { awaitLeader, Cluster, describeMachine } from '@quorate/bench';
import { QuorateClient } from '@quorate/client';
import { type Role, roles, startEmbedded } from './embedded/embedded-cluster.ts';
import { workloads } from './embedded/workloads.ts';
import { integer, readFlags, UsageError } from './options.ts';
import { measureSpeed, median, type Speed } from './speed.ts';
import { chooseSystems } from './systems.ts';
import { table } from './table.ts';

const names = workloads.map(({ name }) => name);
const usage = `Usage: npm run bench -- embedded [options]

Compares a member inside this process with a server in a process of its own. They take turns.

Options:
  --role <role>   alone, or the leader or a follower of three members (default: alone)
  --only <names>  some of ${names.join(',')}
  --rounds <n>    how often each row is measured (default: 3)
  --round-ms <n>  the length of a turn (default: 2000)
  --hang          instead, pause the leader of three embedded members, and measure how long a follower's put waits
  --help`;

type Plan = {
  readonly role: Role;
  readonly only: readonly string[];
  readonly rounds: number;
  readonly roundMs: number;
};

async function compare(directory: string, { role, only, rounds, roundMs }: Plan): Promise<string> {
  const [system] = chooseSystems({ etcd: false, engine: 'sqlite' });
  if (system === undefined) throw new Error('there is no system to measure');
  await using cluster = await Cluster.start({ directory, members: role === 'alone' ? 1 : 3, system });
  await awaitLeader(cluster, new AbortController().signal);
  await using network = new QuorateClient({ endpoints: cluster.endpoints });
  await using embedded = await startEmbedded(directory, role);
  const rows: string[][] = [];
  for (const { name, loads, prepare } of workloads.filter((each) => only.includes(each.name))) {
    const [local, remote] = [await prepare(embedded.client), await prepare(network)];
    for (const inFlight of loads) {
      const speeds: [embedded: Speed, network: Speed][] = [];
      // The first round warms up.
      for (let round = 0; round <= rounds; round += 1) {
        speeds.push([
          await measureSpeed(local, inFlight, undefined, roundMs),
          await measureSpeed(remote, inFlight, cluster.pids[0], roundMs),
        ]);
      }
      speeds.shift();
      rows.push([
        name,
        String(inFlight),
        median(speeds.map(([speed]) => speed.perSecond)).toFixed(0),
        median(speeds.map(([, speed]) => speed.perSecond)).toFixed(0),
        median(speeds.map(([own, other]) => own.perSecond / other.perSecond)).toFixed(2),
        median(speeds.map(([speed]) => speed.cpuUs)).toFixed(0),
        median(speeds.map(([, speed]) => speed.cpuUs)).toFixed(0),
      ]);
    }
  }
  // The CPU times would lack those of the peers.
  const header = [
    '',
    'under way',
    'embedded /s',
    'server /s',
    'ratio',
    ...(role === 'alone' ? ['CPU us', 'CPU us'] : []),
  ];
  return table(
    header,
    rows.map((row) => row.slice(0, header.length)),
  );
}

/** Each round has a new cluster, which takes puts for one turn before its leader hangs. */
async function measureHang(directory: string, { rounds, roundMs }: Plan): Promise<string> {
  const gaps: number[] = [];
  for (let round = 0; round < rounds; round += 1) {
    await using cluster = await startEmbedded(join(directory, String(round)), 'follower');
    const put = (): Promise<unknown> => cluster.client.put('key', 'value');
    await measureSpeed(put, 1, undefined, roundMs);
    assert(cluster.leader?.kill('SIGSTOP'), 'the leader could not be paused');
    const startMs = performance.now();
    // The leader may still answer the first put before the signal arrives.
    await put();
    await put();
    gaps.push(performance.now() - startMs);
  }
  const figures = [median(gaps), Math.min(...gaps), Math.max(...gaps)].map((gapMs) => gapMs.toFixed(0));
  return table(['leader', 'gap ms', 'least', 'most'], [['hang', ...figures]]);
}

async function main(): Promise<void> {
  const flags = readFlags(process.argv.slice(2), {
    role: { type: 'string', default: 'alone' },
    only: { type: 'string', default: names.join(',') },
    rounds: { type: 'string', default: '3' },
    'round-ms': { type: 'string', default: '2000' },
    hang: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  });
  if (flags.help) return console.log(usage);
  const role = flags.hang ? 'follower' : roles.find((each) => each === flags.role);
  if (role === undefined) throw new UsageError(`--role takes one of ${roles.join(', ')}, got ${flags.role}`);
  const only = flags.only.split(',');
  const unknown = only.find((name) => !names.includes(name));
  if (unknown !== undefined) throw new UsageError(`--only takes some of ${names.join(', ')}, got ${unknown}`);
  const rounds = integer('rounds', flags.rounds, 1, 100);
  const roundMs = integer('round-ms', flags['round-ms'], 100, 60_000);
  const { cpu, node } = describeMachine();
  console.log(`${cpu}, Node.js ${node}; ${role === 'alone' ? 'one member' : `${role} of three members`}\n`);
  const directory = await mkdtemp(join(tmpdir(), 'quorate-bench-'));
  try {
    console.log(await (flags.hang ? measureHang : compare)(directory, { role, only, rounds, roundMs }));
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

main().catch((error: unknown) => {
  console.error(error instanceof UsageError ? `${error.message}\n\n${usage}` : error);
  process.exitCode = 1;
});
