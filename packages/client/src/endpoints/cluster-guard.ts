import { grpcStatus, localStatus } from '@quorate/grpc/client';
import type { Endpoint } from '../transport/endpoint.ts';
import { otherCluster, toFailure, type TransportFailure } from '../transport/transport-failure.ts';
import type { Login } from '../sessions/login.ts';

/** A timeline of a cluster, as a response header names it. etcd reports no history id. */
export type Timeline = { readonly clusterId: bigint; historyId?: bigint | undefined };

/** What requests name before the first answer. */
export const noHistory: Timeline = { clusterId: 0n, historyId: undefined };

/** The number of former timelines that a client remembers. */
const formerMax = 64;

/** See `checkExpectedCluster` of the API. */
const restoredPattern =
  /cluster ([0-9a-f]{1,16})(?: with history ([0-9a-f]{1,16}))?, not to [\w ]+; it was restored(?: from (.*))?$/;

/** Whether two timelines differ in an id that both have. */
export function areDifferent(one: Timeline, other: Timeline): boolean {
  if (one.clusterId === 0n || other.clusterId === 0n) return false;
  if (one.clusterId !== other.clusterId) return true;
  return one.historyId !== undefined && other.historyId !== undefined && one.historyId !== other.historyId;
}

/**
 * Pins a client to the timeline that answered it first. Requests name its cluster id and its history id, and a member
 * of another timeline refuses them. A cluster that is upgraded gets its history id later, and the first answer with
 * that id sets it.
 *
 * The client moves to another cluster in two cases: that cluster was restored from the client's cluster, or it was
 * restored from any source and answers at an endpoint where the client's cluster did. etcd refuses nothing and reports
 * no origin, so there the endpoint alone decides. A client never returns to a timeline that it has left.
 */
export class ClusterGuard {
  readonly #login: Login;
  /** The endpoints at which the client's timeline, or a former one, has answered. */
  readonly #proven = new WeakSet<Endpoint>();
  #former: readonly Timeline[] = [];
  #current = noHistory;
  #moves = 0;
  #generation = 0;

  constructor(login: Login) {
    this.#login = login;
  }

  /**
   * Rises with the first answer of a timeline to which the client has moved. Leases, client sessions and the revisions of
   * watches are valid only in the generation in which they began.
   */
  get generation(): number {
    return this.#generation;
  }

  /** What a request names if it is sent now. */
  get current(): Timeline {
    const { clusterId, historyId } = this.#login;
    if (this.#current.clusterId !== clusterId || this.#current.historyId !== historyId)
      this.#current = { clusterId, historyId };
    return this.#current;
  }

  /**
   * Returns null if an answer with this header may be used, and else the failure that replaces it. `named` is what the
   * request named. The results of operations do not repeat a history id that their stream has named, so this method
   * adds the id to the header.
   */
  check(endpoint: Endpoint, header: Timeline | undefined, named = this.current): TransportFailure | null {
    if (header === undefined || header.clusterId === 0n) return null;
    const login = this.#login;
    const own = (login.clusterId ||= header.clusterId);
    if (header.clusterId === named.clusterId) header.historyId ??= named.historyId;
    else if (named.clusterId === own && this.#proven.has(endpoint)) this.#follow(endpoint, header);
    if (areDifferent(header, login)) {
      const message = `${otherCluster} ${describe(header)}, not to ${describe(login)}`;
      return toFailure(localStatus(grpcStatus.unavailable, message));
    }
    login.historyId ??= header.historyId;
    this.#generation = this.#moves;
    this.#proven.add(endpoint);
    return null;
  }

  /** Follows the timeline of a member that has refused a request, if that timeline is a successor of the client's. */
  noteFailure(endpoint: Endpoint, { details }: TransportFailure): void {
    const match = details.startsWith(otherCluster) ? restoredPattern.exec(details) : null;
    if (match === null) return;
    const [, cluster, history, sources] = match;
    const isSuccessor = sources?.split(', ').includes(this.#login.clusterId.toString(16)) === true;
    if (!isSuccessor && !this.#proven.has(endpoint)) return;
    const historyId = history === undefined ? undefined : BigInt(`0x${history}`);
    this.#follow(endpoint, { clusterId: BigInt(`0x${cluster}`), historyId });
  }

  #follow({ address }: Endpoint, next: Timeline): void {
    const login = this.#login;
    const own = this.current;
    const known = [...this.#former, own];
    if (!known.every((each) => areDifferent(each, next))) return;
    this.#former = known.slice(-formerMax);
    this.#moves += 1;
    login.clusterId = next.clusterId;
    login.historyId = next.historyId;
    process.emitWarning(
      `cluster ${describe(own)} was restored or replaced; the client now uses cluster ${describe(next)} at ${address}, which may lack earlier writes`,
      { type: 'QuorateWarning', code: 'QUORATE_CLUSTER_CHANGED' },
    );
  }
}

function describe({ clusterId, historyId }: Timeline): string {
  return clusterId.toString(16) + (historyId === undefined ? '' : ` with history ${historyId.toString(16)}`);
}
