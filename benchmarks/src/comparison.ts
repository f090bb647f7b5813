import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, type System } from '@quorate/bench';
import { buildCheckout } from './comparison/built-checkout.ts';
import { comparisonUsage, parseComparisonOptions } from './comparison/comparison-options.ts';
import { formatComparison, formatComparisonJson } from './comparison/comparison-report.ts';
import { runComparison } from './comparison/comparison-run.ts';
import { buildLoad, installEtcd } from './comparison/go-programs.ts';
import { UsageError } from './options.ts';
import { Progress } from './progress.ts';
import { chooseSystems } from './systems.ts';

/** The space quota of both systems, so that long runs end before they reach it. */
const quotaBytes = 8 * 2 ** 30;

async function main(): Promise<void> {
  const options = parseComparisonOptions(process.argv.slice(2));
  if (options === null) {
    console.log(comparisonUsage);
    return;
  }
  const program = await buildLoad();
  if (options.etcd) await installEtcd();
  const interrupt = new AbortController();
  const stop = (): void => interrupt.abort(new Error('interrupted'));
  process.once('SIGINT', stop);
  process.once('SIGTERM', stop);
  const directory = await mkdtemp(join(tmpdir(), 'quorate-bench-'));
  const progress = new Progress(process.stderr);
  const clusters = new Map<System, Cluster>();
  try {
    progress.show('building');
    const [own, against] = await Promise.all([
      buildCheckout(join(import.meta.dirname, '../..'), join(directory, 'own')),
      options.against === undefined ? null : buildCheckout(options.against, join(directory, 'against')),
    ]);
    const systems = chooseSystems({ ...options, own, ...(against !== null && { against }) }, [
      `--quota-backend-bytes=${quotaBytes}`,
    ]);
    for (const system of systems) {
      const { members } = options;
      const { name } = system;
      clusters.set(system, await Cluster.start({ directory: join(directory, name), members, system }));
    }
    const comparison = await runComparison({
      options,
      clusters,
      directory,
      program,
      progress,
      signal: interrupt.signal,
    });
    progress.clear();
    console.log((options.json ? formatComparisonJson : formatComparison)(options, comparison));
  } catch (error) {
    interrupt.signal.throwIfAborted();
    for (const cluster of clusters.values()) cluster.assertRunning(); // A member that ended explains more.
    throw error;
  } finally {
    progress.clear();
    await Promise.all([...clusters.values()].map((cluster) => cluster[Symbol.asyncDispose]()));
    await rm(directory, { recursive: true, force: true });
  }
}

main().catch((error: unknown) => {
  if (error instanceof UsageError) {
    console.error(`${error.message}\nTry npm run bench -- --help`);
    process.exitCode = 2;
    return;
  }
  console.error(error instanceof Error ? `benchmark: ${error.message}` : error);
  process.exitCode = 1;
});
