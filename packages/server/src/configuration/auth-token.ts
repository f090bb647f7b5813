import { MalformedValue } from './configuration-error.ts';
import { formatDuration, parseDuration } from './duration.ts';
import { scalarText, type ValueType } from './value-type.ts';

/** The supported signing algorithms for JSON Web Tokens. */
const signMethods = [
  ...['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'],
  ...['ES256', 'ES384', 'ES512', 'EdDSA', 'HS256', 'HS384', 'HS512'],
];

/** The kind of token that a user gets at login. */
export type AuthToken =
  | { readonly kind: 'simple' }
  | {
      readonly kind: 'jwt';
      /** Such as `RS256`. */
      readonly signMethod: string;
      /** Paths of PEM files, of which at least one is set. With `HS...`, the bytes of `privateKeyFile` are the key. */
      readonly publicKeyFile: string | null;
      readonly privateKeyFile: string | null;
      readonly ttlMs: number;
    };

const jwtTtlDefaultMs = 5 * 60 * 1000;
const jwtTtlMaxMs = 365 * 24 * 60 * 60 * 1000;

/** etcd's format: a kind, and then its settings, such as `jwt,sign-method=RS256,priv-key=key.pem,ttl=10m`. */
export const authToken: ValueType<AuthToken> = {
  description:
    '`simple`, or `jwt,sign-method=METHOD,pub-key=FILE,priv-key=FILE,ttl=TIME`, where METHOD is `RS`, `PS`, `ES` or `HS` with `256`, `384` or `512`, or `EdDSA`',
  placeholder: 'simple|jwt,...',
  parseText,
  parseFileValue: (value) => parseText(scalarText(value)),
  format: (value) => {
    if (value.kind === 'simple') return value.kind;
    const { signMethod, publicKeyFile, privateKeyFile, ttlMs } = value;
    const keys = [
      ...(publicKeyFile === null ? [] : [`pub-key=${publicKeyFile}`]),
      ...(privateKeyFile === null ? [] : [`priv-key=${privateKeyFile}`]),
    ];
    return ['jwt', `sign-method=${signMethod}`, ...keys, `ttl=${formatDuration(ttlMs)}`].join(',');
  },
};

function parseText(text: string): AuthToken {
  const [kind = '', ...parts] = text.split(',');
  if (kind === 'simple' && parts.length === 0) return { kind };
  if (kind !== 'jwt') {
    throw new MalformedValue(`"${text}" is no kind of token; write simple, or jwt,sign-method=RS256,...`);
  }
  const settings = readSettings(parts);
  const signMethod = settings.get('sign-method') ?? '';
  if (!signMethods.includes(signMethod)) {
    throw new MalformedValue(`needs sign-method, one of ${signMethods.join(', ')}`);
  }
  const publicKeyFile = settings.get('pub-key') ?? null;
  const privateKeyFile = settings.get('priv-key') ?? null;
  if (signMethod.startsWith('HS') && privateKeyFile === null) {
    throw new MalformedValue(`needs priv-key, a file with the secret that ${signMethod} signs with`);
  }
  if (publicKeyFile === null && privateKeyFile === null) {
    throw new MalformedValue('needs priv-key, or pub-key for a member that does not issue tokens');
  }
  const ttl = settings.get('ttl');
  const ttlMs = ttl === undefined ? jwtTtlDefaultMs : parseDuration(ttl, 's');
  if (!(ttlMs >= 1000 && ttlMs <= jwtTtlMaxMs)) {
    throw new MalformedValue(`"${ttl}" is no ttl of 1s to ${formatDuration(jwtTtlMaxMs)}; write it as 10m`);
  }
  return { kind, signMethod, publicKeyFile, privateKeyFile, ttlMs };
}

function readSettings(parts: readonly string[]): ReadonlyMap<string, string> {
  const settings = new Map<string, string>();
  for (const part of parts) {
    const end = part.indexOf('=');
    const name = part.slice(0, Math.max(0, end));
    const value = part.slice(end + 1);
    if (!['sign-method', 'pub-key', 'priv-key', 'ttl'].includes(name)) {
      throw new MalformedValue(`has "${part}"; after jwt come sign-method=, pub-key=, priv-key= and ttl=`);
    }
    if (settings.has(name)) throw new MalformedValue(`has ${name} twice`);
    // As in etcd, an empty setting counts as unset.
    if (value !== '') settings.set(name, value);
  }
  return settings;
}
