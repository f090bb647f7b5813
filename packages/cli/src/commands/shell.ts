import { Command } from 'commander';
import { chunksOf } from '../byte-source.ts';
import { CliError, usageError } from '../cli-error.ts';
import { type ConnectionOptions, endpointsOf, withConnection } from '../connection/connection.ts';
import type { Context } from '../context.ts';
import { exitCodes } from '../exit-code.ts';
import { Invocation } from '../invocation.ts';
import { styled } from '../output.ts';
import { prepare } from '../command-setup.ts';
import { reportError, runProgram } from '../report.ts';
import { completeLine } from '../shell/completion.ts';
import { History, historyFile } from '../shell/history.ts';
import { endsInKey, KeyCompletion } from '../shell/key-completion.ts';
import { ShellClients } from '../shell/shell-clients.ts';
import { toByteString } from '../text/byte-string.ts';
import { refuseLostBytes } from '../text/lost-bytes.ts';
import { LineReader } from '../text/line-reader.ts';
import { linesOf } from '../text/text-stream.ts';
import { splitUnfinished, splitWords } from '../text/words.ts';
import { clientCommands, loadCommands } from './client-commands.ts';

const description = `Reads commands line by line, and runs them over one connection.

The shell has all commands that send requests to a cluster, with their usual options. "help" explains them. "exit" or Ctrl-D leaves the shell, and Ctrl-C stops the running command. Tab completes commands, options and keys.

Quote words with ' or ". Outside of single quotes, \\n, \\t and \\xNN stand for bytes. # starts a comment.

At a terminal, the shell saves the lines in $QUORATE_HISTORY (default: ~/.local/state/quorate/history), except lines that start with a space or have the password of a user.

The shell also reads commands from a pipe. It ends with the first command that fails, prints the number of that line, and exits with the exit code of the command. Each printed value ends with a line end, unless --raw is given.`;

/** `quorate shell` */
export function addShell(program: Command, { context }: Invocation): void {
  const command = program.command('shell').summary('run commands interactively').description(description);
  withConnection(command).action(async (options: ConnectionOptions) => {
    const exitCode = await runShell(options, context);
    if (exitCode === 0) return;
    throw new CliError('a command of the shell failed', { exitCode, isReported: true });
  });
}

async function runShell(options: ConnectionOptions, context: Context): Promise<number> {
  await using clients = new ShellClients(options, context.environment);
  // Ask for the password before the reader of lines takes the terminal.
  await clients.use({}, context, async () => undefined);
  const addCommands = await loadCommands(clientCommands);
  const program = (inner: Context): Command => {
    const shell = prepare(new Command('quorate'), inner).usage('COMMAND');
    addCommands(shell, new Invocation(inner, clients));
    shell.command('exit').summary('leave the shell').alias('quit');
    return shell;
  };
  if (context.stdin.isTTY !== true) return await runScript(program, context);
  const history = await History.load(historyFile(context));
  const completions = program(context);
  const keys = new KeyCompletion(clients, context);
  const reader: LineReader = new LineReader({
    input: context.stdin,
    output: context.stdout,
    history: history.newestFirst,
    complete: (line) => {
      const words = splitUnfinished(line);
      const last = words?.at(-1);
      if (words === null || last === undefined || !endsInKey(completions, words)) {
        return completeLine(completions, line);
      }
      const found = keys.complete(line, last, () => reader.pressTab(line));
      return [[...found], line.slice(last.start)];
    },
  });
  const endpoints = endpointsOf(options, context);
  context.stdout.write(
    `Commands go to ${endpoints}. Type "help" for a list of commands, or "exit" to leave.\n`,
  );
  try {
    return await loop(reader, program, history, context);
  } finally {
    reader.close();
    const problem = await history.save();
    if (typeof problem === 'string') context.stderr.write(`quorate: cannot save the history: ${problem}\n`);
  }
}

async function runScript(program: (context: Context) => Command, context: Context): Promise<number> {
  const refuse = (problem: string): CliError => usageError(`the script ${problem}`);
  let scriptLine = 0;
  // `runLine` refuses the line that has invalid bytes.
  for await (const line of linesOf(chunksOf('-', context), { refuse, allowsInvalidBytes: true })) {
    scriptLine += 1;
    const inner: Context = { ...context, signal: new AbortController().signal, scriptLine };
    const result = await runLine(line, program(inner), inner);
    if (result === 'exit') break;
    if (result !== 0) return result;
  }
  return exitCodes.ok.code;
}

async function loop(
  reader: LineReader,
  program: (context: Context) => Command,
  history: History,
  context: Context,
): Promise<number> {
  const prompt = styled(context.stdout, 'bold', 'quorate> ');
  let running: AbortController | null = null;
  reader.onInterrupt(() => {
    if (running === null) reader.discardLine();
    else running.abort();
  });
  for (;;) {
    const line = await reader.ask(prompt);
    if (line === null) {
      context.stdout.write('\n');
      return exitCodes.ok.code;
    }
    history.add(line);
    running = new AbortController();
    const inner: Context = { ...context, signal: running.signal, ask: (question) => reader.ask(question) };
    const result = await runLine(line, program(inner), inner);
    running = null;
    if (result === 'exit') return exitCodes.ok.code;
  }
}

async function runLine(line: string, program: Command, context: Context): Promise<number | 'exit'> {
  try {
    refuseLostBytes(line, 'Write them as \\xNN.');
    const words = splitWords(line).map((word) => toByteString(word.bytes));
    const [first] = words;
    if (first === undefined) return exitCodes.ok.code;
    if (first === 'exit' || first === 'quit') return 'exit';
    return await runProgram(program, words, context);
  } catch (error) {
    return reportError(error, context);
  }
}
