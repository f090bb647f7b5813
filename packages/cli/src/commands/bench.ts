import { distributions, workloads } from '@quorate/bench/workloads';
import { options as serverOptions } from '@quorate/server/configuration';
import type { Command } from 'commander';
import type { BenchOptions } from '../bench/bench-options.ts';
import { withAccess, withSecret } from '../connection/connection.ts';
import type { Invocation } from '../invocation.ts';

const description = `Measures how fast a cluster answers, or how long it is unavailable when a member fails.

Without --endpoints, the command starts a cluster on this machine and removes it afterwards. Load and members then share the processors. The members read environment variables such as QUORATE_ELECTION_TIMEOUT. With --endpoints, it puts load on a running cluster, and afterwards removes its keys, which begin with "quorate-bench/". It ignores the variable QUORATE_ENDPOINTS, so that no cluster gets load by mistake.

Options that take a list measure each value in turn: --clients, --members, --round-trip and --compare. They are measured in every combination.

Workloads:
  put      writes
  get      linearizable reads
  mixed    half of them writes, or --writes
  recent   as mixed, but half of the reads, or --recent, read a key that was just written
  ycsb-a to ycsb-f  the core workloads of YCSB

Faults:
  kill       SIGKILL ends the member
  stop       SIGTERM ends it
  pause      it hangs, and its connections stay open
  partition  the other members do not reach it (left out for etcd)
  hung-disk  no flush of its log returns (for etcd, this needs strace)
  slow-disk  each flush of its log takes 300 ms longer (likewise)
  stutter    it is stopped for 400 of every 500 ms

Examples:
  quorate bench
  quorate bench mixed --writes 10% --clients 1,16,256
  quorate bench --compare all --round-trip 0,1ms,10ms,50ms --members 3,5 --html report.html
  quorate bench --fault kill,stop --repeat 5
  quorate bench --fault pause,hung-disk,slow-disk,stutter --rate 50 --connections 1 --duration 8s`;

/** `quorate bench` */
export function addBench(program: Command, { context }: Invocation): void {
  const command = program
    .command('bench')
    .summary('measure the speed and the availability of a cluster')
    .description(description)
    .argument('[workload]', Object.keys(workloads).join(', '), 'put')
    .option('-e, --endpoints <list>', 'measure this running cluster: host:port, separated by commas')
    .option(
      '--clients <list>',
      'clients that send one request after the other (default: 1,64; 16 with --fault)',
    )
    .option('--rate <n>', 'send this many requests a second instead, regardless of latency')
    .option('--writes <share>', 'the share of writes: 20%')
    .option('--recent <share>', 'the share of reads that read a key that was just written')
    .option('--distribution <name>', `how keys are chosen: ${distributions.join(', ')}`)
    .option('--keys <n>', 'the number of keys', '10000')
    .option('--value-size <bytes>', 'the size of each value', '256')
    .option('--duration <duration>', 'how long each measurement takes', '5s')
    .option('--warm-up <duration>', 'warm-up time before each measurement', '2s')
    .option('--connections <n>', 'connections that the clients share', '8')
    .option('--threads <n>', 'threads that generate the load', '1')
    .option('--seed <n>', 'the random seed for keys and operations', '1')
    .option('--members <list>', 'sizes of local clusters', '3')
    .option('--replication <mode>', modes.join(' or '), serverOptions.replication.default)
    .option('--compare <list>', `compare local clusters: ${[...modes, 'etcd'].join(', ')}, or all`)
    .option('--engine <engine>', engines.join(', '), serverOptions.engine.default)
    .option('--round-trip <list>', 'the simulated round-trip time between local members: 0,1ms,10ms', '0')
    .option('--fault <list>', 'inject these faults into a local cluster, and measure the outage')
    .option('--fault-target <member>', 'leader or follower', 'leader')
    .option('--repeat <n>', 'how often each fault happens', '3')
    .option('--json', 'print JSON')
    .option('--html <file>', 'save a report with plots');
  withAccess(withSecret(command)).action(async (workload: string, options: BenchOptions) => {
    // Only a measurement needs the code that makes load.
    const { runBenchCommand } = await import('../bench/run-bench-command.ts');
    await runBenchCommand(workload, options, context);
  });
}

const modes = serverOptions.replication.type.choices ?? [];
const engines = serverOptions.engine.type.choices ?? [];
