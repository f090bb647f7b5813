import { writeFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { describeMachine, formatHtml, runBench, summarize, type Summary } from '@quorate/bench';
import { messageLimits } from '@quorate/embedded/message-limits';
import { CliError, messageOf } from '../cli-error.ts';
import { ClientPerCommand } from '../connection/connection.ts';
import type { Context } from '../context.ts';
import { ProgressLine } from '../format/progress-line.ts';
import { formatTable } from '../format/table.ts';
import { Interruption } from '../interruption.ts';
import { write, writeJson } from '../output.ts';
import { expectDirectory, refuseDirectory } from '../snapshot/file-names.ts';
import { type BenchOptions, toBenchPlan } from './bench-options.ts';

/** Measures what the options say, and prints the results. */
export async function runBenchCommand(
  workload: string,
  options: BenchOptions,
  context: Context,
): Promise<void> {
  const plan = toBenchPlan(workload, options, context);
  if (options.html !== undefined) {
    // Find mistakes before the measurement, which takes long.
    refuseDirectory(options.html, context);
    expectDirectory(dirname(options.html), context);
  }
  const access =
    options.endpoints === undefined ? {} : await new ClientPerCommand().accessOf(options, context);
  using line = new ProgressLine(context.stderr);
  using interruption = new Interruption(context);
  const { signal } = interruption;
  const observer = { progress: (portion: number, text: string): void => line.update(portion, text) };
  try {
    const results = await runBench(plan, observer, signal, { ...access, ...messageLimits });
    line.clear();
    const machine = describeMachine();
    const summary = summarize(plan, machine, results);
    if (options.json === true) await writeJson(context.stdout, { machine, plan, ...results });
    else await write(context.stdout, formatSummary(summary));
    if (options.html !== undefined) await save(options.html, formatHtml(summary, results), context);
  } catch (error) {
    if (signal.aborted) throw new CliError('interrupted', { cause: error });
    throw error;
  }
}

function formatSummary({ introduction, table, notes }: Summary): string {
  const parts = [introduction, [formatTable(table.headings, table.rows, table.numbersFrom).trimEnd()], notes];
  return parts
    .filter((lines) => lines.length > 0)
    .map((lines) => `${lines.join('\n')}\n`)
    .join('\n');
}

async function save(file: string, content: string, { directory }: Context): Promise<void> {
  try {
    await writeFile(resolve(directory, file), content);
  } catch (cause) {
    throw new CliError(`cannot write ${file}: ${messageOf(cause)}`, {
      cause,
    });
  }
}
