import { features } from '../plan/draw-features.ts';
import { drawPlan, type PlanChoices } from '../plan/draw-plan.ts';
import { faultText } from '../plan/fault.ts';
import type { RunPlan } from '../plan/plan.ts';
import { type RunResult, runPlan } from '../run/run-plan.ts';
import { findScenario } from '../scenarios/scenarios.ts';
import { shrink, type Shrunk } from '../shrink/shrink.ts';
import { checkoutCommit } from './checkout.ts';
import { ProgressBar } from './progress-bar.ts';
import { replayCommand } from './replay-command.ts';
import type { SimulateOptions } from './simulate-options.ts';
import { Tally } from './tally.ts';

/** The time limit for finding a smaller run. */
const shrinkMaxMs = 60_000;
/** The full trace of a violation is printed if it has at most this many lines. */
const detailMaxLines = 300;

/** The output streams. */
export type Streams = { readonly out: NodeJS.WriteStream; readonly progress: NodeJS.WriteStream };

/** Runs one seed after the other. Resolves to the exit code, which is 0 if no run violated a property. */
export async function simulate(options: SimulateOptions, streams: Streams): Promise<0 | 1> {
  const startedMs = performance.now();
  const elapsedMs = (): number => performance.now() - startedMs;
  const limitMs = options.minutes === null ? Number.POSITIVE_INFINITY : options.minutes * 60_000;
  const tally = new Tally();
  const failed: { seed: number; violation: RunResult['violation'] }[] = [];
  let count = 0;
  const bar = new ProgressBar(streams.progress, () =>
    Math.max((count + 1) / options.seeds, elapsedMs() / limitMs),
  );
  // Faults cause many errors, and their stacks are costly. A violation is run again with them.
  const { stackTraceLimit } = Error;
  if (options.trace === 'off') Error.stackTraceLimit = 0;
  for (; count < options.seeds && elapsedMs() < limitMs; count += 1) {
    const seed = options.start + count;
    const plan = planOf(seed, options, options.choices);
    if (!options.isWanted(plan)) continue;
    const result = await runPlan(plan, options.trace);
    tally.add(result);
    bar.update(tally.progress(elapsedMs()), elapsedMs());
    if (options.trace !== 'off' && !options.json) {
      bar.clear();
      streams.out.write(`${storyOf(result)}\n`);
    }
    const { violation } = result;
    if (violation === null) continue;
    bar.clear();
    if (!options.keepGoing) {
      Error.stackTraceLimit = stackTraceLimit;
      await reportViolation(result, options, tally, elapsedMs(), streams);
      return 1;
    }
    failed.push({ seed, violation });
    streams.progress.write(
      `seed ${seed} violates ${violation.property}: ${violation.explanation.split('\n')[0]}\n  replay: ${replayOf(seed, options, options.choices)}\n`,
    );
  }
  bar.clear();
  const failedSeeds = failed.map(({ seed }) => seed);
  const violation = failed[0]?.violation ?? null;
  const verdict = violation === null ? 'no violation' : `VIOLATIONS with seeds ${failedSeeds.join(', ')}`;
  streams.out.write(
    options.json
      ? `${JSON.stringify({ commit: checkoutCommit(), elapsedMs: elapsedMs(), ...tally.figures, violation, failedSeeds })}\n`
      : `${tally.describe(elapsedMs())}\n${verdict}, at commit ${checkoutCommit()}\n`,
  );
  return violation === null ? 0 : 1;
}

function planOf(seed: number, { scenario }: SimulateOptions, choices: PlanChoices): RunPlan {
  return scenario === null ? drawPlan(seed, choices) : findScenario(scenario).plan(seed);
}

function replayOf(seed: number, { scenario }: SimulateOptions, choices: PlanChoices): string {
  return scenario === null
    ? replayCommand(seed, choices)
    : `npm run simulate -- --scenario ${scenario} --start ${seed} --seeds 1 --trace`;
}

async function reportViolation(
  found: RunResult,
  options: SimulateOptions,
  tally: Tally,
  elapsedMs: number,
  streams: Streams,
): Promise<void> {
  const { seed } = found.plan;
  const shrunk =
    options.shrink && options.scenario === null ? await shrinkFound(found, options, streams) : null;
  const choices = shrunk?.choices ?? options.choices;
  const plan = planOf(seed, options, choices);
  const story = await runPlan(plan, 'story');
  // The details include the story, and only a shrunk run has a chance to be short enough.
  const detailed =
    shrunk !== null && story.trace.length <= detailMaxLines ? await runPlan(plan, 'detail') : story;
  const told = detailed.trace.length <= detailMaxLines ? detailed : story;
  const replay = replayOf(seed, options, choices);
  if (options.json) {
    const { violation, trace } = told;
    streams.out.write(
      `${JSON.stringify({ commit: checkoutCommit(), elapsedMs, ...tally.figures, violation, plan, replay, trace })}\n`,
    );
    return;
  }
  const size = shrunk === null ? '' : `, after ${shrunk.attempts} attempts at a smaller run`;
  streams.out.write(
    [
      '',
      storyOf(told),
      '',
      told.violation === null
        ? `The run with seed ${seed} cannot be repeated: it depends on more than its seed. It had ended with ${found.violation?.explanation}`
        : `VIOLATION of ${told.violation.property} with seed ${seed} at commit ${checkoutCommit()}${size}`,
      '',
      tally.describe(elapsedMs),
      '',
      `replay: ${replay}`,
      '',
    ].join('\n'),
  );
}

async function shrinkFound(found: RunResult, options: SimulateOptions, streams: Streams): Promise<Shrunk> {
  const startedMs = performance.now();
  if (!options.json) {
    streams.out.write(
      `\n${found.violation?.property} is violated with seed ${found.plan.seed}: looking for a smaller run\n`,
    );
  }
  return shrink(
    { choices: options.choices, result: found },
    (choices) => runPlan(drawPlan(found.plan.seed, choices), 'off'),
    () => performance.now() - startedMs < shrinkMaxMs,
  );
}

/** A summary of the plan, and the story of the run. */
function storyOf({ plan, trace, figures }: RunResult): string {
  const { members, mode, reads, engine, workload, network, disk } = plan;
  return [
    `seed ${plan.seed}: ${members} members, ${mode}, ${reads} reads, ${engine} engine, ${plan.preVote ? '' : 'no '}pre-vote, election timeout ${plan.electionTimeoutTicks} x ${plan.tickMs} ms`,
    `  workload ${workload.name}: ${workload.clients} clients, ${workload.keys} keys, deadline ${workload.deadlineMs} ms`,
    ...(plan.versions === undefined
      ? []
      : [`  bootstrapped with version ${plan.versions.old}, delay of the raise ${plan.versions.delayMs} ms`]),
    ...features
      .filter(({ name }) => plan[name] !== undefined)
      .map(({ name, flag }) => `  ${flag} ${JSON.stringify(plan[name])}`),
    `  health ${JSON.stringify(plan.health)}`,
    `  network ${JSON.stringify(network)}`,
    `  disk ${JSON.stringify(disk)}, clock rates ${plan.clockRates.map((rate) => rate.toFixed(3)).join(' ')}`,
    ...plan.faults.map((fault) => `  at ${(fault.atMs / 1000).toFixed(3)} s: ${faultText(fault)}`),
    ...trace,
    ...(figures.progress === null ? [] : [`  during the faults ${JSON.stringify(figures.progress)}`]),
    `  ${figures.events} events, ${JSON.stringify(figures.operations)} operations, ${JSON.stringify(figures.messages)} messages`,
  ].join('\n');
}
