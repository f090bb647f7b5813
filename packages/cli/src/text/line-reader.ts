import { createInterface, type Interface } from 'node:readline';
import type { Input, Output } from '../context.ts';

export type LineReaderOptions = {
  readonly input: Input;
  /** Receives the prompts. */
  readonly output: Output;
  /** Lines that were typed earlier, newest first. */
  readonly history?: readonly string[];
  /** Completes the line up to the cursor. Returns the candidates and the part that they replace. */
  readonly complete?: (line: string) => [string[], string];
};

/** Reads lines from a terminal, on request. */
export class LineReader {
  readonly #interface: Interface;
  readonly #lines: string[] = [];
  #waiter: ((line: string | null) => void) | null = null;
  #ended = false;

  constructor({ input, output, history = [], complete }: LineReaderOptions) {
    this.#interface = createInterface({
      input,
      output,
      terminal: true,
      history: [...history],
      historySize: 1_000,
      removeHistoryDuplicates: true,
      crlfDelay: Number.POSITIVE_INFINITY,
      ...(complete === undefined ? {} : { completer: complete }),
    });
    this.#interface.on('line', (line) => this.#take(line));
    this.#interface.on('close', () => {
      this.#ended = true;
      this.#waiter?.(null);
      this.#waiter = null;
    });
  }

  /** Resolves to the next line, or to null at the end of input. Call it again only after it has resolved. */
  ask(prompt: string): Promise<string | null> {
    const line = this.#lines.shift();
    if (line !== undefined) return Promise.resolve(line);
    if (this.#ended) return Promise.resolve(null);
    const next = new Promise<string | null>((resolve) => {
      this.#waiter = resolve;
    });
    this.#interface.setPrompt(prompt);
    this.#interface.prompt();
    return next;
  }

  /** Sets the function that Ctrl-C calls. Without one, Ctrl-C ends the process. */
  onInterrupt(callback: () => void): void {
    this.#interface.on('SIGINT', callback);
  }

  /** Repeats the completion if the user has not changed the line, because more candidates are known now. */
  pressTab(line: string): void {
    const { line: typed, cursor } = this.#interface;
    if (this.#waiter === null || typed.slice(0, cursor) !== line) return;
    this.#interface.write(null, { name: 'tab' });
  }

  /** Deletes the text that was typed, and prompts again. */
  discardLine(): void {
    this.#interface.write(null, { ctrl: true, name: 'u' });
    this.#interface.prompt();
  }

  close(): void {
    this.#interface.close();
  }

  #take(line: string): void {
    const waiter = this.#waiter;
    this.#waiter = null;
    if (waiter !== null) waiter(line);
    else this.#lines.push(line);
  }
}
