import { createInterface, type Interface } from 'node:readline';
import type { Input, Output } from '../context.ts';
import { TextStream } from './text-stream.ts';

export type LineReaderOptions = {
  readonly input: Input;
  /** Receives the prompts if the input is a terminal. */
  readonly output: Output;
  /** Lines that were typed earlier, newest first. */
  readonly history?: readonly string[];
  /** Completes the line up to the cursor. Returns the candidates and the part that they replace. */
  readonly complete?: (line: string) => [string[], string];
};

/** Reads lines on request, from a terminal or from a pipe. */
export class LineReader {
  readonly #interface: Interface;
  readonly #isTerminal: boolean;
  readonly #lines: string[] = [];
  #waiter: ((line: string | null) => void) | null = null;
  #ended = false;

  constructor({ input, output, history = [], complete }: LineReaderOptions) {
    this.#isTerminal = input.isTTY === true;
    const script = this.#isTerminal ? null : input.pipe(new TextStream());
    if (script !== null) input.once('error', (error) => script.destroy(error));
    this.#interface = createInterface({
      input: script ?? input,
      ...(this.#isTerminal ? { output } : {}),
      terminal: this.#isTerminal,
      history: [...history],
      historySize: 1_000,
      removeHistoryDuplicates: true,
      crlfDelay: Number.POSITIVE_INFINITY,
      ...(complete === undefined ? {} : { completer: complete }),
    });
    this.#interface.on('line', (line) => this.#take(line));
    this.#interface.on('close', () => {
      if (script !== null) input.unpipe(script);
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
    if (this.#isTerminal) {
      this.#interface.setPrompt(prompt);
      this.#interface.prompt();
    } else {
      this.#interface.resume();
    }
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
    // Pause a pipe until the next request, so that few lines wait in memory.
    if (!this.#isTerminal) this.#interface.pause();
  }
}
