import type { CleanupStack, Clock, Logger } from '@quorate/replica';
import type { MemoryBudget } from '../configuration/memory-budget.ts';
import { type FrontOption, frontOptions, options } from '../configuration/options.ts';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';
import { DescriptorReserve } from '../network/listen/descriptor-reserve.ts';
import { Listener } from '../network/listen/listener.ts';
import type { MemberSecurity } from '../network/member-security.ts';
import { descriptorLimit } from '../platform/descriptor-limit.ts';

/** The most connections per port, by the option that has the URLs. */
const connectionMaxima: Readonly<Record<string, number>> = { listenPeerUrls: 1_024, listenMetricsUrls: 128 };
/** How many connections of these options may use the reserve of file descriptors. Clients get none of it. */
const reserveShares: Readonly<Record<string, number>> = { listenPeerUrls: 24, listenMetricsUrls: 4 };
/** How long connections may take to end by themselves when the server closes, in milliseconds. */
const closeGraceMs = 2_000;

/** The listeners of a member, by the option that has their URLs. */
export type Ports = Readonly<Record<FrontOption | 'listenPeerUrls', Listener>>;

type PortsHost = {
  readonly security: MemberSecurity;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly budget: MemoryBudget;
};

/** Listens on all URLs of the member, until `parts` is closed. Connections wait until their listener's `serve`. */
export async function takePorts(
  configuration: ServerConfiguration,
  { security, clock, logger, budget }: PortsHost,
  parts: CleanupStack,
): Promise<Ports> {
  const { listenClientUrls, listenClientHttpUrls } = configuration;
  const otherUrls = listenClientHttpUrls.filter((url) => !listenClientUrls.includes(url));
  const urls = { ...configuration, listenClientHttpUrls: otherUrls };
  const ports: Partial<Record<keyof Ports, Listener>> = {};
  const limit = descriptorLimit();
  for (const key of [...frontOptions, 'listenPeerUrls'] as const) {
    // The port for metrics has no HTTP/2.
    const protocols = key === 'listenMetricsUrls' ? ['http/1.1'] : undefined;
    const option = options[key].name;
    const listener = await Listener.open({
      urls: urls[key] ?? [],
      option,
      siblings: Object.values(ports),
      connectionsMax: connectionMaxima[key] ?? budget.counts.connections,
      reserve: new DescriptorReserve({ limit, share: reserveShares[key] ?? 0, option, clock, logger }),
      tls: key === 'listenPeerUrls' ? security.acceptPeers() : security.acceptClients(protocols),
      clock,
    });
    ports[key] = parts.adopt(listener, async () => listener.close(clock, closeGraceMs));
  }
  return ports as Ports;
}
