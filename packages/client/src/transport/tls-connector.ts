import { existsSync, readFileSync } from 'node:fs';
import { isIP, type Socket } from 'node:net';
import type { SecureContext } from 'node:tls';
import {
  certificateBlocks,
  namesHost,
  type PemBlock,
  PemError,
  pemBlocks,
  pemText,
} from '@quorate/protocol/internal';
import { messageOf } from '@quorate/protocol/internal/realms';
import type { Endpoint } from './endpoint.ts';
import { QuorateError } from '../quorate-error.ts';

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

  connect({ host, ip = host, port }: Endpoint): Socket {
    const { serverName = host, skipVerification = false } = this.#options;
    const { connect, checkServerIdentity } = tls();
    return connect({
      host: ip,
      port,
      secureContext: this.#newestContext(),
      ALPNProtocols: ['h2'],
      // An address is no server name, but members can have certificates for addresses.
      ...(isIP(serverName) === 0 ? { servername: serverName.replace(/\.$/, '') } : {}),
      // Accept what etcd's clients accept, and what Node.js does.
      checkServerIdentity: (_host, certificate) =>
        namesHost(certificate.subjectaltname, serverName)
          ? undefined
          : checkServerIdentity(serverName, certificate),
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
      ...(ca === undefined ? {} : { ca: readAuthorities(ca) }),
      ...(cert === undefined ? {} : { cert: pemText(read('the certificate of the client', cert)) }),
      ...(key === undefined ? {} : { key: pemText(read('the key of the client', key, true)) }),
    };
    try {
      return tls().createSecureContext({ ...material, minVersion: 'TLSv1.2' });
    } catch (cause) {
      const reason = messageOf(cause);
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

/** Parses each certificate, because OpenSSL stops at a damaged one without an error. */
function readAuthorities(source: string): string {
  const title = 'the certificate of the authority';
  const { X509Certificate } = process.getBuiltinModule('node:crypto');
  const blocks = certificateBlocks(read(title, source));
  if (blocks.length === 0) throw notValid(title, source, 'it has no BEGIN CERTIFICATE');
  for (const { text, line } of blocks) {
    try {
      void new X509Certificate(text);
    } catch (cause) {
      throw notValid(title, source, `the certificate in line ${line} is damaged: ${String(cause)}`);
    }
  }
  return pemText(blocks);
}

function read(title: string, source: string, isSecret = false): readonly PemBlock[] {
  try {
    const blocks = pemBlocks(isPemText(source) ? source : readBytes(title, source, isSecret));
    if (blocks.length > 0) return blocks;
  } catch (error) {
    throw error instanceof PemError ? notValid(title, source, error.message) : error;
  }
  const name = isPemText(source) ? 'it' : source;
  throw new QuorateError('invalid-argument', `${title} is not valid: ${name} has no PEM text`);
}

/** A program that reads a UTF-16 file as UTF-8 gets zeros between the letters. */
function isPemText(source: string): boolean {
  return source.replaceAll('\0', '').includes('-----BEGIN ');
}

function notValid(title: string, source: string, reason: string): QuorateError {
  const origin = isPemText(source) ? '' : ` in ${source}`;
  return new QuorateError('invalid-argument', `${title}${origin} is not valid: ${reason}`);
}

function readBytes(title: string, path: string, isSecret: boolean): Uint8Array {
  try {
    return readFileSync(path);
  } catch (cause) {
    if (!existsSync(path)) {
      // It may be a key without its header, which must not get into logs. So the cause is left out, too.
      const file = isSecret ? 'no such file' : `no file ${path}`;
      throw new QuorateError('invalid-argument', `${title} cannot be read: there is ${file}`, {
        hint: 'Give the path of a file, or PEM text with its header.',
      });
    }
    const reason = messageOf(cause);
    throw new QuorateError('invalid-argument', `${title} cannot be read: ${reason}`, { cause });
  }
}

/** Loads the module only now, because it takes longer than many commands run. */
function tls(): typeof import('node:tls') {
  return process.getBuiltinModule('node:tls');
}
