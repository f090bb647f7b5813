import type { CallOptions, QuorateClient } from '@quorate/client';
import type { ClientSource, ConnectionOptions } from './connection/connection.ts';
import type { Context } from './context.ts';
import { write, writeJson } from './output.ts';

export type JsonOption = { readonly json?: boolean };

/** The options of a command that sends requests and prints their result. */
export type RequestOptions = ConnectionOptions & JsonOption;

/** What a command works with: the streams of its command line, and the clients of the cluster. */
export class Invocation {
  readonly context: Context;
  readonly #clients: ClientSource;

  constructor(context: Context, clients: ClientSource) {
    this.context = context;
    this.#clients = clients;
  }

  /** Calls `work` with a client for these options. Ctrl-C in the shell cancels the calls that get `call`. */
  request<Result>(
    options: ConnectionOptions,
    work: (client: QuorateClient, call: CallOptions) => Promise<Result>,
  ): Promise<Result> {
    return this.#clients.use(options, this.context, (client) =>
      work(client, { signal: this.context.signal }),
    );
  }

  /** The options with which a request connects. In the shell, they include those of the shell. */
  withDefaults(options: ConnectionOptions): ConnectionOptions {
    return this.#clients.withDefaults?.(options) ?? options;
  }

  /** Opens another client, for example to a single member. The caller closes it. */
  open(options: ConnectionOptions): Promise<QuorateClient> {
    return this.#clients.open(options, this.context);
  }

  /** Prints a result: `value` with `--json`, and `text` otherwise. */
  print({ json }: JsonOption, value: unknown, text: string): Promise<void> {
    return json === true ? writeJson(this.context.stdout, value) : this.write(text);
  }

  write(text: string): Promise<void> {
    return write(this.context.stdout, text);
  }
}
