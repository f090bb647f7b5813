import { backoffDelayMs, type BackoffPolicy } from '../backoff.ts';
import type { Settings } from '../client-options.ts';
import type { EndpointSet, Route } from './endpoint-set.ts';
import type { Pauses } from './pauses.ts';
import { probe, probedKey } from './probe.ts';
import { inBackground } from '../diagnostics/call-context.ts';

/** How long to wait for the probe of the old connection before opening a new connection. */
const headStartMs = 100;
/** The backoff between the starts of two checks. It is reset after `calmMs` without a check. */
const intervals: BackoffPolicy = { baseMs: 250, maxMs: 1_000 };
const calmMs = 5_000;

/**
 * Replaces a silent or failing connection with a new connection to the same endpoint, which a load balancer may route
 * to another member.
 *
 * A check probes the old connection, and then a new one. The new connection wins only if it is served while the old one
 * is not, so neither a slow request nor a busy cluster causes a replacement. A client runs one check at a time.
 */
export class RouteRepair {
  /** The key that probes read. Once the client has a namespace, the key lies in the most recently created namespace. */
  probedKey: Uint8Array = probedKey;
  readonly #settings: Settings;
  readonly #endpoints: EndpointSet;
  readonly #pauses: Pauses;
  /** The routes that are being checked or wait for a check, each with its `served` count when it became a suspect. */
  readonly #suspects = new Map<Route, number>();
  #candidate: Route | null = null;
  #checks = 0;
  #nextCheckMs = Number.NEGATIVE_INFINITY;

  constructor(settings: Settings, endpoints: EndpointSet, pauses: Pauses) {
    this.#settings = settings;
    this.#endpoints = endpoints;
    this.#pauses = pauses;
  }

  /** Checks a route in the background, unless another route is healthy and can take the calls. */
  suspect(route: Route): void {
    if (route.connection.isReplaceable !== true || this.#suspects.has(route)) return;
    // After the loss of a connection, the retry opens a new one anyway.
    if (!route.connection.isReady && !route.health.hasLastingTrouble) return;
    this.#suspects.set(route, route.health.served);
    if (this.#suspects.size === 1) void inBackground('connection', () => this.#checkAll());
  }

  close(): void {
    this.#candidate?.connection.close();
  }

  #needsRepair(route: Route): boolean {
    if (this.#pauses.isClosed || route.isRetired) return false;
    if (route.health.served !== this.#suspects.get(route)) return false;
    return this.#endpoints.routes.every((other) => other === route || other.health.state !== 'healthy');
  }

  async #checkAll(): Promise<void> {
    const { clock, random } = this.#settings;
    for (const route of this.#suspects.keys()) {
      const waitMs = this.#nextCheckMs - clock.nowMs();
      if (waitMs > 0 && this.#needsRepair(route)) await this.#pauses.wait(waitMs);
      if (this.#needsRepair(route)) {
        this.#checks = waitMs < -calmMs ? 1 : this.#checks + 1;
        this.#nextCheckMs = clock.nowMs() + backoffDelayMs(this.#checks, intervals, random);
        await this.#check(route);
      }
      this.#suspects.delete(route);
    }
  }

  async #check(route: Route): Promise<void> {
    const probed = new AbortController();
    void probe(route.connection, this.probedKey).then((found) => {
      route.health.noteProbe(found);
      probed.abort();
    });
    await this.#pauses.wait(headStartMs, probed.signal);
    if (!this.#needsRepair(route)) return;
    const candidate = (this.#candidate = this.#endpoints.newRoute(route.endpoint));
    await candidate.connection.connect(this.#settings.connectTimeoutMs, undefined);
    const isBetter =
      (await probe(candidate.connection, this.probedKey)) !== 'fails' && this.#needsRepair(route);
    this.#candidate = null;
    if (!isBetter) return candidate.connection.close();
    candidate.health.noteServed();
    route.health.noteReplaced();
    this.#endpoints.replace(route, candidate);
    this.#pauses.endBackoffs();
  }
}
