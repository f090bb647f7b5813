import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { advice, pemBlocks, PemError, pemText, setting } from '@quorate/text';
import { messageOf } from '@quorate/protocol/realms';
import type { AuthToken } from '../configuration/auth-token.ts';
import { ServerError } from '../server-error.ts';

/** Bytes are the shared secret of HMAC. */
export type JwtKey = KeyObject | Uint8Array;

/** The keys of JSON Web Tokens. A member without the signing key can only verify. */
export type JwtKeys = { readonly signing: JwtKey | null; readonly verifying: JwtKey };

/**
 * Reads the key files. As in etcd, the HMAC secret is the whole private key file, including a trailing newline. Rejects
 * with a ServerError, `unusable-token-key`.
 */
export async function readJwtKeys(setting: AuthToken & { readonly kind: 'jwt' }): Promise<JwtKeys> {
  const { signMethod, publicKeyFile, privateKeyFile } = setting;
  if (signMethod.startsWith('HS')) {
    const secret = await readKey(privateKeyFile, (bytes) => bytes);
    if (secret === null || secret.length === 0) {
      throw unusableTokenKey(`${privateKeyFile} is empty; put a random secret into it`);
    }
    return { signing: secret, verifying: secret };
  }
  const signing = await readKey(privateKeyFile, (bytes) => createPrivateKey(pemText(pemBlocks(bytes))));
  const verifying = await readKey(publicKeyFile, (bytes) => createPublicKey(pemText(pemBlocks(bytes))));
  if (verifying !== null) return { signing, verifying };
  if (signing !== null) return { signing, verifying: createPublicKey(signing) };
  throw unusableTokenKey('there is neither a private nor a public key');
}

async function readKey<Key>(path: string | null, parse: (bytes: Buffer) => Key): Promise<Key | null> {
  if (path === null) return null;
  let bytes: Buffer;
  try {
    bytes = await readFile(path);
  } catch (error) {
    const reason = messageOf(error);
    throw unusableTokenKey(`${path} cannot be read: ${reason}`, error);
  }
  try {
    return parse(bytes);
  } catch (error) {
    if (error instanceof PemError) throw unusableTokenKey(`${path} is damaged: ${error.message}`, error);
    throw unusableTokenKey(`${path} has no such key; it must be a PEM file without a passphrase`, error);
  }
}

export function unusableTokenKey(message: string, cause?: unknown): ServerError {
  return new ServerError(
    'unusable-token-key',
    advice`the keys of ${setting('auth-token')} cannot be used: ${message}`,
    cause,
  );
}
