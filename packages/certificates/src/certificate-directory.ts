import { X509Certificate } from 'node:crypto';
import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { id_kp_serverAuth } from '@peculiar/asn1-x509';
import {
  CertificateAuthority,
  type CertifiedKey,
  type MemberIdentity,
  parseCertificate,
  serialNumberOf,
} from './certificate-authority.ts';
import { certificateBlocks, pemBlocks, pemText } from '@quorate/text';
import { CertificateError } from './certificate-error.ts';
import { always, casOf, newestOf, secretCaName } from './cluster-secret.ts';
import { attempt, writeWhole } from './files.ts';
import { revokedSerialNumbers } from './revoked-serial-numbers.ts';
import { readSecretFile } from './secret-file.ts';
import { validFor, type ValidTime } from './valid-time.ts';

/** Whom to make a certificate for. A client has the name of its user. */
export type CertificateRequest =
  | ({ readonly kind: 'member' } & MemberIdentity)
  | { readonly kind: 'client'; readonly name: string };

/** What a certificate in the directory says. */
export type CertificateEntry = {
  readonly name: string;
  /** `unreadable`: the file has no certificate. Nothing else is known of it. */
  readonly kind: 'authority' | 'member' | 'client' | 'unreadable';
  /** The host names, IP addresses and URLs of a member, such as `DNS:localhost`. */
  readonly hosts: readonly string[];
  readonly expires: Date | null;
  readonly certificateFile: string;
  /** Where its key is, if this directory has it. */
  readonly keyFile: string;
};

const caName = 'ca';

/**
 * A directory with the certificates of a cluster. For each member and each client it has `NAME.crt` and `NAME.key`, and
 * for the CA `ca.crt` and `ca.key`. All are PEM. Only the owner can read the keys. `NAME.earlier` has the certificates
 * that were replaced, which a revocation must include, and `revoked.crl` is the revocation list.
 */
export class CertificateDirectory {
  readonly path: string;
  readonly #secretFile: string | undefined;

  /** With the file of a cluster secret, its newest secret is the CA, and the directory has no `ca.key`. */
  constructor(path: string, secretFile?: string) {
    this.path = path;
    this.#secretFile = secretFile;
  }

  /** The file that `revoke` writes. */
  get revocationFile(): string {
    return join(this.path, 'revoked.crl');
  }

