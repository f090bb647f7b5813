import { randomUUID } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ClusterAccess, keyPrefix, type MemberPlan, type System } from '@quorate/bench';
import { CertificateAuthority, type CertifiedKey } from '@quorate/certificates';
import type { QuorateClient } from '@quorate/client';

/** The certificates and the users of one cluster. */
export class Credentials {
  readonly #directory: string;
  readonly #ca = CertificateAuthority.create();
  /** No user has this name, so that only the login gives the load its rights. */
  readonly #client = this.#ca.issueClient('client');
  readonly #root = this.#ca.issueClient('root');
  readonly #user = { name: 'bench', password: randomUUID() };

  private constructor(directory: string) {
    this.#directory = directory;
  }

  /** Makes a CA, and writes the files of the load into the directory. */
  static create(directory: string): Credentials {
    const credentials = new Credentials(directory);
    mkdirSync(directory, { recursive: true });
    credentials.#write('ca', credentials.#ca);
    credentials.#write('client', credentials.#client);
    return credentials;
  }

  /** The flags with which benchmarks/go/load logs in. */
  get loadFlags(): string[] {
    return [`-certificates=${this.#directory}`, `-user=${this.#user.name}:${this.#user.password}`];
  }

  /** The user logs in with a password. Root is known by its certificate, so no password hash is in the time of a start. */
  accessOf(who: 'user' | 'root'): ClusterAccess {
    const { certificate: cert, key } = who === 'root' ? this.#root : this.#client;
    return {
      tls: { ca: this.#ca.certificate, cert, key },
      ...(who === 'user' && { user: this.#user }),
    };
  }

  /** The same system, with members that demand certificates of clients and of each other. */
  secure(system: System): System {
    return {
      ...system,
      command: (plain, all) => {
        const member = withHttps(plain);
        const path = this.#write(member.name, this.#ca.issueMember(member));
        const flags = ['--', '--peer-'].flatMap((prefix) => [
          `${prefix}cert-file=${path}.crt`,
          `${prefix}key-file=${path}.key`,
          `${prefix}trusted-ca-file=${join(this.#directory, 'ca.crt')}`,
          `${prefix}client-cert-auth`,
        ]);
        const { file, args } = system.command(member, all.map(withHttps));
        return { file, args: [...args, ...flags] };
      },
    };
  }

  /** Adds the user, with a role for the keys of the benchmark, and enables authentication. */
  async enableLogins({ users, roles, authentication }: QuorateClient): Promise<void> {
    for (const { name, password } of [{ name: 'root', password: randomUUID() }, this.#user]) {
      await users.add(name, { password });
      await roles.add(name);
      await users.grantRole(name, name);
    }
    await roles.grantPermission(this.#user.name, 'readwrite', { prefix: keyPrefix });
    await authentication.enable();
  }

  /** Returns the path of both files, without the extension. */
  #write(name: string, { certificate, key }: CertifiedKey): string {
    const path = join(this.#directory, name);
    writeFileSync(`${path}.crt`, certificate);
    writeFileSync(`${path}.key`, key, { mode: 0o600 });
    return path;
  }
}

export function withHttps(member: MemberPlan): MemberPlan {
  const clientUrl = member.clientUrl.replace('http:', 'https:');
  const peerUrl = member.peerUrl.replace('http:', 'https:');
  return { ...member, clientUrl, peerUrl, advertisedClientUrl: clientUrl, advertisedPeerUrl: peerUrl };
}
