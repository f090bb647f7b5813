import { Writable } from 'node:stream';
import { decodeTextFile } from '@quorate/protocol/internal';
import { readSource } from '../byte-source.ts';
import { CliError, usageError } from '../cli-error.ts';
import { clientVariables } from './client-variables.ts';
import type { Context } from '../context.ts';
import { LineReader } from '../text/line-reader.ts';

/** The options that say as whom a command logs in. */
export type LoginOptions = { readonly user?: string; readonly passwordFile?: string };

/** A user with a password. */
export type KnownUser = { readonly name: string; readonly password: string };

/** Resolves to whether the cluster refuses the password of this user as wrong. */
export type PasswordCheck = (user: KnownUser) => Promise<boolean>;

/** Finds the password of the user of a command, and asks for it only once if the command opens several clients. */
export class Passwords {
  readonly #asked = new Map<string, Promise<string>>();

  /** Adds the password to the name of a user: from the name itself, a file, the environment or the terminal. */
  async userOf(
    user: string,
    passwordFile: string | undefined,
    context: Context,
    isWrong: PasswordCheck,
  ): Promise<KnownUser> {
    const { name, password } = splitUser(user);
    if (password !== null) return { name, password };
    if (passwordFile !== undefined) return userOfFile(name, passwordFile, context, isWrong);
    const fromEnvironment = context.environment[clientVariables.password];
    if (fromEnvironment !== undefined) return { name, password: fromEnvironment };
    const asked = this.#asked.get(name) ?? askPassword([`Password of ${name}: `], context);
    this.#asked.set(name, asked);
    return { name, password: await asked };
  }
}

/** Splits `name:password`, as etcdctl allows it. */
export function splitUser(text: string): { readonly name: string; readonly password: string | null } {
  const [, name = '', password = null] = /^([^:]*)(?::(.*))?$/s.exec(text) ?? [];
  return { name, password };
}

/** Reads a password from a file, without the line end and the blank lines that follow it. */
export async function readPassword(file: string, context: Context): Promise<string> {
  return passwordIn(await readSource(file, context), file, context);
}

function passwordIn(bytes: Buffer, file: string, { stderr }: Context): string {
  const { text, problem } = decodeTextFile(bytes);
  if (problem !== null) stderr.write(`quorate: warning: ${file} ${problem}\n`);
  const password = text.replace(/\n[\n\t ]*$/, '');
  if (password === '') throw new CliError(`${file} has no password`);
  return password;
}

/**
 * A password may have been set from the same file with all that an editor has added, as older releases of the command
 * set it. Such a user can still log in. Only a file with such additions costs the extra login that finds it out.
 */
async function userOfFile(
  name: string,
  file: string,
  context: Context,
  isWrong: PasswordCheck,
): Promise<KnownUser> {
  const bytes = await readSource(file, context);
  const user = { name, password: passwordIn(bytes, file, context) };
  const literal = { name, password: bytes.toString('utf8').replace(/\r?\n$/, '') };
  if (literal.password === user.password || !(await isWrong(user)) || (await isWrong(literal))) return user;
  context.stderr.write(
    `quorate: warning: the password of ${name} includes the byte order mark, the line ends or the UTF-16 of ${file}. Set it again with "quorate user passwd".\n`,
  );
  return literal;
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
