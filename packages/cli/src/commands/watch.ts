import { accessSync, constants, statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { KeyRange, QuorateClient, WatchBatch, WatchEvent, WatchOptions } from '@quorate/client';
import type { Command } from 'commander';
import { fatalSignals } from '../child/fatal-signals.ts';
import { type Grace, type GraceOption, graceOf, runChild, withGrace } from '../child-command.ts';
import { usageError } from '../cli-error.ts';
import { afterDashes } from '../command-setup.ts';
import { withConnection } from '../connection/connection.ts';
import type { Context } from '../context.ts';
import { entryToJson } from '../format/entry-json.ts';
import { decodeStrictly, printable } from '@quorate/text/printable';
import { parseCount, parseDuration } from '../format/units.ts';
import { Interruption } from '../interruption.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { styled, write, writeJson } from '../output.ts';
import { type KeyRangeOptions, toKeyRange, withKeyRange } from './key-range.ts';
import { CatchUpWatch } from './watch-catch-up.ts';

type WatchCommandOptions = RequestOptions &
  KeyRangeOptions &
  GraceOption & {
    readonly rev?: string;
    readonly prevKv?: boolean;
    readonly only?: string;
    readonly progress?: boolean;
    readonly count?: string;
  };

/** Operating systems limit the size of the environment. */
const variableMaxBytes = 16 * 1024;

const description = `Prints changes of one key or several keys, until it is interrupted.

Each line has one change: the revision, "put" or "delete", the key, and for a put the value, separated by tabs. Bytes that are not printable are written as \\n, \\t, \\\\ and \\xNN. With --prev-kv, a line "before: VALUE" follows if the key had a value. With --json, each line is an object with all events of one revision.

"watch KEY -- COMMAND" also runs COMMAND for each change, one at a time. It gets the value on standard input, and the variables QUORATE_WATCH_REVISION, QUORATE_WATCH_EVENT_TYPE and QUORATE_WATCH_KEY as they are printed. QUORATE_WATCH_VALUE is set for text of up to 16 KiB. If COMMAND fails, the watch ends with its exit code. Write a command without arguments as the path of an executable file, or as "env reload". An interrupt stops COMMAND as in "quorate lock".

If the connection breaks or the member fails, the watch continues at another member without missing a change. Without COMMAND it fails if it finds no member for the time of --timeout, or if the next changes have been compacted.

With COMMAND it waits for the cluster without a limit, unless --timeout is given. With --data-dir, the store must be running when the watch starts. If changes are no longer known, as after a compaction or a restore, it catches up with the keys as they are: see docs/reference/scripts.md.`;

/** `quorate watch` */
export function addWatch(program: Command, cli: Invocation): void {
  const command = program.command('watch').summary('print changes as they happen').description(description);
  withKeyRange(command)
    .argument('[command...]', 'after --, the command to run for each change')
    .option('--rev <revision>', 'start with this revision, in the past or in the future')
    .option('--prev, --prev-kv', 'also print the values before the changes')
    .option('--only <kind>', 'print only puts, or only deletions')
    .option('--progress', 'periodically print the revision up to which all changes were printed')
    .option('--count <n>', 'exit after this many changes')
    .option('--json', 'print JSON, with keys and values in base64 and as text');
  withConnection(withGrace(command)).action(async () => {
    const options = command.opts<WatchCommandOptions>();
    const keys = [...command.args];
    const start = afterDashes(program, keys);
    const words = isCommandAt(start, keys, options, cli.context) ? keys.splice(start) : [];
    if (start === 1 && keys.length === 2 && !keys[1]?.startsWith('-')) {
      throw usageError(
        'one word after -- may be a command or the end of a range',
        'Write "watch KEY -- env COMMAND" to run it, or "watch KEY END" for the range.',
      );
    }
    if (keys.length > 2) throw usageError('too many arguments', 'Write -- before a command.');
    const range = toKeyRange(keys[0], keys[1], options);
    const watched = toWatchOptions(options, words.length > 0);
    await cli.request(options, (client) =>
      words.length > 0
        ? watchAndRun(client, range, watched, { ...options, words }, cli.context)
        : watch(client, range, watched, options, cli.context),
    );
  });
}

/** Scripts also write `--` before keys, so an argument that is valid as a key is run only if it is the path of a program. */
function isCommandAt(
  start: number,
  args: readonly string[],
  options: KeyRangeOptions,
  { directory }: Context,
): boolean {
  const [key = '', word = '-'] = [args[0], args[start]];
  if (word.startsWith('-')) return false;
  if (options.all === true) return true;
  if (start <= 0) return false;
  if (args.length > 2 || options.prefix === true || options.fromKey === true) return true;
  if (/[/\\]/.test(word) && isExecutableFile(resolve(directory, word))) return true;
  // A path that sorts before KEY cannot be END.
  const isBefore = Buffer.compare(Buffer.from(word), Buffer.from(key)) < 0;
  return options.escaped !== true && /^\.{0,2}\//.test(word) && isBefore;
}

function isExecutableFile(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    // Most keys name no file.
    return false;
  }
}

