import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';
import { createServer, type TlsOptions, type TLSSocket } from 'node:tls';
import type { CertifiedKey } from '@quorate/certificates';
import { FakeMember } from './fake-member.ts';
import { SharedApi } from './shared-api.ts';

export type SecureFake = {
  /** As a URL. */
  readonly endpoint: string;
  readonly member: FakeMember;
  /** Whom the certificates of the connected clients are for, such as `CN=alice`. */
  readonly names: readonly (string | undefined)[];
  /** Breaks all connections. */
  readonly disconnect: () => void;
};

/** Starts a fake member that is reached by TLS. It ends with the test. */
export async function serveByTls(
  context: TestContext,
  { certificate: cert, key }: CertifiedKey,
  options: TlsOptions = {},
  api = new SharedApi(),
): Promise<SecureFake> {
  const member = await FakeMember.start(1n, api);
  const names: (string | undefined)[] = [];
  const sockets: TLSSocket[] = [];
  const server = createServer({ cert, key, ALPNProtocols: ['h2'], ...options });
  server.on('secureConnection', (socket: TLSSocket) => {
    names.push(socket.getPeerX509Certificate()?.subject);
    sockets.push(socket.on('error', () => socket.destroy()));
    member.accept(socket);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const disconnect = (): void => {
    for (const socket of sockets) socket.destroy();
  };
  context.after(async () => {
    disconnect();
    server.close();
    await member.stop();
  });
  const { port } = server.address() as AddressInfo;
  return { endpoint: `https://127.0.0.1:${port}`, member, names, disconnect };
}
