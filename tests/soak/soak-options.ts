import { randomInt } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import type { SoakPlan } from './soak-run.ts';

export type SoakOptions = {
  readonly plan: SoakPlan;
  readonly html: string;
  readonly isJson: boolean;
  /** Keep data and logs, even if no check failed. */
  readonly keep: boolean;
};

type Flags = {
  readonly hours: number;
  readonly minutes?: number;
  readonly members: string;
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

/** Parses the arguments. Prints the help or an error and exits if necessary, as commander does. */
export function parseSoakOptions(argv: readonly string[]): SoakOptions {
  const command = new Command('soak')
    .description('Runs a cluster of real processes under a mixed load, and finds out whether it ages.')
    .option('--hours <hours>', 'how long the load goes on', positive, 1)
    .option('--minutes <minutes>', 'the same in minutes', positive)
    .addOption(new Option('--members <count>').choices(['1', '3', '5', '7', '9']).default('3'))
    .addOption(new Option('--engine <engine>').choices(['sqlite', 'lmdb', 'memory']).default('sqlite'))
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
  command.parse([...argv], { from: 'user' });
  const {
    hours,
    minutes = hours * 60,
    members,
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
      isSecure: !plaintext,
      seed: seed ?? randomInt(1, 1_000_000),
    },
    html,
    isJson: json,
    keep,
  };
}

function natural(text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 0) {
    throw new InvalidArgumentError('It must be an integer of 0 or more.');
  }
  return value;
}

function positive(text: string): number {
  const value = Number(text);
  if (!(value > 0)) {
    throw new InvalidArgumentError('It must be a number above 0.');
  }
  return value;
}