async function runFor(
  event: WatchEvent,
  words: readonly string[],
  stop: { readonly signal: AbortSignal; readonly grace: Grace },
  context: Context,
): Promise<void> {
  const input = event.entry.value;
  const text = input.length > variableMaxBytes || input.includes(0) ? null : decodeStrictly(input);
  const variables = {
    QUORATE_WATCH_REVISION: `${event.revision}`,
    QUORATE_WATCH_EVENT_TYPE: event.type,
    QUORATE_WATCH_KEY: printable(event.key),
    QUORATE_WATCH_VALUE: text ?? undefined,
  };
  await runChild(words, { variables, input, ...stop }, context);
}

async function watch(
  client: QuorateClient,
  range: KeyRange,
  watched: WatchOptions,
  options: WatchCommandOptions,
  { stdout, signal }: Context,
): Promise<void> {
  await using changes = client.watch(range, watched);
  // The user ends a watch in the shell by an interrupt: that is no failure.
  const stop = (): void => void changes.close();
  signal?.addEventListener('abort', stop, { once: true });
  await printAll(changes.batches(), options, stdout);
  signal?.removeEventListener('abort', stop);
}

async function watchAndRun(
  client: QuorateClient,
  range: KeyRange,
  watched: WatchOptions,
  options: WatchCommandOptions & { readonly words: readonly string[] },
  context: Context,
): Promise<void> {
  const grace = graceOf(options);
  using interruption = new Interruption(context, fatalSignals());
  const { signal } = interruption;
  const tell = (message: string): void => void context.stderr.write(`quorate: ${message}\n`);
  const changes = new CatchUpWatch({ client, range, watched, signal, tell });
  await printAll(changes.batches(), options, context.stdout, async (events) => {
    for (const event of events) {
      if (!signal.aborted) await runFor(event, options.words, { signal, grace }, context);
    }
    return !signal.aborted;
  });
}

/** Prints the changes up to `--count`. Calls `handle` after each batch, and ends if that resolves to false. */
async function printAll(
  batches: AsyncIterable<WatchBatch>,
  options: WatchCommandOptions,
  stdout: Context['stdout'],
  handle?: (events: readonly WatchEvent[]) => Promise<boolean>,
): Promise<void> {
  const countMax =
    options.count === undefined ? Number.POSITIVE_INFINITY : parseCount('--count', options.count, 1);
  let count = 0;
  for await (const batch of batches) {
    const events = batch.events.slice(0, countMax - count);
    if (events.length > 0 || options.progress === true) {
      if (options.json === true) await writeJson(stdout, toJson({ ...batch, events }));
      else await print({ ...batch, events }, stdout);
    }
    if (handle !== undefined && !(await handle(events))) break;
    count += events.length;
    if (count >= countMax) break;
  }
}

async function print({ revision, events }: WatchBatch, stdout: Context['stdout']): Promise<void> {
  if (events.length === 0) await write(stdout, `${revision}\tprogress\n`);
  for (const event of events) {
    const type = styled(stdout, event.type === 'put' ? 'green' : 'red', event.type);
    const key = styled(stdout, 'cyan', printable(event.key));
    const value = event.type === 'put' ? `\t${printable(event.entry.value)}` : '';
    await write(stdout, `${revision}\t${type}\t${key}${value}\n`);
    if (event.previous !== null) await write(stdout, `before: ${printable(event.previous.value)}\n`);
  }
}

function toJson({ revision, events }: WatchBatch): object {
  return { revision, events: events.map(eventToJson) };
}

function eventToJson({ type, entry, previous }: WatchEvent): object {
  return {
    type,
    entry: entryToJson(entry),
    ...(previous === null ? {} : { previous: entryToJson(previous) }),
  };
}

function toWatchOptions(options: WatchCommandOptions, isUnattended: boolean): WatchOptions {
  const { only } = options;
  if (only !== undefined && only !== 'puts' && only !== 'deletions') {
    throw usageError(`--only cannot be ${JSON.stringify(only)}`, 'Write puts or deletions.');
  }
  return {
    ...(options.rev === undefined ? {} : { startRevision: parseCount('--rev', options.rev, 1) }),
    ...(only === undefined ? {} : { only }),
    previous: options.prevKv ?? false,
    progress: options.progress ?? false,
    ...(isUnattended && options.timeout === undefined
      ? {}
      : { patienceMs: parseDuration('--timeout', options.timeout ?? '5s') }),
  };
}
