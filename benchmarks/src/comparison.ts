import { describeMachine } from '@quorate/bench';
import { buildQuorate, thisCheckout } from './comparison/built-quorate.ts';
import { reportFailure, withBareRun, withRun } from './comparison/command.ts';
import {
  type ComparisonOptions,
  comparisonUsage,
  parseComparisonOptions,
} from './comparison/comparison-options.ts';
import { formatSettings, formatStore } from './comparison/comparison-report.ts';
import { type RowResult, runComparison } from './comparison/comparison-run.ts';
import type { ComparedSystem, Run } from './comparison/deployment.ts';
import { buildEtcd } from './comparison/go-programs.ts';
import { asksForPeers, parsePeerOptions, peerUsage } from './peers/peer-options.ts';
import { comparePeers } from './peers/peer-run.ts';

async function buildSystems(
  run: Run,
  { backup, against, etcd }: ComparisonOptions,
): Promise<ComparedSystem[]> {
  const quorate = await buildQuorate(run, thisCheckout);
  if (backup !== undefined) {
    return [
      {
        ...(await buildQuorate(run, thisCheckout, [`--backup-url=${backup}`, '--start-empty'])),
        name: 'quorate, backup',
      },
      quorate,
    ];
  }
  if (against !== undefined) return [quorate, await buildQuorate(run, against)];
  return etcd ? [quorate, await buildEtcd()] : [quorate];
}

async function compare(run: Run, options: ComparisonOptions): Promise<void> {
  const built = await buildSystems(run, options);
  const { alsoEngine: engine } = options;
  if (engine !== undefined) {
    const other = await buildQuorate({ ...run, settings: { ...run.settings, engine } }, thisCheckout);
    built.push({ ...other, name: `quorate, ${engine}` });
  }
  const systems = built.map(({ name }) => name);
  const stores = runComparison(run, built);
  if (options.json) {
    const rows: RowResult[] = [];
    for await (const ofStore of stores) rows.push(...ofStore);
    console.log(JSON.stringify({ machine: describeMachine(), options, systems, rows }, null, 2));
    return;
  }
  console.log(formatSettings(options));
  for await (const rows of stores) console.log(formatStore(systems, rows));
}

try {
  const args = process.argv.slice(2);
  if (asksForPeers(args)) {
    const options = parsePeerOptions(args);
    if (options === null) console.log(peerUsage);
    else await withBareRun(options, (run) => comparePeers(run, options));
  } else {
    const options = parseComparisonOptions(args);
    if (options === null) console.log(comparisonUsage);
    else await withRun(options, (run) => compare(run, options));
  }
} catch (error) {
  reportFailure('bench', error);
}
