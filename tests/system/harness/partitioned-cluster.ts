import assert from 'node:assert/strict';
import { LinkProxy, Network, PreciseClock } from '@quorate/bench';
import type { MemberProcess } from './member-process.ts';
import { TestCluster, type TestClusterOptions } from './test-cluster.ts';

/** A cluster whose members reach each other through proxies, so that a test can cut one off. Clients reach every member. */
export class PartitionedCluster implements AsyncDisposable {
  readonly cluster: TestCluster;
  readonly #network: Network;
  readonly #parts: AsyncDisposableStack;

  private constructor(cluster: TestCluster, network: Network, parts: AsyncDisposableStack) {
    this.cluster = cluster;
    this.#network = network;
    this.#parts = parts;
  }

  /** Starts three members without TLS, because a proxy reads from the first frame which member is calling. */
  static async start(
    options: Pick<TestClusterOptions, 'electionTimeoutMs' | 'flags'> = {},
  ): Promise<PartitionedCluster> {
    await using parts = new AsyncDisposableStack();
    const network = new Network(parts.use(new PreciseClock()));
    const namesByUrl = new Map<string, string>();
    const exposePeer = async (name: string, port: number): Promise<number> => {
      const proxy = parts.use(await LinkProxy.forPeers(network, name, port));
      namesByUrl.set(`http://${proxy.endpoint}`, name);
      return proxy.port;
    };
    const cluster = parts.use(await TestCluster.prepare({ ...options, secure: false, exposePeer }));
    // The proxies must know the ids before two members connect, so one member starts alone and lists them.
    const first = cluster.member(0);
    first.start();
    await cluster.status(first);
    const listed = await cluster.onlyThrough(first, (client) => client.members({ serializable: true }));
    for (const { id, peerUrls } of listed) {
      const name = namesByUrl.get(peerUrls[0] ?? '');
      assert(name !== undefined);
      network.introduce(id, name);
    }
    network.resetAll();
    await cluster.startAll();
    return new PartitionedCluster(cluster, network, parts.move());
  }

  /** Breaks the connections between a member and the others, and refuses new ones. The result ends the fault. */
  cutOff(member: MemberProcess): () => void {
    return this.#network.disturb(this.#pathsTo(member), { kind: 'refuse' });
  }

  /** Holds back what the other members send to a member, whose own messages still arrive. The result ends the fault. */
  holdMessagesTo(member: MemberProcess): () => void {
    return this.#network.disturb(this.#pathsTo(member), { kind: 'hold' });
  }

  /** Holds back what a member sends to the other members. The result ends the fault. */
  holdMessagesFrom(member: MemberProcess): () => void {
    const paths = this.#pathsTo(member).map(({ from, to }) => ({ from: to, to: from }));
    return this.#network.disturb(paths, { kind: 'hold' });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts.disposeAsync();
  }

  #pathsTo(member: MemberProcess): { from: string; to: string }[] {
    const others = this.cluster.members.filter((other) => other !== member);
    return others.map(({ name }) => ({ from: name, to: member.name }));
  }
}
