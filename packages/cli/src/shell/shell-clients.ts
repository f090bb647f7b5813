import type { QuorateClient } from '@quorate/client';
import { clientVariables } from '../connection/client-variables.ts';
import {
  type ClientSource,
  ClientPerCommand,
  type ConnectionOptions,
  connectionOptionNames,
  explainingDenial,
} from '../connection/connection.ts';
import type { Context } from '../context.ts';

/**
 * Keeps the client of the last command open for the next command, so that the shell does not connect again for each
 * line. The options of the shell are the defaults for all its commands.
 */
export class ShellClients implements ClientSource, AsyncDisposable {
  readonly #defaults: ConnectionOptions;
  readonly #user: string | undefined;
  readonly #source = new ClientPerCommand();
  #kept: { readonly key: string; readonly client: QuorateClient } | null = null;

  constructor(defaults: ConnectionOptions, environment: Context['environment']) {
    this.#defaults = defaults;
    this.#user = defaults.user ?? (environment[clientVariables.user] || undefined);
  }

  async use<Result>(
    given: ConnectionOptions,
    context: Context,
    work: (client: QuorateClient) => Promise<Result>,
  ): Promise<Result> {
    const key = keyOf(this.withDefaults(given));
    if (this.#kept?.key !== key) {
      await this.#kept?.client.close();
      this.#kept = null;
      this.#kept = { key, client: await this.open(given, context) };
    }
    return explainingDenial(work(this.#kept.client), this.withDefaults(given), context);
  }

  open(given: ConnectionOptions, context: Context): Promise<QuorateClient> {
    return this.#source.open(this.withDefaults(given), context);
  }

  withDefaults(given: ConnectionOptions): ConnectionOptions {
    const { endpoints: _, ...others } = this.#defaults;
    // The password file of the shell's user must not make NAME:PASSWORD of another user a name.
    const isOtherUser = this.#user !== undefined && (given.user ?? this.#user) !== this.#user;
    return {
      ...(given.dataDir === undefined ? this.#defaults : others),
      ...(isOtherUser && { passwordFile: undefined }),
      ...given,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#kept?.client.close();
  }
}

/** The options of a command that concern its connection, as text. */
function keyOf(options: ConnectionOptions): string {
  return JSON.stringify(connectionOptionNames.map((name) => options[name]));
}
