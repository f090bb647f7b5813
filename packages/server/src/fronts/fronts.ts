import { Api, FairPool } from '@quorate/api/internal';
import type { Clock } from '@quorate/replica';
import { normalizedUrl } from '../configuration/network-address.ts';
import type { FrontOption } from '../configuration/options.ts';
import { certifiedNameOf } from '../network/tls/certified-name.ts';
import { openClientPort } from './client-port.ts';
import type { Front, FrontContext, FrontOptions, OpenFront } from './front.ts';
import { openProbes } from './http/http-api.ts';
import { MemcachedServer } from './memcached/memcached-server.ts';

/** The front that serves the URLs of each option. Options with the same function share one front. */
const fronts: Readonly<Record<FrontOption, OpenFront>> = {
  listenClientUrls: openClientPort,
  listenClientHttpUrls: openClientPort,
  listenMetricsUrls: openProbes,
  memcachedUrl: (context) => new MemcachedServer(context),
};

/** The most connections of clients at a time. */
export const clientConnectionsMax = 16_384;
/** The most memory for requests that are under way, and for answers that were not read. */
const memoryMaxBytes = 768 * 1024 * 1024;

/** The API of a member, and those of its fronts that are in use. */
export class Fronts {
  readonly api: Api;
  readonly #context: FrontContext;
  readonly #opened = new Map<OpenFront, Front>();

  constructor(options: FrontOptions) {
    const logger = options.logger.child({ component: 'api' });
    this.api = new Api({ ...options, logger, certifiedNameOf, normalizePeerUrl: normalizedUrl });
    this.#context = {
      ...options,
      logger,
      api: this.api,
      memory: new FairPool({ size: memoryMaxBytes, connectionParts: 2 }),
      connections: new FairPool({ size: clientConnectionsMax, connectionParts: 1 }),
    };
  }

  /** Returns the front for the URLs of an option. The first call opens it. */
  open(option: FrontOption): Front {
    const open = fronts[option];
    const front = this.#opened.get(open) ?? open(this.#context);
    this.#opened.set(open, front);
    return front;
  }

  /** Stops the fronts, and lets running calls end: see `Api.drain`. */
  async drain(clock: Clock): Promise<void> {
    const drained = this.api.drain(clock);
    for (const front of this.#opened.values()) front.stop();
    await drained;
  }
}
