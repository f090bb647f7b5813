import type { TlsOptions } from '@quorate/client';

/** How the clients of a load get access to a cluster. Threads receive copies, so the password is a text. */
export type ClusterAccess = {
  readonly requestMaxBytes?: number;
  readonly responseMaxBytes?: number;
  readonly tls?: TlsOptions;
  readonly user?: { readonly name: string; readonly password: string };
};
