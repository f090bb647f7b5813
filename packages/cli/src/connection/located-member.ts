import { type CallOptions, type ClusterMember, type QuorateClient, QuorateError } from '@quorate/client';
import { formatId } from '../format/units.ts';
import type { ConnectionOptions } from './connection.ts';

/** A member of the cluster, and where clients reach it. */
export type LocatedMember = {
  readonly member: ClusterMember;
  /** Its name, or its id until it has told the cluster its name. */
  readonly name: string;
  /** A URL or `host:port`. Null if the member cannot be asked. */
  readonly endpoint: string | null;
  /** Why it cannot be asked, or null. */
  readonly problem: string | null;
};

/**
 * Lists all members of the cluster, sorted by name. Any member can answer, even when no member leads. A member that has
 * just started may not have published its URLs yet: the endpoints of the client are asked for its id.
 *
 * If all endpoints of the client use TLS, members are asked only by TLS, because others could read the password.
 *
 * `options` are those of the client. With `--data-dir`, that directory's member is asked at its socket, because its client URL may need
 * certificates or lead nowhere from this machine.
 */
export async function locateMembers(
  client: QuorateClient,
  call: CallOptions,
  options: ConnectionOptions = {},
): Promise<readonly LocatedMember[]> {
  const members = await client.members({ ...call, serializable: true });
  const needsTls = client.endpoints.every((endpoint) => endpoint.startsWith('https:'));
  const urlOf = ({ clientUrls }: ClusterMember): string | undefined =>
    clientUrls.find((url) => (needsTls ? url.startsWith('https:') : !isSocket(url)));
  const prefersSocket = options.dataDir !== undefined && options.endpoints === undefined;
  const isComplete = !prefersSocket && members.every((member) => urlOf(member) !== undefined);
  const found = isComplete ? new Map<bigint, string>() : await identifyEndpoints(client, call);
  return members
    .map((member) => {
      const [advertised, given] = [urlOf(member), found.get(member.id)];
      const endpoint = (prefersSocket ? (given ?? advertised) : (advertised ?? given)) ?? null;
      return {
        member,
        name: member.name === '' ? formatId(member.id) : member.name,
        endpoint,
        problem: endpoint === null ? reasonForSilence(member) : null,
      };
    })
    .toSorted((left, right) => left.name.localeCompare(right.name));
}

/** Whether the member advertises no address for clients on other hosts. Embedded members need none. */
export function lacksClientAddress({ clientUrls }: ClusterMember): boolean {
  return clientUrls.every(isSocket);
}

function reasonForSilence({ clientUrls }: ClusterMember): string {
  if (clientUrls.length === 0)
    return 'the cluster does not know its client URLs: it has none, has never started, or has not reached the other members yet';
  const why = clientUrls.every(isSocket) ? 'which may be on another machine' : 'and is not asked without TLS';
  return `it advertises only ${clientUrls.join(', ')}, ${why}`;
}

/** The same path names another socket on each machine, so an advertised one is not used. */
function isSocket(url: string): boolean {
  return url.startsWith('unix');
}

/** Maps the ids of the members that answer to the client's endpoints. */
async function identifyEndpoints(
  client: QuorateClient,
  call: CallOptions,
): Promise<ReadonlyMap<bigint, string>> {
  const found = new Map<bigint, string>();
  const identify = async (endpoint: string): Promise<void> => {
    try {
      const { memberId } = await client.status(endpoint, call);
      found.set(memberId, endpoint);
    } catch (error) {
      // No member answers at this endpoint.
      if (!(error instanceof QuorateError)) throw error;
    }
  };
  await Promise.all(client.endpoints.map(identify));
  return found;
}
