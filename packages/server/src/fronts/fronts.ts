import { Api, FairPool, shareWarning } from '@quorate/api';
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

/** A member's API, and the fronts that have been opened for it. */
export class Fronts {
  readonly api: Api;
  readonly #context: FrontContext;
  readonly #opened = new Map<OpenFront, Front>();

  constructor(options: FrontOptions) {
    const logger = options.logger.child({ component: 'api' });
    const { bytes, counts } = options.budget;
    const { clientCertAuth, clusterSecret, authToken, needsLoginFromNetwork } = options.configuration;
    const needsPasswords = !clientCertAuth && clusterSecret === undefined && authToken.kind === 'simple';
    const api = new Api({
      ...options,
      logger,
      authentication: { ...options.authentication, needsPasswords },
      certifiedNameOf,
      needsLoginFromNetwork,
      normalizePeerUrl: normalizedUrl,
      memoryMaxBytes: bytes.clients,
      poolSizes: { calls: counts.calls, streams: counts.streams },
    });
    const onShareUsed = shareWarning(
      { clock: options.clock, logger },
      'connections (one with TLS counts as four)',
    );
    const connections = new FairPool({ size: counts.connections, connectionParts: 1, onShareUsed });
    this.api = api;
    this.#context = { ...options, logger, api, connections };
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
