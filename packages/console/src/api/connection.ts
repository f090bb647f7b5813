import { signal } from '@preact/signals';

/** The process that runs the member of a shared directory. */
export type Host = { readonly pid: number; readonly release: string; readonly processes: number };

/** What a member says about itself without a login. `origins` are those of the voters of its cluster. */
type Identity = {
  readonly clusterId: string;
  readonly name: string;
  readonly origins: readonly string[];
  readonly host?: Host;
  readonly hasLogins?: boolean;
};

/** A member that gets the calls of the page. */
export type Target = {
  /** Null before its first answer. Behind a balancer, the address. */
  readonly name: string | null;
  /** The URL above `/v3/` and `/console/`. */
  readonly root: string;
  /** Aborted when the page has turned to another member. */
  readonly left: AbortSignal;
};

type Found = Omit<Target, 'left'> & { readonly storeOption: readonly string[] };

/** A command with this placeholder fails, whereas one without the option would go to the default endpoint. */
const unknownStore: readonly string[] = ['--endpoints', 'MEMBER_URL'];

const answerMaxMs = 5_000;
/** After this time a balancer is asked again, because it may have chosen a member that hangs. */
const askAgainMs = 1_000;
const loopbackUrl = /^https?:\/\/(?:localhost|127(?:\.\d+){3}|\[::1\]|0\.0\.0\.0)(?:[:/]|$)/;

/**
 * Chooses the member that the page calls: the one that has served it, and another one of the same cluster when that
 * fails. No other member gets a call, and with it a token, before it has named the cluster.
 */
export class Connection {
  readonly #home: string;
  readonly #target;
  readonly #silentSinceMs = signal<number | null>(null);
  readonly #host = signal<Host | null>(null);
  readonly #hasLogins = signal(true);
  readonly #storeOption = signal<readonly string[]>(unknownStore);
  #leaving = new AbortController();
  /** The first answer counts, because the page's content security policy names the members of that time. */
  #first: Identity | null = null;
  #answeredMs = Date.now();
  #isHomeTaken = false;
  #isHomeShared = false;
  #checking: Promise<void> | null = null;

  /** `home` is the root of the member that has served the page. */
  constructor(home: URL) {
    this.#home = home.href;
    this.#target = signal<Target>({ name: null, root: this.#home, left: this.#leaving.signal });
  }

  get target(): Target {
    return this.#target.value;
  }

  /** The host of the member that has served the page. Null unless that has a shared directory. */
  get host(): Host | null {
    return this.#host.value;
  }

  /** False if the member that has last answered has authentication turned off. */
  get hasLogins(): boolean {
    return this.#hasLogins.value;
  }

  /** The option by which a `quorate` command reaches the store that the page shows. */
  get storeOption(): readonly string[] {
    return this.#storeOption.value;
  }

  /** The name of the member that has served the page, if the page now calls another one. Otherwise null. */
  get replaced(): string | null {
    return this.target.root === this.#home ? null : this.#homeName;
  }

  /** When a member last answered, if none does now. Otherwise null. */
  get silentSinceMs(): number | null {
    return this.#silentSinceMs.value;
  }

  /** Whether the target has last answered as a member of another cluster. It then must get no call. */
  get isForeign(): boolean {
    return this.#isHomeTaken && this.target.root === this.#home;
  }

  /** Whether each call may reach another member. A proxy or a port forward looks the same. */
  get isBalanced(): boolean {
    return this.#isHomeShared && this.target.root === this.#home;
  }

  /** Looks whether the target answers, and turns to another member if not. Callers at the same time share one check. */
  async check(): Promise<void> {
    this.#checking ??= this.#choose().finally(() => {
      this.#checking = null;
    });
    return this.#checking;
  }

  async #choose(): Promise<void> {
    const { root } = this.target;
    const others = this.#roots().filter((each) => each !== root);
    if (this.isBalanced) others.push(root, root);
    const found = await this.#identify(root, this.isBalanced ? askAgainMs : answerMaxMs)
      .catch(async () => Promise.any(others.map(async (each) => this.#identify(each))))
      .catch(() => null);
    if (found !== null) this.#answeredMs = Date.now();
    this.#silentSinceMs.value = found === null ? this.#answeredMs : null;
    const option = found?.storeOption ?? (this.#isHomeTaken ? unknownStore : this.#storeOption.peek());
    if (option.join() !== this.#storeOption.peek().join()) this.#storeOption.value = option;
    // Another program may take the port of a member that is gone.
    this.#turnTo(found ?? { name: this.#homeName, root: this.#home });
  }

  get #homeName(): string | null {
    return this.#isHomeShared ? new URL(this.#home).host : (this.#first?.name ?? null);
  }

  #roots(): readonly string[] {
    const roots = (this.#first?.origins ?? []).map((origin) => `${origin}/`);
    // Behind a proxy or a port forward, the URLs of the members may mean something else to this browser.
    return roots.includes(this.#home) ? roots : [this.#home];
  }

  /** Rejects unless a member of the page's cluster answers there. */
  async #identify(root: string, timeoutMs = answerMaxMs): Promise<Found> {
    const response = await fetch(`${root}console/member.json`, {
      // Otherwise the browser lets requests for one URL wait for each other.
      cache: 'no-store',
      signal: AbortSignal.timeout(timeoutMs),
    });
    if (!response.ok) throw new Error(`${root} answers with the status ${response.status}`);
    const identity = (await response.json()) as Identity;
    this.#first ??= identity;
    const isForeign = identity.clusterId !== this.#first.clusterId;
    if (root === this.#home) this.#isHomeTaken = isForeign;
    if (isForeign) throw new Error(`${root} belongs to another cluster`);
    this.#hasLogins.value = identity.hasLogins !== false;
    const storeOption = storeOptionOf(root, identity, response.headers.get('quorate-data-dir'));
    if (root !== this.#home) return { name: identity.name, root, storeOption };
    const host = identity.host ?? null;
    if (JSON.stringify(host) !== JSON.stringify(this.#host.peek())) this.#host.value = host;
    const { name, origins } = this.#first;
    this.#isHomeShared ||= identity.name !== name || !origins.includes(root.slice(0, -1));
    return { name: this.#homeName, root, storeOption };
  }

  #turnTo({ name, root }: Omit<Target, 'left'>): void {
    if (root !== this.target.root) {
      this.#leaving.abort();
      this.#leaving = new AbortController();
    } else if (name === this.target.name) return;
    this.#target.value = { name, root, left: this.#leaving.signal };
  }
}

/** `dataDir` is percent-encoded, and comes from `quorate console`. */
function storeOptionOf(root: string, { origins, host }: Identity, dataDir: string | null): readonly string[] {
  if (dataDir !== null) return ['--data-dir', decodeURIComponent(dataDir)];
  if (new URL(root).pathname === '/') return ['--endpoints', endpointOf(root)];
  // Commands cannot use a proxy that adds a path. A shared directory is reached by its path, which the page does not know.
  if (host !== undefined) return ['--data-dir', 'DATA_DIR'];
  // On the browser's machine, a loopback address of a remote member would lead to another store.
  const usable = origins.filter((origin) => loopbackUrl.test(root) || !loopbackUrl.test(origin));
  return usable.length === 0 ? unknownStore : ['--endpoints', usable.map(endpointOf).join()];
}

/** An endpoint needs its port, even if that is the default of the scheme. */
function endpointOf(url: string): string {
  const { protocol, hostname, port } = new URL(url);
  return `${protocol}//${hostname}:${port || (protocol === 'https:' ? 443 : 80)}`;
}
