import { connect, isIP, type Socket } from 'node:net';
import { clearTimeout, setTimeout } from 'node:timers';
import { codeOf } from '@quorate/protocol/realms';
import { type ConnectionProblem, speaksNoTls, speaksTls } from './connection-problem.ts';
import type { Endpoint } from './endpoint.ts';
import { withAddress } from './socket-address.ts';

const probeMaxMs = 2_000;

/** The preface of HTTP/2, and an empty SETTINGS frame (RFC 9113, section 3.4). */
const greeting = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0';
const settingsFrameType = 4;

/**
 * Finds out whether a TLS mismatch is why a server closed a connection without giving a reason. The probe connects the
 * opposite way: with TLS if the endpoint has none, and otherwise without. A member with the opposite setting answers,
 * whereas a proxy whose member is down does not. The probe sends no request and no credentials, so it need not verify
 * the server.
 */
export class TlsProbe {
  /** Resolves within two seconds: to the mismatch, or to null if there is no evidence of one. */
  readonly mismatch: Promise<ConnectionProblem | null>;
  readonly #socket: Socket;

  constructor(endpoint: Endpoint) {
    const { host, isSecure } = endpoint;
    const { promise, resolve } = Promise.withResolvers<ConnectionProblem | null>();
    if (isSecure) {
      this.#socket = withAddress(endpoint, (address) => connect(address));
      this.#socket.write(greeting);
      this.#socket.once('data', (bytes: Buffer) =>
        resolve(bytes[3] === settingsFrameType ? speaksNoTls : null),
      );
    } else {
      this.#socket = withAddress(endpoint, (address) =>
        process.getBuiltinModule('node:tls').connect({
          ...address,
          rejectUnauthorized: false,
          ...(isIP(host) === 0 && { servername: host.replace(/\.$/, '') }),
        }),
      );
      this.#socket.once('secureConnect', () => resolve(speaksTls));
    }
    // A server that refuses the handshake with an alert speaks TLS, too.
    this.#socket.on('error', (error) =>
      resolve(String(codeOf(error)).includes('_ALERT_') ? speaksTls : null),
    );
    this.#socket.once('close', () => resolve(null));
    const timer = setTimeout(() => resolve(null), probeMaxMs);
    this.mismatch = promise.finally(() => {
      clearTimeout(timer);
      this.cancel();
    });
  }

  cancel(): void {
    this.#socket.destroy();
  }
}
