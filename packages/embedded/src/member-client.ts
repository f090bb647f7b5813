import {
  type Candidacy,
  type Connection,
  type Credentials,
  type Leader,
  networkConnector,
  ownershipCountsDowntime,
  parseEndpoint,
  QuorateClient,
  QuorateError,
  type Registration,
  type Watch,
} from '@quorate/client';
import { messageLimits } from './message-limits.ts';
import { MajorityCutoff } from './majority-cutoff.ts';
import type { OpenMemberOptions } from './member-options.ts';
import type { Trouble } from './member-trouble.ts';

const localAddress = 'this-process:1';

/** The member of a client: it runs in this process, or in the host of a shared directory. */
type ReachedMember = {
  readonly name: string;
  trouble(): Trouble | null;
  connect(credentials: Credentials): Connection;
};

export type MemberClientOptions = Pick<OpenMemberOptions, 'user' | 'clientTls' | 'members'> & {
  /** The URLs that the member announces to clients, and to its peers. */
  readonly clientUrls: readonly string[];
  readonly peerUrls: readonly string[];
};

/**
 * The client of an embedded member. It calls the member's API directly, or through the socket of a shared directory, and has to
 * log in like others. Only one-round-trip writes also go to the other members. Its errors say why the member cannot serve, and its loops end without an error when it is closed.
 */
export class MemberClient extends QuorateClient {
  readonly #member: ReachedMember;
  #isClosed = false;

  constructor(
    member: ReachedMember,
    { user, clientTls, members, clientUrls, peerUrls }: MemberClientOptions,
  ) {
    // A client whose endpoint has TLS ignores members without it, so it never sends in the clear what the member protects.
    const isSecure =
      clientTls !== undefined || [...clientUrls, ...peerUrls].some((url) => url.startsWith('https:'));
    const options = {
      endpoints: `${isSecure ? 'https' : 'http'}://${localAddress}`,
      ...messageLimits,
      // Such a member stops with the program, so nothing runs that could end the leases of a program that has crashed.
      [ownershipCountsDowntime]: members === undefined,
      ...(clientTls === undefined ? {} : { tls: clientTls }),
      ...(user === undefined ? {} : { user }),
    };
    const overNetwork = networkConnector(options);
    const isLocal = (address: string): boolean =>
      address === localAddress ||
      clientUrls.some((url) => /^https?:/.test(url) && parseEndpoint(url).address === address);
    super({
      ...options,
      connect: (endpoint, credentials) =>
        isLocal(endpoint.address) ? member.connect(credentials) : overNetwork(endpoint, credentials),
    });
    this.#member = member;
  }

  override async lead(...parameters: Parameters<QuorateClient['lead']>): Promise<Candidacy> {
    return lead(this, this.#member, parameters);
  }

  override async register(...parameters: Parameters<QuorateClient['register']>): Promise<Registration> {
    return register(this, this.#member, parameters);
  }

  override namespace(...parameters: Parameters<QuorateClient['namespace']>): QuorateClient {
    return withQuietEnds(super.namespace(...parameters), this.#member, () => this.#isClosed);
  }

  override watch(...parameters: Parameters<QuorateClient['watch']>): Watch {
    return super.watch(...parameters).endWithClient();
  }

  override observe(...parameters: Parameters<QuorateClient['observe']>): AsyncIterableIterator<Leader> {
    const leaders = super.observe(...parameters);
    return this.#isClosed ? leaders : untilClosed(leaders);
  }

  override close(): Promise<void> {
    this.#isClosed = true;
    return super.close();
  }
}

/** Lets the loops, candidacies and registrations of a namespace end like those of the member's client. */
function withQuietEnds(
  client: QuorateClient,
  member: ReachedMember,
  isParentClosed: () => boolean,
): QuorateClient {
  const plain = QuorateClient.prototype;
  let wasClosed = false;
  const isClosed = (): boolean => wasClosed || isParentClosed();
  const methods: Pick<QuorateClient, 'namespace' | 'lead' | 'register' | 'watch' | 'observe' | 'close'> = {
    namespace: (...parameters) => withQuietEnds(plain.namespace.apply(client, parameters), member, isClosed),
    lead: async (...parameters) => lead(client, member, parameters),
    register: async (...parameters) => register(client, member, parameters),
    watch: (...parameters) => plain.watch.apply(client, parameters).endWithClient(),
    observe: (...parameters) => {
      const leaders = plain.observe.apply(client, parameters);
      return isClosed() ? leaders : untilClosed(leaders);
    },
    close: () => {
      wasClosed = true;
      return plain.close.call(client);
    },
  };
  return Object.assign(client, methods);
}

async function lead(
  client: QuorateClient,
  member: ReachedMember,
  [name, work, ...rest]: Parameters<QuorateClient['lead']>,
): Promise<Candidacy> {
  const cutoff = new MajorityCutoff(member, rest[0]?.onError);
  return cutoff.limitClose(
    await QuorateClient.prototype.lead.call(client, name, cutoff.track(work), ...rest),
  );
}

async function register(
  client: QuorateClient,
  member: ReachedMember,
  parameters: Parameters<QuorateClient['register']>,
): Promise<Registration> {
  const cutoff = new MajorityCutoff(member, parameters[2]?.onError);
  return cutoff.limitClose(await QuorateClient.prototype.register.apply(client, parameters));
}

async function* untilClosed(leaders: AsyncIterable<Leader>): AsyncGenerator<Leader, void, undefined> {
  try {
    yield* leaders;
  } catch (error) {
    if (!(error instanceof QuorateError && error.code === 'client-closed')) throw error;
  }
}
