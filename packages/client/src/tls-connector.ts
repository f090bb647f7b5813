import { existsSync, readFileSync } from 'node:fs';
import { isIP, type Socket } from 'node:net';
import type { SecureContext } from 'node:tls';
import type { Endpoint } from './endpoint.ts';
import { QuorateError } from './quorate-error.ts';

/**
 * How connections by TLS know the members, and how members know the client. Certificates and keys are PEM: either the
 * text itself, or the path of a file. Files are read again for each new connection, so that renewed certificates need no
 * restart. If they cannot be read then, the last contents that could be used stay in use.
 */
export type TlsOptions = {
  /** The authorities whose certificates are accepted. Default: those that Node.js knows. */
  readonly ca?: string;
  /** The certificate of the client, if the members want one. It needs `key`. */
  readonly cert?: string;
  readonly key?: string;
  /** The name in the certificates of members. Default: the host of the endpoint. */
  readonly serverName?: string;
  /** Accept every certificate. Whoever can redirect the connection can then read and change everything. */
  readonly skipVerification?: boolean;
};

/** Opens connections by TLS 1.2 or newer. */
export class TlsConnector {
  readonly #options: TlsOptions;
  #context: SecureContext | null = null;

  /** Throws `invalid-argument` if a certificate or a key was given that cannot be used. */
  constructor(options: TlsOptions = {}) {
    this.#options = options;
    const { ca, cert, key } = options;
    if ((cert === undefined) !== (key === undefined)) {
      throw new QuorateError(
        'invalid-argument',
        'the certificate and the key of the client must be given together',
      );
    }
    if (ca !== undefined || cert !== undefined) this.#context = this.#load();
  }

  /** Whether members can know the client by a certificate. */
  get hasCertificate(): boolean {
    return this.#options.cert !== undefined;
  }

  connect({ host, port }: Endpoint): Socket {
    const { serverName = host, skipVerification = false } = this.#options;
    const { connect, checkServerIdentity } = tls();
    return connect({
      host,
      port,
      secureContext: this.#newestContext(),
      ALPNProtocols: ['h2'],
      // An address is no server name, but members can have certificates for addresses.
      ...(isIP(serverName) === 0 ? { servername: serverName } : {}),
      checkServerIdentity: (_host, certificate) => checkServerIdentity(serverName, certificate),
      rejectUnauthorized: !skipVerification,
    });
  }

  #newestContext(): SecureContext {
    try {
      this.#context = this.#load();
    } catch (error) {
      // Somebody may be replacing the files at the moment.
      if (this.#context === null) throw error;
    }
    return this.#context;
  }

  #load(): SecureContext {
    const { ca, cert, key } = this.#options;
    const material = {
      ...(ca === undefined ? {} : { ca: read('the certificate of the authority', ca) }),
      ...(cert === undefined ? {} : { cert: read('the certificate of the client', cert) }),
      ...(key === undefined ? {} : { key: read('the key of the client', key, true) }),
    };
    try {
      return tls().createSecureContext({ ...material, minVersion: 'TLSv1.2' });
    } catch (cause) {
      const reason = cause instanceof Error ? cause.message : String(cause);
      throw new QuorateError(
        'invalid-argument',
        `the certificate or the key of the client is not valid: ${reason}`,
        {
          hint: 'Check that both are PEM, and that the key belongs to the certificate.',
          cause,
        },
      );
    }
  }
}

function read(title: string, source: string, isSecret = false): string {
  const text = source.includes('-----BEGIN ') ? source : readText(title, source, isSecret);
  if (text.includes('-----BEGIN ')) return text;
  throw new QuorateError('invalid-argument', `${title} is not valid: ${source} has no PEM text`);
}

function readText(title: string, path: string, isSecret: boolean): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (cause) {
    if (!existsSync(path)) {
      // It may be a key without its header, which must not get into logs. So the cause is left out, too.
      const file = isSecret ? 'no such file' : `no file ${path}`;
      throw new QuorateError('invalid-argument', `${title} cannot be read: there is ${file}`, {
        hint: 'Give the path of a file, or PEM text with its header.',
      });
    }
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new QuorateError('invalid-argument', `${title} cannot be read: ${reason}`, { cause });
  }
}

/** Loads the module only now, because it takes longer than many commands run. */
function tls(): typeof import('node:tls') {
  return process.getBuiltinModule('node:tls');
}
