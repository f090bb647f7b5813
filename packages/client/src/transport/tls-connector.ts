import { existsSync, readFileSync } from 'node:fs';
import { isIP, type Socket } from 'node:net';
import type { ConnectionOptions, SecureContext } from 'node:tls';
import { certificateBlocks, namesHost, type PemBlock, pemBlocks, PemError, pemText } from '@quorate/text';
import { isBytes, messageOf, tagOf } from '@quorate/protocol/realms';
import type { Endpoint } from './endpoint.ts';
import { withAddress } from './socket-address.ts';
import { isGiven } from '../options/option-names.ts';
import { QuorateError } from '../quorate-error.ts';

/**
 * A certificate or a key: PEM text, the bytes of such text, or the path of a file. As in Node.js, several can be given
 * as an array. In an array, an encrypted key can be given as `{ pem, passphrase }`.
 */
export type PemSource =
  | string
  | Uint8Array
  | readonly (
      | string
      | Uint8Array
      | { readonly pem: string | Uint8Array; readonly passphrase?: string | undefined }
    )[];

/** One element of a `PemSource`. */
type Part = { readonly pem: string | Uint8Array; readonly passphrase?: string | undefined };

/**
 * How the client verifies members over TLS, and how it authenticates itself to them. Certificates and keys are PEM:
 * either the text itself, or the path of a file. Files are read again for each new connection, so that renewed
 * certificates need no restart. If that read fails, the client keeps using the last valid contents.
 *
 * `Source` is the type of `ca`, `cert` and `key`. The client's `tls` option has the type `TlsOptions<PemSource>`, so
 * each of the three can also be a `Buffer` or an array.
 */
export type TlsOptions<Source extends PemSource = string> = {
  /** The CAs whose certificates are accepted. Default: those that Node.js knows. */
  readonly ca?: Source;
  /** The client's certificate, for members that require mutual TLS. It needs `key`. */
  readonly cert?: Source;
  readonly key?: Source;
  /** The name to expect in the members' certificates. Default: the host of the endpoint. */
  readonly serverName?: string;
  /** Accept every certificate. This is insecure: a man in the middle can then read and change all traffic. */
  readonly skipVerification?: boolean;
};

/** Opens connections by TLS 1.2 or newer. */
export class TlsConnector {
  readonly #options: TlsOptions<PemSource>;
  #context: SecureContext | null = null;

  /** Throws `invalid-argument` if `options` has an unusable certificate or key. */
  constructor(options: TlsOptions<PemSource> = {}) {
    this.#options = options;
    const { ca, cert, key } = options;
    if (isGiven(cert) !== isGiven(key)) {
      throw new QuorateError(
        'invalid-argument',
        'the certificate and the key of the client must be given together',
      );
    }
    if (isGiven(ca) || isGiven(cert)) this.#context = this.#load();
  }

