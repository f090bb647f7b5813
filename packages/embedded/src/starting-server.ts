import { toError } from '@quorate/protocol/realms';
import { type RunningServer, type StartOptions, startServer } from '@quorate/server';
import type { ServerConfiguration } from '@quorate/server/configuration';
import type { Trouble } from './member-trouble.ts';

const waitingHint =
  'A new cluster needs all of its members, and a member without usable data needs a majority of the others. Await member.ready.';

/**
 * A server from the beginning of its start. With a cluster secret a start can wait for other members, which the program may
 * open only afterwards, so `openMember` resolves meanwhile.
 */
export class StartingServer {
  /** Null until the start is complete. */
  server: RunningServer | null = null;
  readonly ready: Promise<void>;
  /** Also resolves if the start fails. */
  readonly failed: Promise<Error>;
  readonly #configuration: ServerConfiguration;
  readonly #options: StartOptions;
  readonly #cancel = new AbortController();
  readonly #readiness = Promise.withResolvers<void>();
  readonly #failing = Promise.withResolvers<Error>();
  #ended: Promise<void> = Promise.resolve();
  /** The reason holds until there are other methods, which are those of a new member. */
  #wait: { readonly reason: string; readonly methods: unknown } | null = null;

  constructor(configuration: ServerConfiguration, options: StartOptions) {
    this.#configuration = configuration;
    this.#options = options;
    this.ready = this.#readiness.promise;
    this.failed = this.#failing.promise;
  }

  /** Starts. Resolves when the server runs or waits for others. Rejects like `startServer`. */
  async underWay(signal: AbortSignal | undefined): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const cancel = (): void => this.#cancel.abort();
    if (signal?.aborted === true) cancel();
    signal?.addEventListener('abort', cancel);
    const onWaiting = (reason: string): void => {
      this.#wait = { reason, methods: this.methods };
      if (this.#configuration.clusterSecret !== undefined) resolve();
    };
    const options = { ...this.#options, signal: this.#cancel.signal, onWaiting };
    this.#ended = startServer(this.#configuration, options).then(
      (server) => {
        this.server = server;
        void server.ready.then(this.#readiness.resolve);
        void server.failed.then(this.#failing.resolve);
        resolve();
      },
      (error: unknown) => {
        const failure = toError(error);
        if (!this.#cancel.signal.aborted) this.#failing.resolve(failure);
        reject(failure);
      },
    );
    await promise.finally(() => signal?.removeEventListener('abort', cancel));
  }

  get methods(): RunningServer['methods'] | null {
    return this.server?.methods ?? null;
  }

  get clientUrls(): readonly string[] {
    return this.server?.clientUrls ?? this.#configuration.listenClientUrls;
  }

  get waiting(): Trouble | null {
    if (this.#wait?.methods !== this.methods) return null;
    return { cause: `has not joined yet: ${this.#wait.reason}`, hint: waitingHint };
  }

  async close(): Promise<void> {
    this.#cancel.abort();
    await this.#ended;
    await this.server?.close();
  }
}
