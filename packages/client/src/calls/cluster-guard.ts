import { grpcStatus, localStatus } from '@quorate/grpc/client';
import type { Endpoint } from '../transport/endpoint.ts';
import { otherCluster, toFailure, type TransportFailure } from '../transport/transport-failure.ts';
import type { Login } from './login.ts';

/** The number of former clusters that a client remembers. */
const formerMax = 64;

/** See `checkExpectedCluster` of the API. */
const restoredPattern = /cluster ([0-9a-f]{1,16}), not to \w+; it was restored(?: from (.*))?$/;

/**
 * Keeps a client with the cluster that answered it first. Requests name that cluster, and a member of another one refuses them.
 *
 * The client moves on to a cluster that was restored from its own, or that was restored from anything and answers at an endpoint
 * where its own did. etcd and earlier releases refuse nothing and tell no origin, so for them the endpoint alone decides. A client
 * never returns to a cluster that it has left.
 */
export class ClusterGuard {
  readonly #login: Login;
  /** The endpoints at which the client's cluster, or a former one, has answered. */
  readonly #proven = new WeakSet<Endpoint>();
  #former: readonly bigint[] = [];

  constructor(login: Login) {
    this.#login = login;
  }

  /**
   * Returns null if an answer of this cluster may be used, and else the failure that replaces it. `named` is the cluster that the
   * request named: it is 0n for those that were sent before the first answer.
   */
  check(endpoint: Endpoint, clusterId: bigint, named = this.#login.clusterId): TransportFailure | null {
    if (clusterId === 0n) return null;
    const own = (this.#login.clusterId ||= clusterId);
    if (clusterId !== own && named === own && this.#proven.has(endpoint)) this.#follow(endpoint, clusterId);
    if (clusterId === this.#login.clusterId) {
      this.#proven.add(endpoint);
      return null;
    }
    const message = `${otherCluster} ${clusterId.toString(16)}, not to ${own.toString(16)}`;
    return toFailure(localStatus(grpcStatus.unavailable, message));
  }

  /** Follows the cluster of a member that has refused a request, if it succeeds the client's own. */
  noteFailure(endpoint: Endpoint, { details }: TransportFailure): void {
    const match = details.startsWith(otherCluster) ? restoredPattern.exec(details) : null;
    if (match === null) return;
    const isSuccessor = match[2]?.split(', ').includes(this.#login.clusterId.toString(16)) === true;
    if (isSuccessor || this.#proven.has(endpoint)) this.#follow(endpoint, BigInt(`0x${match[1]}`));
  }

  #follow({ address }: Endpoint, clusterId: bigint): void {
    const own = this.#login.clusterId;
    if (clusterId === own || this.#former.includes(clusterId)) return;
    this.#former = [...this.#former, own].slice(-formerMax);
    this.#login.clusterId = clusterId;
    process.emitWarning(
      `cluster ${own.toString(16)} was restored or replaced; the client now uses cluster ${clusterId.toString(16)} at ${address}, which may lack earlier writes`,
      { type: 'QuorateWarning', code: 'QUORATE_CLUSTER_CHANGED' },
    );
  }
}
