import { randomInt } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import type { CalendarOptions } from './calendar/calendar-soak.ts';
import type { SoakPlan } from './soak-run.ts';

export type SoakOptions = {
  readonly plan: SoakPlan;
  /** Null: the run is in real time, by `plan`. */
  readonly calendar: CalendarOptions | null;
  readonly html: string;
  readonly isJson: boolean;
  /** Keep data and logs, even if no check failed. */
  readonly keep: boolean;
};

type Flags = {
  readonly hours: number;
  readonly minutes?: number;
  readonly weeks?: number;
  readonly svg: string;
  readonly compact: boolean;
  readonly members?: string;
  readonly engine: SoakPlan['engine'];
  readonly plaintext: boolean;
  readonly faults: boolean;
  readonly light: boolean;
  readonly roundTrip?: number;
  readonly jitter?: number;
  readonly seed?: number;
  readonly html: string;
  readonly json: boolean;
  readonly keep: boolean;
};

const sampleEveryMs = 5_000;
/** Shorter runs have shorter windows and more disturbances, so that all kinds of them happen. */
const windowMaxMs = 30_000;
const disturbEveryMaxMs = 300_000;
const lightPauseFactor = 20;

/** 56,000 writes a day, and more than 20 million in 52 weeks. */
const calendarLoad = { daysPerWeek: 7, visitors: 250, finalStarts: 5 };

function soakCommand(): Command {
  return new Command('soak')
    .description('Runs a cluster of real processes under a mixed load, and finds out whether it ages.')
    .option('--hours <hours>', 'how long the load goes on', positive, 1)
    .option('--minutes <minutes>', 'the same in minutes', positive)
    .addOption(
      new Option('--weeks <weeks>', 'run so many weeks of a web service with a fast calendar')
        .argParser((text) => positive(String(natural(text))))
        .conflicts(['hours', 'minutes', 'compact', 'faults', 'light', 'roundTrip', 'seed', 'html']),
    )
    .option('--svg <file>', 'where the plot of --weeks goes', join(tmpdir(), 'quorate-soak.svg'))
    .option('--compact', 'keep hardly any history and log, so that a leak shows within hours', false)
    .addOption(
      new Option('--members <count>', '(default: 3, or 1 with --weeks)').choices(['1', '3', '5', '7', '9']),
    )
    .addOption(
      new Option('--engine <engine>').choices(['sqlite', 'lmdb', 'memory', 'segments']).default('sqlite'),
    )
    .option('--plaintext', 'without TLS, users and roles', false)
    .option('--no-faults', 'leave the members alone, so that every election is needless')
    .option('--light', 'with a twentieth of the calls', false)
    .addOption(
      new Option('--round-trip <ms>', 'put this round trip between the members; implies --no-faults')
        .argParser(positive)
        .implies({ faults: false }),
    )
    .option('--jitter <ms>', 'how much longer or shorter a round trip may be (default: 40 % of it)', natural)
    .option('--seed <seed>', 'draws the calls (default: a random one, which is printed)', natural)
    .option('--html <file>', 'where the report goes', join(tmpdir(), 'quorate-soak.html'))
    .option('--json', 'print the results as JSON', false)
    .option('--keep', 'leave data and logs where they are', false);
}

/** Parses the arguments. Prints the help or an error and exits if necessary, as commander does. */
export function parseSoakOptions(argv: readonly string[]): SoakOptions {
  const command = soakCommand().parse([...argv], { from: 'user' });
  const {
    hours,
    minutes = hours * 60,
    weeks,
    svg,
    compact,
    members = weeks === undefined ? '3' : '1',
    engine,
    plaintext,
    faults,
    light,
    roundTrip = 0,
    jitter = roundTrip * 0.4,
    seed,
    html,
    json,
    keep,
  } = command.opts<Flags>();
  if (jitter > roundTrip) command.error('error: --jitter needs a --round-trip that is at least as long');
  const durationMs = minutes * 60_000;
  const windowMs = Math.min(windowMaxMs, durationMs / 10);
  return {
    plan: {
      durationMs,
      windowMs,
      windowsPerDisturbance: faults
        ? Math.round(Math.min(disturbEveryMaxMs, durationMs / 5) / windowMs)
        : null,
      electionTimeoutMs: null,
      distance: roundTrip === 0 ? null : { roundTripMs: roundTrip, jitterMs: jitter },
      pauseFactor: light ? lightPauseFactor : 1,
      sampleEveryMs,
      members: Number(members),
      engine,
      compacts: compact,
      isSecure: !plaintext,
      seed: seed ?? randomInt(1, 1_000_000),
    },
    calendar:
      weeks === undefined
        ? null
        : { plan: { ...calendarLoad, weeks, members: Number(members), engine, keep }, svg },
    html,
    isJson: json,
    keep,
  };
}

export function natural(text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 0) {
    throw new InvalidArgumentError('It must be an integer of 0 or more.');
  }
  return value;
}

export function positive(text: string): number {
  const value = Number(text);
  if (!(value > 0)) {
    throw new InvalidArgumentError('It must be a number above 0.');
  }
  return value;
}
