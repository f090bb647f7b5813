import { Writable } from 'node:stream';
import { readText } from '../byte-source.ts';
import { CliError, usageError } from '../cli-error.ts';
import { clientVariables } from './client-variables.ts';
import type { Context } from '../context.ts';
import { shown } from '../format/cells.ts';
import { loginName } from './login-name.ts';
import { LineReader } from '../text/line-reader.ts';

/** A user with a password. */
export type KnownUser = { readonly name: string; readonly password: string };

/** For a password that is not text. Its invalid bytes would all become one character, so other passwords would match too. */
export const passwordHint = 'Write random bytes as base64.';

/** Finds the password of the user of a command, and asks for it only once if the command opens several clients. */
export class Passwords {
  readonly #asked = new Map<string, Promise<string>>();

  /** Adds the password to the name of a user: from the name itself, a file, the environment or the terminal. */
  async userOf(user: string, passwordFile: string | undefined, context: Context): Promise<KnownUser> {
    const name = loginName({ user, passwordFile }) ?? '';
    if (passwordFile !== undefined) return { name, password: await readPassword(passwordFile, context) };
    const fromEnvironment = context.environment[clientVariables.password];
    if (name !== user) {
      if (!fromEnvironment) return { name, password: user.slice(name.length + 1) };
      throw usageError(
        `the user has a colon, and ${clientVariables.password} is set, so it is unclear which password is meant`,
        `For a name with a colon, give --password-file FILE. For NAME:PASSWORD, unset ${clientVariables.password}.`,
      );
    }
    if (fromEnvironment !== undefined) return { name, password: fromEnvironment };
    const asked = this.#asked.get(name) ?? askPassword([`Password of ${shown(name)}: `], context);
    this.#asked.set(name, asked);
    return { name, password: await asked };
  }
}

/** Reads a password from a file, without the line end and the blank lines that follow it. */
export async function readPassword(file: string, context: Context): Promise<string> {
  const password = (await readText(file, context, passwordHint)).replace(/\n[\n\t ]*$/, '');
  if (password === '') throw new CliError(`${file} has no password`);
  return password;
}

/** Asks for a password at the terminal, and does not show what is typed. With several prompts, it must be repeated. */
export async function askPassword(prompts: readonly string[], context: Context): Promise<string> {
  const { stdin, stderr, ask } = context;
  if (ask !== undefined) {
    throw usageError(
      'the shell cannot ask for a password',
      'Start it with --user, or give a file with the password.',
    );
  }
  if (stdin.isTTY !== true) {
    throw usageError('no password given', 'Give --password-file FILE, or set QUORATE_PASSWORD.');
  }
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  const reader = new LineReader({ input: stdin, output: nowhere });
  try {
    const typed = new Set<string>();
    for (const prompt of prompts) {
      stderr.write(prompt);
      const line = await reader.ask('');
      stderr.write('\n');
      if (line === null || line === '') throw new CliError('no password was typed');
      typed.add(line);
    }
    const [password = ''] = typed;
    if (typed.size > 1) throw new CliError('the two passwords differ');
    return password;
  } finally {
    reader.close();
  }
}
