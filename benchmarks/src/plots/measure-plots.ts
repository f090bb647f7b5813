import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type BenchObserver, describeMachine, quorateSystem, type System } from '@quorate/bench';
import { buildCheckout, thisCheckout } from '../comparison/built-quorate.ts';
import type { Workspace } from '../comparison/deployment.ts';
import { buildEtcd } from '../comparison/go-programs.ts';
import type { ReplicationMode } from '../options.ts';
import { Progress } from '../progress.ts';
import { measureAvailability } from './measure-availability.ts';
import { measurePoints } from './measure-points.ts';
import type { Measurement, MeasurementName, Origin, PlotData } from './plot-data.ts';
import { clusterSettings, fullSettings, quickSettings } from './settings.ts';

const modes: readonly ReplicationMode[] = ['vanilla', 'pipelined', 'nilext'];

/** Builds the tables' etcd, and Quorate as users install it, and makes the chosen measurements one after the other. */
export async function measurePlots(
  only: ReadonlySet<MeasurementName>,
  isQuick: boolean,
  workspace: Workspace,
): Promise<PlotData> {
  const { availability, speed, roundTrips } = isQuick ? quickSettings : fullSettings;
  const { signal } = workspace;
  const etcd = await buildEtcd();
  console.error(`Measuring Quorate and ${etcd.name}`);
  const command = { file: process.execPath, args: [await buildCheckout(thisCheckout, workspace)] };
  const quorate = (replication: ReplicationMode): System =>
    quorateSystem({ quorate: command, replication, engine: clusterSettings.engine });
  const all = [...modes.map(quorate), etcd];
  const origin = await describeOrigin(isQuick);
  return {
    ...(only.has('availability') && {
      availability: await measure('availability', origin, availability, (observer) =>
        measureAvailability([quorate('pipelined'), etcd], availability, observer, workspace),
      ),
    }),
    ...(only.has('speed') && {
      speed: await measure('throughput and latency', origin, speed, (observer) =>
        measurePoints(all, ['put', 'get'], speed, observer, signal),
      ),
    }),
    ...(only.has('roundTrips') && {
      roundTrips: await measure('round trips', origin, roundTrips, (observer) =>
        measurePoints(all, ['put'], roundTrips, observer, signal),
      ),
    }),
  };
}

async function describeOrigin(isQuick: boolean): Promise<Origin> {
  const manifest = await readFile(join(thisCheckout, 'package.json'), 'utf8');
  const { version } = JSON.parse(manifest) as { readonly version: string };
  const date = new Date().toISOString().slice(0, 10);
  return { date, version, machine: describeMachine(), cluster: clusterSettings, isQuick };
}

/** Shows the progress of `work`: in one line on a terminal, and otherwise in a line for each tenth. */
async function measure<Settings, Result>(
  title: string,
  origin: Origin,
  settings: Settings,
  work: (observer: BenchObserver) => Promise<Result[]>,
): Promise<Measurement<Settings, Result>> {
  const line = new Progress(process.stderr);
  const startMs = performance.now();
  let shownTenth = -1;
  const progress = (portion: number, what: string): void => {
    const text = `${title}, ${Math.floor(portion * 100)} %: ${what}`;
    const tenth = Math.floor(portion * 10);
    if (process.stderr.isTTY) line.show(text);
    else if (tenth > shownTenth) console.error(text);
    shownTenth = Math.max(shownTenth, tenth);
  };
  const results = await work({ progress }).finally(() => line.clear());
  console.error(`${title}: measured in ${Math.round((performance.now() - startMs) / 1000)} s`);
  return { ...origin, settings, results };
}
