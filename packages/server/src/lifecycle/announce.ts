import type { Logger, ReplicaStatus } from '@quorate/replica';
import type { MemoryBudget } from '../configuration/memory-budget.ts';
import { parseUrl } from '../configuration/network-address.ts';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';
import type { Ports } from './ports.ts';

/** Logs that the member is ready, in etcd's words, because scripts wait for these messages. */
export function announceReady(clientUrls: readonly string[], logger: Logger): void {
  logger.info({ clientUrls }, 'ready to serve client requests');
  for (const url of clientUrls) {
    logger.info(
      { traffic: 'grpc+http', address: url.replace(/^\w+:\/\//, '') },
      parseUrl(url).isSecure
        ? 'serving client traffic securely'
        : 'serving client traffic insecurely; this is strongly discouraged!',
    );
  }
}

/** Logs the identity, the addresses and security warnings. */
export function announce(
  configuration: ServerConfiguration,
  { memberId, clusterId, configuration: inForce }: ReplicaStatus,
  ports: Ports,
  { logger, budget }: { readonly logger: Logger; readonly budget: MemoryBudget },
): void {
  const members = inForce.addresses;
  const clientUrls = ports.listenClientUrls.urls;
  const peerUrls = ports.listenPeerUrls.urls;
  const { name, dataDir, engine, replication } = configuration;
  const memoryBudgetBytes = budget.totalBytes;
  const id = memberId.toString(16);
  const cluster = clusterId.toString(16);
  logger.info(
    { id, cluster, members: members.length, dataDir, engine, replication, memoryBudgetBytes },
    `member ${name} (${id})${members.length === 0 ? '' : ` of ${members.length}`} in cluster ${cluster}; data in ${dataDir}, engine ${engine}, replication ${replication}, memory budget ${Math.round(memoryBudgetBytes / 2 ** 20)} MiB`,
  );
  const listed = (urls: readonly string[]): string => urls.join(', ') || 'no port';
  logger.info(
    { clientUrls, peerUrls },
    `listening for clients on ${listed(clientUrls)} and for members on ${listed(peerUrls)}`,
  );
  for (const url of configuration.plaintextUrls) {
    const remedy = 'make certificates with "quorate certs create", unless you trust the network completely';
    logger.warn(
      { url },
      `INSECURE: ${url} has no TLS: anyone on the network can read and change everything; ${remedy}`,
    );
  }
}
