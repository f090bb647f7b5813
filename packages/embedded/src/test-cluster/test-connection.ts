import {
  type ConnectResult,
  type Credentials,
  failedStream,
  type MessageStream,
  type TransportFailure,
  type UnaryAttempt,
  type UnaryResult,
} from '@quorate/client';
import { type ClientSite, localFailure, SimulatedConnection } from '@quorate/simulator/cluster';
import { callText } from './call-text.ts';
import type { ProcessClock } from './process-clock.ts';
import { runsIn } from './process-globals.ts';
import type { World } from './world.ts';

/**
 * A simulated connection for the code of a test. Time passes while a call waits, calls are told in the story, and the
 * test is told if it uses the client of a process that it has killed.
 */
export class TestConnection extends SimulatedConnection {
  readonly #world: World;
  readonly #site: ClientSite;
  readonly #clock: ProcessClock;
  readonly #host: number;

  constructor(world: World, site: ClientSite, clock: ProcessClock, host: number, credentials: Credentials) {
    super(site, clock, host, credentials);
    this.#world = world;
    this.#site = site;
    this.#clock = clock;
    this.#host = host;
  }

  /** Also in a dead process, because its calls need no member. */
  override get isReady(): boolean {
    return !this.#site.life.alive || super.isReady;
  }

  override async connect(timeoutMs: number, signal: AbortSignal | undefined): Promise<ConnectResult> {
    return this.isReady ? 'ready' : this.#waitFor(super.connect(timeoutMs, signal));
  }

  override async unary(attempt: UnaryAttempt): Promise<UnaryResult> {
    const { life, name, cluster } = this.#site;
    if (!life.alive) return runsIn(this.#clock) ? never() : { ok: false, failure: this.#killed };
    if (!this.isReady) return super.unary(attempt);
    const result = await this.#waitFor(super.unary(attempt));
    const text = callText(attempt.path, attempt.body, result);
    if (text !== null)
      this.#world.trace.story(name, `asks ${cluster.at(this.#host)?.identity.name}: ${text}`);
    return result;
  }

  override openStream(path: string, requireLeader: boolean): MessageStream {
    if (this.#site.life.alive) return super.openStream(path, requireLeader);
    return runsIn(this.#clock) ? silentStream(failedStream(this.#killed)) : failedStream(this.#killed);
  }

  async #waitFor<Result>(work: Promise<Result>): Promise<Result> {
    const result = await this.#world.time.during(work);
    return this.#site.life.alive ? result : never();
  }

  get #killed(): TransportFailure {
    const details = `the process ${this.#site.name} was killed; after a restart it has another client`;
    return { ...localFailure('failed-precondition', details), isStated: true };
  }
}

/** A stream on which nothing arrives until it is cancelled. */
function silentStream(idle: MessageStream): MessageStream {
  const { promise, resolve } = Promise.withResolvers<null>();
  return {
    ...idle,
    cancel: () => resolve(null),
    // eslint-disable-next-line require-yield -- there is nothing to receive
    async *messages() {
      return promise;
    },
  };
}

/** The code of a killed process stops where it waits. */
async function never(): Promise<never> {
  return new Promise(() => undefined);
}
