import { QuorateError } from '@quorate/client';
import type { Command } from 'commander';
import { CliError } from '../cli-error.ts';
import type { ClientSource } from '../connection/connection.ts';
import type { Context } from '../context.ts';
import { toWord, type Word } from '../text/words.ts';
import { childNamed } from './completion.ts';

/** The number of keys that a Tab offers at most, and the time limit of the request for them in milliseconds. */
const keysMax = 100;
const requestTimeoutMs = 1_000;

/** Shown after the keys if there are more. It also keeps readline from completing the prefix of the shown keys. */
const moreMark = '...';

/** Completes keys. The request to the cluster runs in the background, so that the user can go on typing. */
export class KeyCompletion {
  readonly #clients: ClientSource;
  readonly #context: Context;
  /** The keys that the last request found for a line. They are used once: the next Tab sends a new request. */
  #found: { readonly line: string; readonly keys: readonly string[] } | null = null;
  #request = new AbortController();

  constructor(clients: ClientSource, context: Context) {
    this.#clients = clients;
    this.#context = context;
  }

  /**
   * Returns the keys that begin with the last word of a line, as words of the shell. If they are not known yet, returns
   * none, requests them, and calls `pressTabAgain` when they have arrived.
   */
  complete(line: string, { bytes }: Word, pressTabAgain: () => void): readonly string[] {
    const found = this.#found;
    this.#found = null;
    if (found?.line === line) return found.keys;
    this.#request.abort();
    this.#request = new AbortController();
    void this.#find(bytes, this.#request.signal).then((keys) => {
      if (keys.length === 0) return;
      this.#found = { line, keys };
      pressTabAgain();
    });
    return [];
  }

  async #find(prefix: Uint8Array, signal: AbortSignal): Promise<readonly string[]> {
    const options = {
      limit: keysMax,
      keysOnly: true,
      serializable: true,
      timeoutMs: requestTimeoutMs,
      signal,
    };
    try {
      const { items, more } = await this.#clients.use({}, this.#context, (client) =>
        client.rangePage({ prefix }, options),
      );
      const words = items.map(({ key }) => `${toWord(key)} `);
      return more ? [...words, moreMark] : words;
    } catch (error) {
      // The Tab then offers nothing. The next command reports the error.
      if (error instanceof QuorateError || error instanceof CliError) return [];
      throw error;
    }
  }
}

/** Whether the last word is an argument that the command declares as a key. */
export function endsInKey(program: Command, words: readonly Word[]): boolean {
  let command = program;
  let position = 0;
  let isValue = false;
  const isOption = ({ text, isQuoted }: Word): boolean => !isQuoted && text.startsWith('-');
  for (const word of words.slice(0, -1)) {
    if (command.commands.length > 0) {
      const child = childNamed(command, word.text);
      if (child === undefined) return false;
      command = child;
    } else if (isValue) {
      isValue = false;
    } else if (isOption(word)) {
      const option = command.options.find(({ short, long }) => [short, long].includes(word.text));
      isValue = option?.required === true;
    } else {
      position += 1;
    }
  }
  const last = words.at(-1);
  if (isValue || last === undefined || isOption(last)) return false;
  return ['key', 'end'].includes(command.registeredArguments[position]?.name() ?? '');
}