  /** Whether the client has a certificate with which to authenticate itself. */
  get hasCertificate(): boolean {
    return isGiven(this.#options.cert);
  }

  connect(endpoint: Endpoint): Socket {
    const { serverName = endpoint.host, skipVerification = false } = this.#options;
    const { connect, checkServerIdentity } = tls();
    const options: ConnectionOptions = {
      secureContext: this.#newestContext(),
      ALPNProtocols: ['h2'],
      // Send the server name (SNI) only if it is a host name. A member's certificate may be issued for an IP address,
      // but SNI does not allow IP addresses.
      ...(isIP(serverName) === 0 ? { servername: serverName.replace(/\.$/, '') } : {}),
      // Accept a certificate if either etcd's clients or Node.js would accept it.
      checkServerIdentity: (_host, certificate) =>
        namesHost(certificate.subjectaltname, serverName)
          ? undefined
          : checkServerIdentity(serverName, certificate),
      rejectUnauthorized: !skipVerification,
    };
    return withAddress(endpoint, (address) => connect({ ...address, ...options }));
  }

  #newestContext(): SecureContext {
    try {
      this.#context = this.#load();
    } catch (error) {
      // Keep the last valid context: the files may be in the middle of being replaced.
      if (this.#context === null) throw error;
    }
    return this.#context;
  }

  #load(): SecureContext {
    const { ca, cert, key } = this.#options;
    const material = {
      ...(isGiven(ca) && { ca: oneOrAll(partsOf('ca', ca).map(readCas)) }),
      ...(isGiven(cert) && { cert: oneOrAll(partsOf('cert', cert).map(readChain)) }),
      ...(isGiven(key) && { key: oneOrAll(partsOf('key', key).map(readKey)) }),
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

/**
 * Splits a source into its elements. Throws `invalid-argument` for anything but a `PemSource`. The error message omits
 * the value, because the value may be a private key.
 */
function partsOf(option: string, source: PemSource): Part[] {
  const refusal = (got: string): QuorateError =>
    new QuorateError(
      'invalid-argument',
      `tls.${option} must be PEM text, a Buffer with it, the path of a file, or an array of these; got ${got}`,
    );
  const parts = [source].flat();
  if (parts.length === 0) throw refusal('an empty array');
  return parts.map((part) => {
    if (typeof part === 'string' || isBytes(part)) return { pem: part };
    if (isGiven(part) && (typeof part.pem === 'string' || isBytes(part.pem))) return part;
    throw refusal(tagOf(part));
  });
}

/**
 * Unwraps an array whose only element is a string, and returns any other array unchanged. Not every JavaScript runtime
 * accepts an array for the TLS options `ca`, `cert` and `key`.
 */
function oneOrAll<Item>(items: (string | Item)[]): string | (string | Item)[] {
  return items.length === 1 && typeof items[0] === 'string' ? items[0] : items;
}

function readChain({ pem }: Part): string {
  return pemText(read('the certificate of the client', pem));
}

function readKey({ pem, passphrase }: Part): string | { pem: string; passphrase: string } {
  const text = pemText(read('the key of the client', pem, true));
  return passphrase === undefined ? text : { pem: text, passphrase };
}

/**
 * Reads the CA certificates, and parses each one to detect damage. OpenSSL would silently stop at a damaged
 * certificate, and ignore the rest.
 */
function readCas({ pem: source }: Part): string {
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

function read(title: string, source: Part['pem'], isSecret = false): readonly PemBlock[] {
  const path = pathOf(source);
  try {
    const blocks = pemBlocks(path === null ? source : readBytes(title, path, isSecret));
    if (blocks.length > 0) return blocks;
  } catch (error) {
    throw error instanceof PemError ? notValid(title, source, error.message) : error;
  }
  throw new QuorateError('invalid-argument', `${title} is not valid: ${path ?? 'it'} has no PEM text`);
}

/**
 * The file path, or null if the source is PEM content. The search for the PEM header ignores NUL characters, because
 * the text of a UTF-16 file that was read as UTF-8 has a NUL between its letters.
 */
function pathOf(source: Part['pem']): string | null {
  return isBytes(source) || source.replaceAll('\0', '').includes('-----BEGIN ') ? null : source;
}

function notValid(title: string, source: Part['pem'], reason: string): QuorateError {
  const path = pathOf(source);
  const origin = path === null ? '' : ` in ${path}`;
  return new QuorateError('invalid-argument', `${title}${origin} is not valid: ${reason}`);
}

function readBytes(title: string, path: string, isSecret: boolean): Uint8Array {
  try {
    return readFileSync(path);
  } catch (cause) {
    if (!existsSync(path)) {
      // If `isSecret` is true, `path` may really be a private key that lacks its PEM header. A key must not reach the
      // logs, so the message then omits `path`. Do not attach `cause` to this error, because `cause.message` also
      // contains `path`.
      const file = isSecret ? 'no such file' : `no file ${path}`;
      throw new QuorateError('invalid-argument', `${title} cannot be read: there is ${file}`, {
        hint: 'Give the path of a file, or PEM text with its header.',
      });
    }
    const reason = messageOf(cause);
    throw new QuorateError('invalid-argument', `${title} cannot be read: ${reason}`, { cause });
  }
}

/** Loads `node:tls` lazily, because loading it takes longer than many commands need to run. */
function tls(): typeof import('node:tls') {
  return process.getBuiltinModule('node:tls');
}
