import assert from 'node:assert/strict';
import type { CertifiedKey } from '@quorate/certificates';
import { importOnce } from '@quorate/protocol/runtime';
import type { Clock, Logger, Timer } from '@quorate/replica';
import type { FileSystem } from '@quorate/storage';
import type { CertificateFiles, TransportSecurity } from '../../configuration/transport-security.ts';
import {
  type Credentials,
  type Expiring,
  type Expiry,
  readCas,
  readPair,
  readRevocations,
} from './credentials.ts';
import { FileValue, type FileValueOptions } from './file-value.ts';
import type { SecretCredentials, SecretUse } from './secret-credentials.ts';

export const importSecretCredentials = importOnce(async () => import('./secret-credentials.ts'));

export type CurrentCredentialsOptions = {
  readonly security: TransportSecurity;
  /** The certificate to use if the member has neither a certificate file nor a cluster secret. */
  readonly selfSigned: CertifiedKey | null;
  /** Default: there is no cluster secret. */
  readonly secret?: SecretUse;
  readonly fileSystem: FileSystem;
  readonly clock: Clock;
  readonly logger: Logger;
};

/** How often the files are checked for changes, in milliseconds. */
const checkIntervalMs = 10_000;
const dayMs = 24 * 60 * 60 * 1000;

type CredentialsListener = (credentials: Credentials, before: Credentials) => void;

/** The sources of the credentials. Each part is reloaded independently. A part is null if it is not configured. */
type Parts = {
  readonly secret: SecretCredentials | null;
  readonly own: FileValue<Expiring<CertifiedKey>> | null;
  readonly calling: FileValue<Expiring<CertifiedKey>> | null;
  readonly authorities: FileValue<Expiring<string>> | null;
  readonly revoked: FileValue<ReadonlySet<bigint>> | null;
};

/**
 * The current credentials from a set of files. Reloads the files every ten seconds, because certificates are rotated
 * while members run.
 */
export class CurrentCredentials {
  readonly #options: CurrentCredentialsOptions;
  readonly #parts: Parts;
  readonly #listeners = new Set<CredentialsListener>();
  #value: Credentials;
  #nextWarningMs = 0;
  #timer: Timer | null = null;
  #looking: Promise<void> = Promise.resolve();
  #isClosed = false;

  /** Rejects with a CredentialsError. */
  static async open(options: CurrentCredentialsOptions): Promise<CurrentCredentials> {
    const credentials = new CurrentCredentials(options, await openParts(options));
    credentials.#warnOfExpiry();
    credentials.#scheduleReload();
    return credentials;
  }

  private constructor(options: CurrentCredentialsOptions, parts: Parts) {
    this.#options = options;
    this.#parts = parts;
    this.#value = combine(parts, options.selfSigned);
  }

  get value(): Credentials {
    return this.#value;
  }

  /** Calls `use` with the credentials now, and again whenever they have changed. */
  follow(use: CredentialsListener): void {
    this.#listeners.add(use);
    use(this.#value, this.#value);
  }

  /** Stops reloading. Resolves when no file is being read any more. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await this.#looking;
  }

  #scheduleReload(): void {
    if (this.#isClosed) return;
    this.#timer = this.#options.clock.setTimer(checkIntervalMs, () => {
      this.#looking = this.#reloadIfChanged().then(() => this.#scheduleReload());
    });
  }

  async #reloadIfChanged(): Promise<void> {
    const changes = await Promise.all(Object.values(this.#parts).map(async (part) => part?.look() ?? []));
    const changed = new Set(changes.flat());
    if (changed.size > 0) {
      const before = this.#value;
      this.#value = combine(this.#parts, this.#options.selfSigned);
      this.#nextWarningMs = 0;
      this.#options.logger.info({}, `new connections use the new content of ${[...changed].join(', ')}`);
      for (const use of this.#listeners) use(this.#value, before);
    }
    this.#warnOfExpiry();
  }

  #warnOfExpiry(): void {
    const { clock, logger } = this.#options;
    const nowMs = clock.wallMs();
    if (nowMs < this.#nextWarningMs) return;
    const ending = this.#value.expiries.filter((expiry) => nowMs >= warningMs(expiry));
    if (ending.length > 0) this.#nextWarningMs = nowMs + dayMs;
    for (const { file, untilMs } of ending) {
      const verb = nowMs >= untilMs ? 'expired' : 'expires';
      const until = new Date(untilMs).toISOString();
      logger.warn({ file, until }, `the certificate in ${file} ${verb} on ${until}; replace the file`);
    }
  }
}

/** When to begin warning: 30 days before the expiry, or when a quarter of the lifetime is left if that is later. */
function warningMs({ fromMs, untilMs }: Expiry): number {
  return untilMs - Math.min(30 * dayMs, (untilMs - fromMs) / 4);
}

async function openParts(options: CurrentCredentialsOptions): Promise<Parts> {
  const { security, secret, fileSystem, clock, logger } = options;
  const { own, calling, authorities, revocations } = security;
  const open = async <Value>(
    files: readonly string[],
    read: FileValueOptions<Value>['read'],
  ): Promise<FileValue<Value>> => FileValue.open({ files, read, fileSystem, logger });
  const openPair = async (files: CertificateFiles): Promise<Parts['own']> =>
    open([files.certificate, files.key], (contents) => readPair(files, contents, clock.wallMs()));
  return {
    // Load the module here, because loading takes time and many members do not need it.
    secret:
      secret === undefined
        ? null
        : await (await importSecretCredentials()).SecretCredentials.open({ ...options, ...secret }),
    own: own === null ? null : await openPair(own),
    calling: calling === null ? null : await openPair(calling),
    authorities:
      authorities === null || authorities === secret?.source.file
        ? null
        : await open([authorities], (contents) => readCas(authorities, contents, logger)),
    revoked:
      revocations === null
        ? null
        : await open([revocations], async (contents) => readRevocations(revocations, contents)),
  };
}

function combine(
  { secret, own, calling, authorities, revoked }: Parts,
  selfSigned: CertifiedKey | null,
): Credentials {
  const ownPair = own?.value.value ?? secret?.value.own ?? selfSigned;
  assert(ownPair !== null, 'a member without a certificate in a file makes one');
  const listed = authorities?.value.value ?? null;
  return {
    own: ownPair,
    calling: calling?.value.value ?? ownPair,
    authorities: secret?.casWith(listed ?? '') ?? listed,
    secrets: secret?.value.secrets ?? [],
    revoked: revoked?.value ?? new Set(),
    expiries: [own, calling, authorities].flatMap((part) => (part === null ? [] : [part.value.expiry])),
  };
}
