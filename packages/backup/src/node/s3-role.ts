import { Readable } from 'node:stream';
import { importOnce } from '@quorate/protocol/runtime';
import { isError } from '@quorate/protocol/realms';
import { BucketError } from '../format/bucket.ts';
import type { Clock } from './clock.ts';
import { HttpExchange, type HttpRoute } from './http-exchange.ts';
import { type KeySource, readSettingsFile, type S3Keys, type Variables } from './s3-keys.ts';

const importHttpProvider = importOnce(async () => import('@aws-sdk/credential-provider-http'));
const importWebIdentityProvider = importOnce(async () => import('@aws-sdk/credential-provider-web-identity'));

type RoleKeys = S3Keys & { readonly expiration?: Date };
type FetchKeys = (signal: AbortSignal) => Promise<RoleKeys>;

/** The Security Token Service, which exchanges the token of a pod for keys. */
export type Sts = { readonly endpoint: URL; readonly region: string; readonly route: HttpRoute };

const fetchMaxMs = 15_000;
const containerTimeoutMs = 3000;
const retryMs = 30_000;
const keptMaxMs = 30 * 60_000;

/**
 * The role that the variables name, or null. AWS's library is loaded with the first request. It is given every address, so that
 * it finds none by itself, such as the metadata service of an instance.
 */
export function openRole(variable: Variables, findSts: () => Sts, clock: Clock): KeySource | null {
  const [roleArn, tokenFile] = [variable('AWS_ROLE_ARN'), variable('AWS_WEB_IDENTITY_TOKEN_FILE')];
  if (roleArn !== undefined && tokenFile !== undefined) {
    const role = { roleArn, roleSessionName: variable('AWS_ROLE_SESSION_NAME') ?? 'quorate' };
    return new Role(`the role ${roleArn}`, webIdentity(role, tokenFile, findSts(), clock), clock);
  }
  if ((roleArn ?? tokenFile) !== undefined) {
    throw new BucketError('denied', 'a role needs both AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE');
  }
  const relative = variable('AWS_CONTAINER_CREDENTIALS_RELATIVE_URI') ?? '';
  const full = relative === '' ? variable('AWS_CONTAINER_CREDENTIALS_FULL_URI') : '';
  if (full === undefined) return null;
  const fetchKeys: FetchKeys = async () => {
    const { fromHttp } = await importHttpProvider();
    const file = variable('AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE');
    const token = file === undefined ? variable('AWS_CONTAINER_AUTHORIZATION_TOKEN') : await readToken(file);
    // For an undefined value the library would read the environment of the process.
    return fromHttp({
      awsContainerCredentialsRelativeUri: relative,
      awsContainerCredentialsFullUri: full,
      awsContainerAuthorizationToken: token ?? '',
      awsContainerAuthorizationTokenFile: '',
      timeout: containerTimeoutMs,
      maxRetries: 0,
    })();
  };
  return new Role("the container's role", fetchKeys, clock);
}

function webIdentity(
  role: { readonly roleArn: string; readonly roleSessionName: string },
  tokenFile: string,
  { endpoint: url, region, route }: Sts,
  clock: Clock,
): FetchKeys {
  const exchange = new HttpExchange(clock, route);
  return async (signal) => {
    const { fromWebToken } = await importWebIdentityProvider();
    // The request takes the proxy and the CAs of the bucket.
    const handle = async (request: { method: string; headers: Record<string, string>; body: string }) => {
      const sent = { ...request, url, body: Buffer.from(request.body), silenceMaxMs: fetchMaxMs, signal };
      const { status, headers, body } = await exchange.send(sent);
      return { response: { statusCode: status, headers, body: Readable.from(body) } };
    };
    return fromWebToken({
      ...role,
      webIdentityToken: await readToken(tokenFile),
      clientConfig: {
        endpoint: url.href,
        region,
        requestHandler: { handle },
        maxAttempts: 1,
        // The mode `auto` would ask the metadata service.
        defaultsMode: 'standard',
        useFipsEndpoint: false,
        useDualstackEndpoint: false,
      },
    })();
  };
}

/** Kubernetes replaces the file while the pod runs. */
async function readToken(path: string): Promise<string> {
  return (await readSettingsFile('token file', path)).text.trim();
}

/** Renews keys after half of their life. Only the bucket decides that they have expired, because this host's clock may be wrong. */
class Role implements KeySource {
  readonly name: string;
  readonly #fetchKeys: FetchKeys;
  readonly #clock: Clock;
  #keys: S3Keys | null = null;
  #renewAtMs = 0;

  constructor(name: string, fetchKeys: FetchKeys, clock: Clock) {
    this.name = name;
    this.#fetchKeys = fetchKeys;
    this.#clock = clock;
  }

  async current(signal: AbortSignal | undefined): Promise<S3Keys> {
    const nowMs = this.#clock.monotonicMs();
    if (this.#keys !== null && nowMs < this.#renewAtMs) return this.#keys;
    this.#renewAtMs = nowMs + retryMs;
    try {
      const keys = await this.#fetch(signal);
      const lifeMs = (keys.expiration?.getTime() ?? Infinity) - this.#clock.wallMs();
      if (lifeMs > 0) this.#renewAtMs = nowMs + Math.min(lifeMs / 2, keptMaxMs);
      this.#keys = keys;
    } catch (error) {
      signal?.throwIfAborted();
      if (this.#keys !== null) return this.#keys;
      // A parser quotes the answer, which may hold keys.
      const isQuotable = isError(error) && !/JSON|Deserialization/.test(error.message);
      const reason = isQuotable
        ? error.message.replaceAll(/\s+/g, ' ').slice(0, 300)
        : 'the answer is malformed';
      throw new BucketError('unavailable', `cannot get the keys of ${this.name}: ${reason}`);
    }
    return this.#keys;
  }

  async replace(refused: S3Keys, s3Code: string): Promise<boolean> {
    if (this.#keys === refused && /Token|Expired|AccessKey/.test(s3Code)) this.#keys = null;
    return this.#keys !== refused;
  }

  async #fetch(signal: AbortSignal | undefined): Promise<RoleKeys> {
    signal?.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<RoleKeys>();
    const ended = new AbortController();
    const timer = this.#clock.setTimer(fetchMaxMs, () => reject(new Error('there was no answer')));
    signal?.addEventListener('abort', reject);
    this.#fetchKeys(ended.signal).then(resolve, reject);
    try {
      return await promise;
    } finally {
      timer.cancel();
      signal?.removeEventListener('abort', reject);
      ended.abort();
    }
  }
}

/** Loads the library that a role in this environment needs. A role loads it only when it first fetches keys. */
export async function loadRoleCode(environment: NodeJS.ProcessEnv): Promise<void> {
  if ('AWS_WEB_IDENTITY_TOKEN_FILE' in environment) await importWebIdentityProvider();
  if (Object.keys(environment).some((name) => name.startsWith('AWS_CONTAINER_CREDENTIALS_')))
    await importHttpProvider();
}
