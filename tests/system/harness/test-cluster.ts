import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type KeyRange, type MemberStatus, QuorateClient, type QuorateClientOptions } from '@quorate/client';
import { type ClusterSecurity, MutualTls, plaintext } from './cluster-security.ts';
import { eventually, HopelessError } from './eventually.ts';
import { freePorts } from './free-ports.ts';
import { MemberProcess } from './member-process.ts';
import { reportsSteps, step } from './steps.ts';
import { TemporaryDirectory } from './temporary-directory.ts';

export type TestClusterOptions = {
  readonly members?: number;
  /** Additional flags for all members. */
  readonly flags?: readonly string[];
  /** Additional flags for the member with this index, from 0. */
  readonly flagsOf?: (index: number) => readonly string[];
  /** Additional variables for all members. */
  readonly environment?: Readonly<Record<string, string>>;
  /**
   * The election timeout. Default: 10,000. It is long, so that a leader is not deposed because the machine is busy. If
   * a leader is killed, its connections close, and followers notice that at once. Tests with leaders that hang use a
   * few seconds. Null leaves members their default timeouts.
   */
  readonly electionTimeoutMs?: number | null;
  /**
   * Adds a proxy between members: receives the name and the peer port of a member, and returns the port that other
   * members use. Default: the same port.
   */
  readonly exposePeer?: (name: string, port: number) => Promise<number>;
  /** Mutual TLS, users and roles. Default: only if QUORATE_TEST_SECURE is set, as `npm run suite -- secure` does. */
  readonly secure?: boolean;
};

/** `TestClusterOptions.electionTimeoutMs` explains it. */
export const patientElectionTimeoutMs = 10_000;

/** The flags for `TestClusterOptions.electionTimeoutMs`. */
export function timeoutFlags(ms: number | null = patientElectionTimeoutMs): readonly string[] {
  return ms === null ? [] : [`--election-timeout=${ms}`];
}

/** So long that only a failing test reaches it. */
export const requestTimeoutMs = 120_000;

/**
 * A cluster of real member processes on free loopback ports, with its data in a temporary directory.
 * Disposal ends the processes and removes the data.
 */
export class TestCluster implements AsyncDisposable {
  #members: readonly MemberProcess[];
  /** A client with the endpoints of all members. */
  readonly client: QuorateClient;
  readonly security: ClusterSecurity;
  readonly #directory: TemporaryDirectory;
  readonly #others: MemberProcess[] = [];
  #reportedTerm = 0;

  private constructor(
    directory: TemporaryDirectory,
    security: ClusterSecurity,
    members: readonly MemberProcess[],
  ) {
    this.#directory = directory;
    this.security = security;
    this.#members = members;
    this.client = this.connect();
  }

