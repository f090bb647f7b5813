import { unmocked, withSocketPath } from '@quorate/grpc/socket-path';
import type { Endpoint } from './endpoint.ts';

type SocketAddress = { readonly path: string } | { readonly host: string; readonly port: number };

/**
 * Calls `connect` with the options that `net.connect` or `tls.connect` needs for an endpoint. The callback must start
 * connecting before it returns.
 */
export function withAddress<Result>(endpoint: Endpoint, connect: (address: SocketAddress) => Result): Result {
  const { path, host, ip = host, port } = endpoint;
  return unmocked(() =>
    path === undefined
      ? connect({ host: ip, port })
      : withSocketPath(path, (short) => connect({ path: short })),
  );
}