  /** Whether a CA has been made here. */
  async hasAuthority(): Promise<boolean> {
    return exists(this.#certificateFile(caName));
  }

  /** Whether the key of the CA is here, without which certificates can be neither made nor renewed. */
  async canIssue(): Promise<boolean> {
    return exists(this.#keyFile(caName));
  }

  /** Makes the directory and a CA. Throws a CertificateError if there is one. */
  async createAuthority(valid?: ValidTime): Promise<void> {
    await this.#create();
    await this.#refuseExisting([caName]);
    await this.#write(caName, CertificateAuthority.create(valid));
  }

  /**
   * Makes keys and certificates. Without `overwrite` it throws a CertificateError, and writes nothing, if there are
   * files for one of the names.
   */
  async issue(
    requests: readonly CertificateRequest[],
    options: { readonly valid?: ValidTime; readonly overwrite?: boolean } = {},
  ): Promise<void> {
    const { valid = validFor(365), overwrite = false } = options;
    const names = requests.map(({ name }) => checkedName(name));
    const repeated = names.find((name, position) => names.indexOf(name) < position);
    if (repeated !== undefined) throw new CertificateError(`${repeated} is named twice`);
    if (!overwrite) await this.#refuseExisting(names);
    const authority = await this.#ca();
    const issued = requests.map((request) =>
      request.kind === 'member'
        ? authority.issueMember(request, valid)
        : authority.issueClient(request.name, valid),
    );
    if (this.#secretFile !== undefined) await this.#trustSecrets(this.#secretFile);
    for (const [position, certified] of issued.entries()) await this.#write(names[position] ?? '', certified);
  }

  /**
   * Extends certificates, in this order. Keys stay the same. The name of the CA is `ca`: renew it first, because
   * others end no later than it does.
   */
  async renew(names: readonly string[], valid: ValidTime): Promise<void> {
    for (const name of names) {
      const file = this.#certificateFile(checkedName(name, true));
      // Read it each time, because it may have been renewed just now.
      const authority = await this.#ca();
      const renewed = authority.renew(await read(file), valid);
      if (await this.isRevoked(name)) {
        throw new CertificateError(`the certificate of ${name} was revoked`, {
          hint: 'Make one with a new key: "quorate certs create --overwrite".',
        });
      }
      await this.#remember(name);
      await writeWhole(file, renewed, { mode: 0o644 });
    }
  }

  /** Adds every certificate that these names have had to `revocationFile`. Resolves with the length of that list. */
  async revoke(names: readonly string[]): Promise<number> {
    const authority = await this.#ca();
    const numbers = new Set(await this.#revoked());
    for (const name of names) {
      const current = await read(this.#certificateFile(checkedName(name)));
      for (const each of [current, ...(await certificatesIn(this.#earlierFile(name)))])
        numbers.add(serialNumberOf(each));
    }
    await this.#create();
    const list = authority.revokeNumbers([...numbers], { ...validFor(0), until: always.until });
    await writeWhole(this.revocationFile, list, { mode: 0o644 });
    return numbers.size;
  }

  /** Whether the present certificate of this name is in `revocationFile`. */
  async isRevoked(name: string): Promise<boolean> {
    return (await this.#revoked()).has(serialNumberOf(await read(this.#certificateFile(name))));
  }

  /** All certificates: the CA first, then the others by name. */
  async list(): Promise<readonly CertificateEntry[]> {
    const files = await attempt(`cannot read ${this.path}`, () => readdir(this.path));
    const names = files.filter((file) => file.endsWith('.crt')).map((file) => file.slice(0, -'.crt'.length));
    const entries = await Promise.all(names.map((name) => this.#entry(name)));
    const rank = ({ kind, name }: CertificateEntry): string => (kind === 'authority' ? '' : name);
    return entries.toSorted((left, right) => (rank(left) < rank(right) ? -1 : 1));
  }

  #certificateFile(name: string): string {
    return join(this.path, `${name}.crt`);
  }

  #keyFile(name: string): string {
    return join(this.path, `${name}.key`);
  }

  #earlierFile(name: string): string {
    return join(this.path, `${name}.earlier`);
  }

  async #create(): Promise<void> {
    await attempt(`cannot create ${this.path}`, async () => {
      const isNew = (await mkdir(this.path, { recursive: true, mode: 0o700 })) !== undefined;
      // Keeps `git add` from taking the keys. A directory that existed may be the user's project.
      if (isNew) await writeFile(join(this.path, '.gitignore'), '*\n');
    });
  }

  async #revoked(): Promise<ReadonlySet<bigint>> {
    const file = this.revocationFile;
    if (!(await exists(file))) return new Set();
    return attempt(`cannot read ${file}`, async () => revokedSerialNumbers(await readFile(file)));
  }

  /** Keeps the certificate that is about to be replaced, because it stays valid. Forgets those that have expired. */
  async #remember(name: string): Promise<void> {
    if (name === caName || (await this.#entry(name)).kind === 'unreadable') return;
    const file = this.#earlierFile(name);
    const [current = ''] = await certificatesIn(this.#certificateFile(name));
    const earlier = (await certificatesIn(file)).filter(
      (each) => parseCertificate(each, file).validToDate > new Date(),
    );
    await writeWhole(file, [...earlier, current].join(''), { mode: 0o644 });
  }

  /** Writes the CAs of the secrets to `ca.crt`. Other CAs stay, for a cluster that moves over from certificate files. */
  async #trustSecrets(secretFile: string): Promise<void> {
    const file = this.#certificateFile(caName);
    const others = (await certificatesIn(file)).filter(
      (each) => !parseCertificate(each, file).subject.includes(secretCaName),
    );
    await this.#create();
    await writeWhole(file, others.join('') + casOf(readSecretFile(secretFile)), { mode: 0o644 });
  }

  async #ca(): Promise<CertificateAuthority> {
    if (this.#secretFile !== undefined) return newestOf(readSecretFile(this.#secretFile)).authority();
    const certificate = await read(this.#certificateFile(caName));
    if (
      !(await this.canIssue()) &&
      parseCertificate(certificate, 'the certificate of the authority').subject.includes(secretCaName)
    ) {
      throw new CertificateError(`the certificates in ${this.path} come from a cluster secret`, {
        hint: 'Give --cluster-secret-file.',
      });
    }
    return new CertificateAuthority({ certificate, key: await read(this.#keyFile(caName)) });
  }

  async #entry(name: string): Promise<CertificateEntry> {
    const certificateFile = this.#certificateFile(name);
    const files = { certificateFile, keyFile: this.#keyFile(name) };
    try {
      const certificate = parseCertificate(await read(certificateFile), certificateFile);
      const hosts = certificate.subjectAltName?.split(', ') ?? [];
      return { name, kind: kindOf(certificate), hosts, expires: certificate.validToDate, ...files };
    } catch (error) {
      if (!(error instanceof CertificateError)) throw error;
      return { name, kind: 'unreadable', hosts: [], expires: null, ...files };
    }
  }

  async #refuseExisting(names: readonly string[]): Promise<void> {
    for (const file of names.flatMap((name) => [this.#keyFile(name), this.#certificateFile(name)])) {
      if (await exists(file)) {
        const hint = 'To extend a certificate, renew it: its key stays the same.';
        throw new CertificateError(`${file} exists`, { hint });
      }
    }
  }

  async #write(name: string, { certificate, key }: CertifiedKey): Promise<void> {
    await this.#remember(name);
    await writeWhole(this.#keyFile(name), key, { mode: 0o600 });
    await writeWhole(this.#certificateFile(name), certificate, { mode: 0o644 });
  }
}

/** Names become the names of files. */
function checkedName(name: string, mayBeCa = false): string {
  if (/^[\w@+][\w@+.-]{0,63}$/.test(name) && (mayBeCa || name !== caName)) return name;
  throw new CertificateError(`not a name for a certificate: ${JSON.stringify(name)}`, {
    hint: 'Use up to 64 letters, digits and the characters _ @ + . - and another name than "ca".',
  });
}

function kindOf(certificate: X509Certificate): CertificateEntry['kind'] {
  if (certificate.ca) return 'authority';
  // It is undefined if the certificate says nothing of its use.
  const purposes = certificate.keyUsage as readonly string[] | undefined;
  return purposes?.includes(id_kp_serverAuth) === true ? 'member' : 'client';
}

function read(file: string): Promise<string> {
  return attempt(`cannot read ${file}`, async () => pemText(pemBlocks(await readFile(file))));
}

/** The certificates in a file, or none if it does not exist. */
async function certificatesIn(file: string): Promise<readonly string[]> {
  return (await exists(file)) ? certificateBlocks(pemBlocks(await read(file))).map(({ text }) => text) : [];
}

async function exists(file: string): Promise<boolean> {
  return stat(file).then(
    () => true,
    () => false,
  );
}
