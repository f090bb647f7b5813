import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describeMachine } from '@quorate/bench';
import { thisCheckout } from '../comparison/built-quorate.ts';
import type { Run } from '../comparison/deployment.ts';
import { Progress } from '../progress.ts';
import { installLibraries } from './clients/libraries.ts';
import { LoadProcess } from './load/load-process.ts';
import type { PeerName, PeerOptions } from './peer-options.ts';
import { formatPeerSettings, formatPeerTable, mediansOf, type PeerResult } from './peer-report.ts';
import { type Entrant, type PeerRow, peerRowsOf, type Values } from './peer-rows.ts';
import { startCpuMeter } from './process-tree.ts';
import type { Contender } from './servers/contender.ts';
import { prepareFloor } from './servers/floor-servers.ts';
import { prepareNats } from './servers/nats-servers.ts';
import { preparePostgres } from './servers/postgres-servers.ts';
import { prepareQuorate } from './servers/quorate-servers.ts';
import { versionOf } from './servers/server-group.ts';
import { prepareValkey } from './servers/valkey-servers.ts';

const preparers: Record<PeerName, (run: Run) => Contender | Promise<Contender>> = {
  valkey: prepareValkey,
  nats: prepareNats,
  postgres: preparePostgres,
  floor: prepareFloor,
};
/** The members of all systems are quiet if together they use at most `cpuMs` in `windowMs`. */
const quiet = { cpuMs: 40, windowMs: 250, windowsMax: 20 };
const progress = new Progress(process.stderr);

/** Measures the chosen rows at Quorate and its peers, and prints the result. Rejects if a request or a check fails. */
export async function comparePeers(run: Run, options: PeerOptions): Promise<void> {
  const contenders = await prepareContenders(run, options);
  const systems = contenders.map(({ name }) => name);
  const chosen = peerRowsOf(options).filter(({ name }) => options.only.includes(name));
  const results: PeerResult[] = [];
  for (const hasLease of [false, true]) {
    const rows = chosen.filter((row) => (row.hasLease ?? false) === hasLease);
    if (rows.length === 0) continue;
    await using stack = new AsyncDisposableStack();
    stack.defer(() => progress.clear());
    const entrants: Entrant[] = [];
    for (const contender of contenders) entrants.push(await enter(run, contender, hasLease, stack));
    for (const row of rows) results.push(await measureRow(run, row, entrants));
  }
  if (options.json) {
    const rows = results.map((result) => ({ ...result, figures: mediansOf(result) }));
    console.log(JSON.stringify({ machine: describeMachine(), options, systems, rows }, null, 2));
  } else {
    console.log(`${formatPeerSettings(options)}\n\n${formatPeerTable(systems, results)}`);
  }
}

/** Finds, builds and installs all that the run needs, so that nothing is missed after minutes of measuring. */
async function prepareContenders(
  run: Run,
  { peers, against, only, alsoEngine: engine }: PeerOptions,
): Promise<Contender[]> {
  if (process.platform !== 'linux') throw new Error('--peers needs Linux, because CPU times come from /proc');
  if (only.includes('durability')) {
    versionOf(
      'strace',
      'The row durability needs it. Install it with "apt install strace", or name the other rows with --only.',
    );
  }
  const others: Contender[] = [];
  if (engine !== undefined) {
    const other = await prepareQuorate({ ...run, settings: { ...run.settings, engine } }, thisCheckout);
    others.push({ ...other, name: `Quorate, ${engine}` });
  }
  for (const name of peers) others.push(await preparers[name](run));
  if (peers.some((name) => name !== 'floor')) await installLibraries(run.signal);
  return [
    await prepareQuorate(run, thisCheckout),
    ...(against === undefined ? [] : [await prepareQuorate(run, against)]),
    ...others,
  ];
}

/** Starts a cluster and its load, and writes every key. */
async function enter(
  run: Run,
  contender: Contender,
  hasLease: boolean,
  stack: AsyncDisposableStack,
): Promise<Entrant> {
  const { name } = contender;
  const { smallKeys: keys, valueSizeBytes } = run.settings;
  progress.show(`preparing ${name}`);
  const members = await contender.start(stack, hasLease);
  const load = stack.use(new LoadProcess(name, run.signal));
  await load.order({
    kind: 'prepare',
    plan: { target: members.target, pids: members.pids, keys, valueSizeBytes },
  });
  return { name, members, load };
}

async function measureRow(run: Run, row: PeerRow, entrants: readonly Entrant[]): Promise<PeerResult> {
  const { name, title, isCheck = false } = row;
  if (isCheck) return { name, title, isCheck, rounds: [await measureRound(run, 1, row, entrants)] };
  const { warmUpSeconds, durationSeconds, rounds: count, profile = '' } = run.settings;
  for (let done = 0; done < warmUpSeconds / durationSeconds; done += 1)
    await measureRound(run, 0, row, entrants);
  const profiled = entrants.find(({ members }) => members.switchProfiles !== undefined);
  await profiled?.members.switchProfiles?.(name);
  await profiled?.load.order({ kind: 'start-profile' });
  const rounds: Values[][] = [];
  for (let round = 1; round <= count; round += 1) rounds.push(await measureRound(run, round, row, entrants));
  await profiled?.load.order({ kind: 'save-profile', file: join(profile, `${name}-client.cpuprofile`) });
  await profiled?.members.switchProfiles?.(null);
  return { name, title, isCheck, rounds };
}

/** Round 0 warms up. Every other round begins with the last system. */
export async function measureRound<Each extends Pick<Entrant, 'name' | 'members'>>(
  { signal }: Run,
  round: number,
  row: { readonly name: string; measure(entrant: Each, signal: AbortSignal): Promise<Values> },
  entrants: readonly Each[],
): Promise<Values[]> {
  const inOrder = [...entrants.entries()];
  const values: Values[] = [];
  for (const [index, entrant] of round % 2 === 0 ? inOrder : inOrder.toReversed()) {
    progress.show(`${row.name}, ${round === 0 ? 'warming up' : `round ${round}`}: ${entrant.name}`);
    await awaitQuiet(entrants, signal);
    try {
      values[index] = await row.measure(entrant, signal);
    } finally {
      // The end of a member explains more than the requests that it fails.
      entrant.members.assertRunning();
    }
  }
  return values;
}

/** Waits, for five seconds at most, until the members have finished their background work, which would slow the next turn. */
async function awaitQuiet(entrants: readonly Pick<Entrant, 'members'>[], signal: AbortSignal): Promise<void> {
  for (let window = 0; window < quiet.windowsMax; window += 1) {
    const usedMs = startCpuMeter(entrants.flatMap(({ members }) => members.pids));
    await sleep(quiet.windowMs, undefined, { signal });
    if (usedMs() <= quiet.cpuMs) return;
  }
}
