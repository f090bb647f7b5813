import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { messageOf } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { homeOf } from '../home.ts';

const linesMax = 1_000;
/** `user add NAME:PASSWORD` and `--user NAME:PASSWORD`. */
const passwordOfUser = /^user\s+add\s.*:|\s--user[\s=][^\s:]*:/;

/** The lines that were typed in earlier shells. The file is readable only by its owner. */
export class History {
  readonly #file: string;
  #lines: string[] = [];

  constructor(file: string) {
    this.#file = file;
  }

  /** Reads the file. If that fails, the history is empty. */
  static async load(file: string): Promise<History> {
    const history = new History(file);
    const text = await readFile(file, 'utf8').catch(() => '');
    history.#lines = text.split('\n').filter((line) => line !== '');
    return history;
  }

  /** The lines without duplicates, newest first. */
  get newestFirst(): readonly string[] {
    return [...new Set(this.#lines.toReversed())];
  }

  /**
   * Adds a line, unless it is empty, repeats the last line, has the password of a user, or begins with a space, as a line
   * with another secret should.
   */
  add(line: string): void {
    if (line.trim() === '' || line.startsWith(' ') || line === this.#lines.at(-1)) return;
    if (passwordOfUser.test(line)) return;
    this.#lines.push(line);
  }

  /** Writes the file. Resolves to an error message if that fails, because the shell works without a history. */
  async save(): Promise<string | null> {
    try {
      await mkdir(dirname(this.#file), { recursive: true, mode: 0o700 });
      const text = this.#lines.slice(-linesMax).map((line) => `${line}\n`);
      await writeFile(this.#file, text.join(''), { mode: 0o600 });
      return null;
    } catch (error) {
      return messageOf(error);
    }
  }
}

/** The path of the history: `$QUORATE_HISTORY`, or `quorate/history` in the user's state directory. */
export function historyFile({ environment }: Context): string {
  const state = environment['XDG_STATE_HOME'] || join(homeOf(environment), '.local', 'state');
  return environment['QUORATE_HISTORY'] || join(state, 'quorate', 'history');
}