  /** Starts all members and waits until one of them leads. */
  static async start(options: TestClusterOptions = {}): Promise<TestCluster> {
    const cluster = await TestCluster.prepare(options);
    try {
      await cluster.startAll();
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
    return cluster;
  }

  /** Prepares the cluster without starting its members. */
  static async prepare(options: TestClusterOptions = {}): Promise<TestCluster> {
    const directory = await TemporaryDirectory.create();
    const { secure = process.env['QUORATE_TEST_SECURE'] !== undefined } = options;
    const security = secure ? await MutualTls.create(join(directory.path, 'certificates')) : plaintext;
    const members = await planMembers(directory.path, security, options);
    return new TestCluster(directory, security, members);
  }

  /** A client with the rights of `client`, and by default with its endpoints and its patience. */
  connect(options: Partial<QuorateClientOptions> = {}): QuorateClient {
    return new QuorateClient({
      endpoints: this.endpoints,
      timeoutMs: requestTimeoutMs,
      ...this.security.client,
      ...options,
    });
  }

  /** The environment in which commands reach these members, by default all. */
  environment(endpoints: readonly string[] = this.endpoints): Readonly<Record<string, string>> {
    return { ...this.security.environment, QUORATE_ENDPOINTS: endpoints.join(',') };
  }

  get members(): readonly MemberProcess[] {
    return this.#members;
  }

  /** Puts another process in the place of a member that has ended. It must have the same name and ports. */
  replace(old: MemberProcess, successor: MemberProcess): void {
    assert(
      !old.isRunning && old.endpoint === successor.endpoint,
      `${successor.name} does not replace ${old.name}`,
    );
    this.#members = this.#members.map((member) => (member === old ? successor : member));
  }

  get endpoints(): readonly string[] {
    return this.members.map((member) => member.endpoint);
  }

  /** The directory of the cluster, also for files of the test. */
  get directory(): string {
    return this.#directory.path;
  }

  /** Keeps data and logs after disposal. */
  keepDirectory(): void {
    this.#directory.keep();
  }

  member(index: number): MemberProcess {
    const member = this.members[index];
    assert(member !== undefined, `there is no member ${index}`);
    return member;
  }

  /** The running members. */
  get running(): readonly MemberProcess[] {
    return this.members.filter((member) => member.isRunning);
  }

  /** Starts all members that do not run, and waits until all agree on a leader. */
  async startAll(): Promise<MemberProcess> {
    for (const member of this.members) {
      if (!member.isRunning) member.start();
    }
    const leader = await this.leader();
    for (const member of this.members) {
      assert(member.isRunning, `${member.name} has ended:\n${member.lastOutput()}`);
    }
    await this.security.establish(this.client);
    return leader;
  }

  /** Waits until a member answers, and returns its status. */
  async status(member: MemberProcess): Promise<MemberStatus> {
    return eventually(`${member.name} answers`, () => this.client.status(member.endpoint));
  }

  /** Waits until all running members agree on a running leader, and returns it. */
  async leader(): Promise<MemberProcess> {
    return eventually('the members agree on a leader', async () => {
      this.#checkMajorityRuns();
      const statuses = await Promise.all(this.running.map(({ endpoint }) => this.client.status(endpoint)));
      const [first] = statuses;
      assert(first !== undefined && first.leader !== 0n, 'no leader is known');
      for (const status of statuses) {
        assert.equal(status.leader, first.leader, `${status.endpoint} knows another leader`);
        assert.equal(status.term, first.term, `${status.endpoint} is in another term`);
      }
      const leading = statuses.find((status) => status.isLeader);
      const member = this.running.find(({ endpoint }) => endpoint === leading?.endpoint);
      assert(member !== undefined, 'the leader does not run');
      if (reportsSteps) this.#reportLeader(member, first.term);
      return member;
    });
  }

  async followers(): Promise<readonly MemberProcess[]> {
    const leader = await this.leader();
    return this.running.filter((member) => member !== leader);
  }

  /** Runs `work` with a client that knows only this member. */
  async onlyThrough<T>(member: MemberProcess, work: (client: QuorateClient) => Promise<T>): Promise<T> {
    await using client = this.connect({ endpoints: member.endpoint });
    return await work(client);
  }

  /** Waits until all running members have applied every change that was acknowledged, such as a compaction. */
  async catchUp(): Promise<void> {
    await Promise.all(this.running.map((member) => this.onlyThrough(member, (client) => client.get('any'))));
  }

  /** Reads a key from one member's own data. Null if it does not exist there. */
  async readLocally(member: MemberProcess, key: string): Promise<string | null> {
    return this.onlyThrough(member, async (client) => {
      const entry = await client.get(key, { serializable: true });
      return entry?.text() ?? null;
    });
  }

  /** The keys and values in one member's own data, as text. */
  async contentOf(member: MemberProcess, range: KeyRange = { prefix: '' }): Promise<readonly string[]> {
    return this.onlyThrough(member, async (client) => {
      const { items } = await client.rangePage(range, { serializable: true });
      return items.map(
        (entry) => `${entry.keyText()}=${entry.text()} @${entry.modRevision} v${entry.version}`,
      );
    });
  }

  /** Waits until all running members have the same content, and returns it. */
  async agreedContent(range?: KeyRange): Promise<readonly string[]> {
    return eventually('the members have the same content', async () => {
      const [first, ...others] = await Promise.all(
        this.running.map((member) => this.contentOf(member, range)),
      );
      assert(first !== undefined);
      for (const other of others) {
        assert.deepEqual(other, first);
      }
      return first;
    });
  }

  /** Reports each leader once. Before the first, it reports the replication mode that the members have logged. */
  #reportLeader(leader: MemberProcess, term: number): void {
    if (this.#reportedTerm === 0) {
      const logged = this.running.flatMap((member) =>
        member.logLines().flatMap((line) => line['replication'] ?? []),
      );
      step(
        `${this.running.length} members run in the mode ${[...new Set(logged)].map(String).join(' and ')}.`,
      );
    }
    if (term !== this.#reportedTerm) step(`${leader.name} leads in term ${term}.`);
    this.#reportedTerm = term;
  }

  #checkMajorityRuns(): void {
    if (this.running.length * 2 <= this.members.length) {
      const ends = this.members.map((member) => `${member.name}: ${member.lastOutput()}`);
      throw new HopelessError(`too few members run for a leader\n${ends.join('\n')}`);
    }
  }

  /** Disposal also ends this process, which is not among `members`. Else a failed test would never end. */
  own(member: MemberProcess): void {
    this.#others.push(member);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close();
    await Promise.all([...this.members, ...this.#others].map((member) => member.kill()));
    await this.#directory[Symbol.asyncDispose]();
  }
}

/** Prepares the members of a new cluster. */
async function planMembers(
  directory: string,
  security: ClusterSecurity,
  options: TestClusterOptions,
): Promise<MemberProcess[]> {
  const { scheme } = security;
  const count = options.members ?? 3;
  const ports = await freePorts(count * 2);
  const names = Array.from({ length: count }, (_, index) => `m${index + 1}`);
  const portOfPeer = (index: number): number => ports[index * 2 + 1] ?? 0;
  const exposedPorts = await Promise.all(
    names.map(async (name, index) => options.exposePeer?.(name, portOfPeer(index)) ?? portOfPeer(index)),
  );
  const exposedUrl = (index: number): string => `${scheme}://127.0.0.1:${exposedPorts[index] ?? 0}`;
  const initialCluster = names.map((name, index) => `${name}=${exposedUrl(index)}`).join(',');
  const flags = await Promise.all(names.map((name, index) => security.flagsFor(name, exposedUrl(index))));
  return names.map((name, index) => {
    const clientPort = ports[index * 2] ?? 0;
    const peerPort = portOfPeer(index);
    const dataDirectory = join(directory, name);
    return new MemberProcess({
      name,
      scheme,
      clientPort,
      peerPort,
      dataDirectory,
      logFile: join(directory, `${name}.log`),
      environment: options.environment ?? {},
      args: [
        `--name=${name}`,
        `--data-dir=${dataDirectory}`,
        `--listen-client-urls=${scheme}://127.0.0.1:${clientPort}`,
        `--listen-peer-urls=${scheme}://127.0.0.1:${peerPort}`,
        `--initial-advertise-peer-urls=${exposedUrl(index)}`,
        `--initial-cluster=${initialCluster}`,
        ...timeoutFlags(options.electionTimeoutMs),
        '--log-format=json',
        '--log-level=debug',
        ...(flags[index] ?? []),
        ...(options.flags ?? []),
        ...(options.flagsOf?.(index) ?? []),
      ],
    });
  });
}
