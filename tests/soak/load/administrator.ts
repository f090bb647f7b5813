import { rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Members } from '../../chaos/members.ts';
import { eventually } from '../../system/harness/eventually.ts';
import type { MemberProcess } from '../../system/harness/member-process.ts';
import { addMember, type NewMember } from '../../system/harness/new-member.ts';
import type { TestCluster } from '../../system/harness/test-cluster.ts';

const deeds = ['restart', 'move-leader', 'kill', 'replace'] as const;
export type Deed = (typeof deeds)[number];

/** How the member with a position is started. */
type SetupOf = (position: number) => Pick<NewMember, 'flags' | 'electionTimeoutMs'>;

const timeoutMs = 300_000;
const downMs = 3_000;

/** Does to a cluster what its operators do in the course of years, in a fixed order. */
export class Administrator {
  /** How often each thing was done. */
  readonly counts = new Map<Deed | 'back-up' | 'compact' | 'renew-certificates', number>();
  readonly #cluster: TestCluster;
  readonly #members: Members;
  readonly #setupOf: SetupOf;
  #deedsDone = 0;

  constructor(cluster: TestCluster, members: Members, setupOf: SetupOf) {
    this.#cluster = cluster;
    this.#members = members;
    this.#setupOf = setupOf;
  }

  async compact(revision: number): Promise<void> {
    await this.#cluster.client.compact(revision, { timeoutMs });
    this.#count('compact');
  }

  /** Makes a backup, and renews the certificates if there are any. */
  async maintain(): Promise<void> {
    const { client, security, members } = this.#cluster;
    for await (const part of client.snapshot()) void part;
    this.#count('back-up');
    for (const { name, peerUrl } of members) await security.flagsFor(name, peerUrl);
    if (security.scheme === 'https') this.#count('renew-certificates');
  }

  /**
   * Does the next thing to a member. The first member is left alone, so that the longest life of a process is that of the
   * run. The others take turns.
   */
  async disturb(): Promise<Deed | null> {
    const others = this.#cluster.members.slice(1);
    const member = others[Math.floor(this.#deedsDone / deeds.length + this.#deedsDone) % others.length];
    const deed = deeds[this.#deedsDone % deeds.length];
    if (member === undefined || deed === undefined) return null;
    this.#deedsDone += 1;
    this.#count(deed);
    await this.#members.claim([member], () => this.#do(deed, member));
    await this.#cluster.leader();
    return deed;
  }

  async #do(deed: Deed, member: MemberProcess): Promise<void> {
    switch (deed) {
      case 'restart':
        await this.#members.stop(member);
        member.start();
        return;
      case 'kill':
        await member.kill();
        await sleep(downMs);
        member.start();
        return;
      case 'move-leader': {
        const { memberId } = await this.#cluster.status(member);
        return eventually(`${member.name} leads`, async () => {
          const leader = await this.#cluster.leader();
          if (leader === member) return;
          await this.#cluster.client.moveLeader(leader.endpoint, memberId, { timeoutMs });
        });
      }
      case 'replace':
        return this.#replace(member);
    }
  }

  /** Removes a member, and adds one with the same name and addresses that has no data. */
  async #replace(member: MemberProcess): Promise<void> {
    const { client, members } = this.#cluster;
    const { memberId } = await this.#cluster.status(member);
    // The cluster refuses changes of members while one of the others is not connected.
    await eventually(`${member.name} is removed`, async () => {
      const isMember = (await client.members()).some(({ id }) => id === memberId);
      if (isMember) await client.removeMember(memberId, { timeoutMs });
    });
    await member.kill(); // Otherwise it would end by itself.
    await rm(member.plan.dataDirectory, { recursive: true, force: true });
    const successor = await eventually(`${member.name} is added`, () =>
      addMember(this.#cluster, {
        name: member.name,
        clientPort: member.plan.clientPort,
        peerPort: member.plan.peerPort,
        endpoints: members.filter((other) => other !== member).map(({ endpoint }) => endpoint),
        ...this.#setupOf(members.indexOf(member)),
      }),
    );
    this.#cluster.replace(member, successor);
    successor.start();
    await eventually(`${member.name} votes again`, async () => {
      const found = (await client.members()).filter(({ isLearner }) => !isLearner);
      if (found.length < members.length) throw new Error(`${found.length} members vote`);
    });
  }

  #count(deed: Parameters<Administrator['counts']['set']>[0]): void {
    this.counts.set(deed, (this.counts.get(deed) ?? 0) + 1);
  }
}
