/** The addresses and the data directory of one member of any system. */
export type MemberPlan = {
  readonly name: string;
  /** Where it listens. */
  readonly clientUrl: string;
  readonly peerUrl: string;
  /** Where clients and other members reach it: the same URLs, or proxies before them. */
  readonly advertisedClientUrl: string;
  readonly advertisedPeerUrl: string;
  readonly dataDirectory: string;
  /** Whether the member bootstraps the cluster or was added to a running one. */
  readonly clusterState: 'new' | 'existing';
};

export type Command = { readonly file: string; readonly args: readonly string[] };
