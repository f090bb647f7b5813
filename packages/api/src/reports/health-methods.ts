import { health, healthService } from '@quorate/protocol';
import { ApiError } from '../errors/api-error.ts';
import { type HandledMethod, serverStream, unary } from '../method.ts';
import type { StreamContext } from '../calls/stream-context.ts';

type ServingStatus = health.HealthCheckResponse_ServingStatus;
const { SERVING, NOT_SERVING, SERVICE_UNKNOWN } = health.HealthCheckResponse_ServingStatus;

/**
 * gRPC's standard health check. A member without a leader is healthy, because it still answers serializable reads.
 * Clients that need a leader send the metadata `hasleader`.
 */
export class HealthMethods {
  readonly #services: ReadonlySet<string>;
  readonly #stopped = new AbortController();

  /** `services` are the known names. The empty name, which means all services, is always known. */
  constructor(services: readonly string[]) {
    this.#services = new Set(['', ...services]);
  }

  /** Tells watching clients that the server stops, and ends their streams. */
  stop(): void {
    this.#stopped.abort();
  }

  methods(): readonly HandledMethod[] {
    return [
      unary(healthService.methods.check, async ({ service }) => {
        if (!this.#services.has(service))
          throw new ApiError('not-found', `unknown service ${service}`, 'none');
        return { status: this.#status() };
      }),
      serverStream(healthService.methods.watch, ({ service }, context) => this.#watch(service, context)),
    ];
  }

  #status(): ServingStatus {
    return this.#stopped.signal.aborted ? NOT_SERVING : SERVING;
  }

  async *#watch(service: string, context: StreamContext): AsyncGenerator<health.HealthCheckResponse> {
    if (!this.#services.has(service)) {
      yield { status: SERVICE_UNKNOWN };
      return;
    }
    yield { status: this.#status() };
    const end = AbortSignal.any([this.#stopped.signal, context.signal]);
    if (!end.aborted) {
      await new Promise((resolve) => {
        end.addEventListener('abort', resolve, { once: true });
      });
    }
    if (!context.signal.aborted) yield { status: NOT_SERVING };
  }
}
