import { lookup, Resolver } from 'node:dns/promises';
import { codeOf } from '@quorate/protocol/realms';

/** The address of a service in an SRV record (RFC 2782). The host may have a trailing dot. */
export type ServiceRecord = { readonly host: string; readonly port: number };

/** DNS queries. A name that does not exist gives an empty list. All other failures reject. */
export interface Dns {
  /** The SRV records of a name such as `_etcd-server._tcp.example.com`, in no order. */
  services(name: string): Promise<readonly ServiceRecord[]>;
  /** The IP addresses that connecting to a host would use. An IP address resolves to itself. */
  addresses(host: string): Promise<readonly string[]>;
  /** Cancels all queries. */
  cancel(): void;
}

/** The timeout of one query in milliseconds, and the number of attempts. */
const answerTimeoutMs = 2_000;
const triesMax = 2;

/** Uses the host's DNS configuration, or the given resolver. */
export class SystemDns implements Dns {
  readonly #resolver: Resolver;

  constructor(resolver: Resolver = new Resolver({ timeout: answerTimeoutMs, tries: triesMax })) {
    this.#resolver = resolver;
  }

  async services(name: string): Promise<readonly ServiceRecord[]> {
    const records = await this.#resolver.resolveSrv(name).catch(emptyIfAbsent);
    return records.map((record) => ({ host: record.name, port: record.port }));
  }

  async addresses(host: string): Promise<readonly string[]> {
    const found = await lookup(host, { all: true }).catch(emptyIfAbsent);
    return found.map(({ address }) => address);
  }

  cancel(): void {
    this.#resolver.cancel();
  }
}

/** The error codes of a missing name, and of a name without records of this type. */
const absentCodes: ReadonlySet<unknown> = new Set(['ENOTFOUND', 'ENODATA']);

function emptyIfAbsent(error: unknown): readonly never[] {
  if (absentCodes.has(codeOf(error))) return [];
  throw error;
}
