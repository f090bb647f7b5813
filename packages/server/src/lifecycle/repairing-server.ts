import { once } from 'node:events';
import { performance } from 'node:perf_hooks';
import type { ApiMethod } from '@quorate/api';
import { isError, toError } from '@quorate/protocol/realms';
import { isStateDamage, type Logger, type ReplicaStatus } from '@quorate/replica';
import type { Loss } from './joining/replace-member.ts';
import type { RunningServer } from './running-server.ts';

/** After this time without damage, in milliseconds, the count of repairs is reset. */
const stableAfterMs = 60_000;
const repairsMax = 3;

/** Starts the member. After a `loss`, starts a new member in its place. Aborting the signal cancels the start. */
type Start = (signal: AbortSignal | undefined, loss: Loss | null) => Promise<RunningServer>;

export type RepairingServerOptions = {
  readonly logger: Logger;
  /** Cancels the first start when aborted. It does not affect repairs, which `close` cancels. */
  readonly signal?: AbortSignal | undefined;
  /** Returns the loss that caused a failure if a new member should replace this one, else null. Default: never. */
  readonly lossOf?: (failure: Error) => Loss | null;
};

/**
 * A server that restarts its member when the state machine is damaged. The restart rebuilds the state machine from the
 * log and from other members. A member whose log is unusable may restart as a new member. Clients lose their
 * connections during a restart.
 */
export class RepairingServer implements RunningServer {
  readonly ready: Promise<void>;
  /** Resolves when the member has stopped and a restart would not help. */
  readonly failed: Promise<Error>;
  readonly #start: Start;
  readonly #options: RepairingServerOptions;
  readonly #readiness = Promise.withResolvers<void>();
  readonly #failing = Promise.withResolvers<Error>();
  readonly #closing = new AbortController();
  readonly #supervision: Promise<void>;
  #server: RunningServer;
  #closed: Promise<void> | null = null;

  /** Rejects with the error of `start`, unless a second start succeeds. */
  static async open(start: Start, options: RepairingServerOptions): Promise<RepairingServer> {
    return new RepairingServer(await startRepaired(start, options, null), start, options);
  }

  private constructor(server: RunningServer, start: Start, options: RepairingServerOptions) {
    this.#server = server;
    this.#start = start;
    this.#options = options;
    this.ready = this.#readiness.promise;
    this.failed = this.#failing.promise;
    this.#supervision = this.#supervise();
  }

  get clientUrls(): readonly string[] {
    return this.#server.clientUrls;
  }

  get metricsUrls(): readonly string[] {
    return this.#server.metricsUrls;
  }

  get memcachedUrls(): readonly string[] {
    return this.#server.memcachedUrls;
  }

  get peerUrls(): readonly string[] {
    return this.#server.peerUrls;
  }

  get methods(): ReadonlyMap<string, ApiMethod> {
    return this.#server.methods;
  }

  status(): ReplicaStatus {
    return this.#server.status();
  }

  /** @internal */
  async readMetrics(): Promise<string> {
    return this.#server.readMetrics();
  }

  peers(): ReturnType<RunningServer['peers']> {
    return this.#server.peers();
  }

  memberAttributes(): ReturnType<RunningServer['memberAttributes']> {
    return this.#server.memberAttributes();
  }

  versionObstacle(): string | null {
    return this.#server.versionObstacle();
  }

  async close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async #close(): Promise<void> {
    this.#closing.abort();
    await this.#supervision;
    await this.#server.close();
  }

  async #supervise(): Promise<void> {
    const { signal } = this.#closing;
    const closing = once(signal, 'abort').then(() => null);
    for (let repairs = 0; ; repairs += 1) {
      void this.#server.ready.then(this.#readiness.resolve);
      const startedMs = performance.now();
      const failure = await Promise.race([this.#server.failed, closing]);
      if (failure === null) return;
      if (performance.now() - startedMs > stableAfterMs) repairs = 0;
      const loss = this.#options.lossOf?.(failure) ?? null;
      if ((loss === null && !isStateDamage(failure)) || repairs >= repairsMax) {
        this.#failing.resolve(failure);
        return;
      }
      if (loss === null) this.#options.logger.warn({}, 'restarting to repair the state machine');
      try {
        await this.#closeDamaged();
        this.#server = await startRepaired(this.#start, { ...this.#options, signal }, loss);
      } catch (error) {
        if (!signal.aborted) this.#failing.resolve(toError(error));
        return;
      }
    }
  }

  /**
   * A damaged member may fail to close. The repair continues anyway: if the restart needs a resource that is still
   * open, the restart fails.
   */
  async #closeDamaged(): Promise<void> {
    try {
      await this.#server.close();
    } catch (error) {
      this.#options.logger.warn({ err: error }, `could not close everything: ${String(error)}`);
    }
  }
}

/** Starts a second time if the first start has quarantined a damaged state machine, or has found a loss. */
async function startRepaired(
  start: Start,
  { logger, signal, lossOf }: RepairingServerOptions,
  known: Loss | null,
): Promise<RunningServer> {
  try {
    return await start(signal, known);
  } catch (error) {
    if (!isError(error)) throw error;
    const loss = known === null ? (lossOf?.(error) ?? null) : null;
    if (loss === null) {
      if (!isStateDamage(error.cause ?? error)) throw error;
      logger.warn({}, 'restarting to repair the state machine');
    }
    return start(signal, loss);
  }
}
