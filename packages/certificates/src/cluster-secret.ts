import {
  createECDH,
  createHash,
  createPrivateKey,
  createPublicKey,
  hkdfSync,
  type KeyObject,
  randomBytes,
} from 'node:crypto';
import { decodeTextFile } from '@quorate/text';
import { CertificateAuthority, selfSigned } from './certificate-authority.ts';
import { CertificateError } from './certificate-error.ts';
import type { ValidTime } from './valid-time.ts';

/** Valid under any clock. RFC 5280 reserves this end for "no expiration date" (section 4.1.2.5). */
export const always: ValidTime = { from: new Date(0), until: new Date('9999-12-31T23:59:59Z') };

/** The name of a secret's CA is this text and the id of the secret. */
export const secretCaName = 'Quorate cluster secret';

/** The order of the curve P-256. */
const curveOrder = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;

/**
 * 256 random bits from which everybody derives the same CA. As text it is `quorate-secret-TIME-BITS-CHECKSUM`. The format
 * and the derivation can never change: members of different releases must agree on them.
 */
export class ClusterSecret {
  /** When it was made, in milliseconds since 1970. It tells the new secret of a rotation from the old one. */
  readonly createdMs: number;
  /** Names the secret in messages. It is a hash of the CA's public key, so it reveals nothing. */
  readonly id: string;
  readonly publicKey: KeyObject;
  readonly #privateKey: KeyObject;
  readonly #bits: Buffer;

  private constructor(createdMs: number, bits: Buffer) {
    this.createdMs = createdMs;
    this.#bits = bits;
    this.#privateKey = deriveKey(bits);
    this.publicKey = createPublicKey(this.#privateKey);
    this.id = shortHash(this.publicKey.export({ type: 'spki', format: 'der' }));
  }

  static create(createdMs = Date.now()): ClusterSecret {
    return new ClusterSecret(createdMs, randomBytes(32));
  }

  /** Null if `reveal` has not made this text. */
  static parse(text: string): ClusterSecret | null {
    const [, body = '', time, bits = '', checksum] =
      /^(quorate-secret-(\d{1,14})-([\da-f]{64}))-([\da-f]{8})$/.exec(text) ?? [];
    return checksum === shortHash(body) ? new ClusterSecret(Number(time), Buffer.from(bits, 'hex')) : null;
  }

  /** The line for a file. */
  reveal(): string {
    const body = `quorate-secret-${this.createdMs}-${this.#bits.toString('hex')}`;
    return `${body}-${shortHash(body)}`;
  }

  /** The CA. Its name and its key are always the same, so its certificates are interchangeable. */
  authority(): CertificateAuthority {
    return new CertificateAuthority(selfSigned(`${secretCaName} ${this.id}`, this.#privateKey, always));
  }
}

/** The content of a file. Members sign with the first secret, and trust both. */
export type ClusterSecrets = readonly [ClusterSecret] | readonly [ClusterSecret, ClusterSecret];

/** Throws a CertificateError that names `source`, and has nothing of the content. */
export function parseSecrets(content: Uint8Array, source: string): ClusterSecrets {
  const hint = 'Copy the file that "quorate secret create" has made. A password is not enough.';
  const secrets = new Map<string, ClusterSecret>();
  const text = decodeTextFile(content, {
    refuse: (problem) => new CertificateError(`${source} ${problem}`, { hint }),
    allowsInvalidBytes: true,
  });
  for (const [index, line] of text.split('\n').entries()) {
    for (const word of line.replace(/#.*/, '').match(/\S+/g) ?? []) {
      const secret = ClusterSecret.parse(word);
      if (secret === null) {
        throw new CertificateError(`line ${index + 1} of ${source} is damaged, or is no cluster secret`, {
          hint,
        });
      }
      secrets.set(word, secret);
    }
  }
  const [first, second] = secrets.values();
  if (first === undefined) throw new CertificateError(`${source} has no cluster secret`, { hint });
  if (secrets.size > 2) {
    throw new CertificateError(`${source} has ${secrets.size} cluster secrets`, {
      hint: 'Keep one, or two during a rotation.',
    });
  }
  return second === undefined ? [first] : [first, second];
}

/** The secret that stays after the rotation. */
export function newestOf([first, second = first]: ClusterSecrets): ClusterSecret {
  return first.createdMs > second.createdMs ? first : second;
}

/** The certificates of the CAs, as PEM. */
export function casOf(secrets: ClusterSecrets): string {
  return secrets.map((secret) => secret.authority().certificate).join('');
}

/** HKDF gives 128 bits more than the key has, so that the reduction to a scalar has no measurable bias. */
function deriveKey(bits: Buffer): KeyObject {
  const wide = Buffer.from(hkdfSync('sha256', bits, '', 'quorate cluster secret 1: CA key, P-256', 48));
  const scalar = (BigInt(`0x${wide.toString('hex')}`) % (curveOrder - 1n)) + 1n;
  const d = Buffer.from(scalar.toString(16).padStart(64, '0'), 'hex');
  const curve = createECDH('prime256v1');
  curve.setPrivateKey(d);
  const point = curve.getPublicKey();
  const coordinates = { x: point.toString('base64url', 1, 33), y: point.toString('base64url', 33) };
  return createPrivateKey({
    format: 'jwk',
    key: { kty: 'EC', crv: 'P-256', d: d.toString('base64url'), ...coordinates },
  });
}

function shortHash(content: string | Buffer): string {
  return createHash('sha256').update(content).digest('hex').slice(0, 8);
}
