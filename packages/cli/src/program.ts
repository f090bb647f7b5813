import { Command } from 'commander';
import { prepare } from './command-setup.ts';
import { aliases, clientCommands, type CommandTable, loadCommands } from './commands/client-commands.ts';
import { ClientPerCommand, takeConnectionFromProgram } from './connection/connection.ts';
import type { Context } from './context.ts';
import { exitCodes } from './exit-code.ts';
import { readVersion } from '@quorate/embedded/version';
import { Invocation } from './invocation.ts';

/** All commands. Only commands that run members or read their files load the server. */
const commands: CommandTable = {
  up: async () => (await import('./commands/up.ts')).addUp,
  serve: async () => (await import('./commands/serve.ts')).addServe,
  secret: async () => (await import('./commands/secret.ts')).addSecret,
  certs: async () => (await import('./commands/certs.ts')).addCerts,
  inspect: async () => (await import('./commands/inspect.ts')).addInspect,
  recover: async () => (await import('./commands/recover.ts')).addRecover,
  backup: async () => (await import('./commands/backup.ts')).addBackup,
  migrate: async () => (await import('./commands/migrate.ts')).addMigrate,
  ...clientCommands,
  console: async () => (await import('./commands/console.ts')).addConsole,
  bench: async () => (await import('./commands/bench.ts')).addBench,
  shell: async () => (await import('./commands/shell.ts')).addShell,
  completion: async () => (await import('./commands/completion.ts')).addCompletion,
};

/** Builds the program with the command that the arguments name, or with all commands if they name none. */
export async function buildProgram(args: readonly string[], context: Context): Promise<Command> {
  const program = prepare(new Command('quorate'), context)
    .description('A replicated, linearizable key-value store that speaks the etcd v3 API.')
    .version(readVersion(), '-V, --version', 'print the version')
    .addHelpText('after', afterHelp);
  takeConnectionFromProgram(program);
  // The version needs no command, and loading all of them would take the most time.
  if (args.length === 1 && (args[0] === '--version' || args[0] === '-V')) return program;
  const word = commandNamed(program, args);
  const name = Object.hasOwn(aliases, word) ? (aliases[word] ?? word) : word;
  // The completion script needs all commands.
  const load = Object.hasOwn(commands, name) && name !== 'completion' ? commands[name] : undefined;
  const addCommands = await loadCommands(load === undefined ? commands : { [name]: load });
  addCommands(program, new Invocation(context, new ClientPerCommand()));
  return program;
}

/** The first word that is neither an option of the program nor its value. Empty if there is none. */
function commandNamed(program: Command, args: readonly string[]): string {
  let isValue = false;
  for (const word of args) {
    if (isValue) {
      isValue = false;
      continue;
    }
    if (!word.startsWith('-')) return word;
    const [flag = '', value] = word.split('=', 2);
    const option = program.options.find((each) => each.long === flag || each.short === flag);
    if (option === undefined) return '';
    isValue = option.required && value === undefined;
  }
  return '';
}

const afterHelp = `
Exit codes:
${Object.values(exitCodes)
  .map(({ code, meaning }) => `  ${code}  ${meaning}`)
  .join('\n')}

Environment:
  QUORATE_ENDPOINTS  the members that client commands talk to, unless --endpoints or --data-dir is given
  QUORATE_CACERT, QUORATE_CERT, QUORATE_KEY, QUORATE_USER, QUORATE_PASSWORD,
  QUORATE_CLUSTER_SECRET_FILE
                     the certificates and the user of client commands, unless options give them
  QUORATE_NO_NODE_DOWNLOAD
                     if set, the command fails on an old Node.js instead of downloading a newer one from npm
  QUORATE_*          the options of a member, for "quorate serve"
  NO_COLOR           if set, nothing is coloured`;
