import { QuorateClient, type MemberStatus } from '@quorate/client';
import type { MemberProcess } from '../system/harness/member-process.ts';
import type { TestCluster } from '../system/harness/test-cluster.ts';

/** A member that does not answer within this time does not count as the leader. */
const statusTimeoutMs = 500;
/** How long a fault waits for a member that may just have started. */
const servesTimeoutMs = 5_000;

/**
 * The processes of a cluster. Only one fault at a time may kill, restart or pause a process. So a process without a
 * fault must run, and if it does not, it has ended by itself.
 */
export class Members {
  readonly #cluster: TestCluster;
  readonly #claimed = new Set<MemberProcess>();
  /** Explanations of unexpected ends of processes. */
  readonly problems: string[] = [];

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
  }

  get all(): readonly MemberProcess[] {
    return this.#cluster.members;
  }

  at(position: number): MemberProcess {
    return this.#cluster.member(position);
  }

  /** The leader of the highest term among the members that answer, or null. */
  async leader(): Promise<MemberProcess | null> {
    const statuses = await Promise.all(this.all.map((member) => this.#status(member)));
    const leading = statuses.flatMap((status, position) =>
      status?.isLeader === true ? [{ member: this.at(position), term: status.term }] : [],
    );
    leading.sort((one, other) => other.term - one.term);
    return leading[0]?.member ?? null;
  }

  /** The highest term of any member. */
  async term(): Promise<number> {
    const statuses = await Promise.all(this.all.map((member) => this.#status(member)));
    return Math.max(0, ...statuses.map((status) => status?.term ?? 0));
  }

  /** The number of messages of this kind in the logs of all members. */
  count(message: RegExp): number {
    return this.all.flatMap((member) => member.logLines()).filter(({ msg }) => message.test(msg)).length;
  }

  /** Runs a fault of these processes. Returns false without doing anything if one of them already has a fault. */
  async claim(members: readonly MemberProcess[], work: () => Promise<void>): Promise<boolean> {
    if (members.some((member) => this.#claimed.has(member))) {
      return false;
    }
    for (const member of members) {
      this.#claimed.add(member);
    }
    try {
      this.checkRunning(members);
      await work();
      return true;
    } finally {
      for (const member of members) {
        this.#claimed.delete(member);
      }
    }
  }

  /** Notes which of these processes do not run although they should. */
  checkRunning(members: readonly MemberProcess[]): void {
    for (const member of members) {
      if (!member.isRunning) {
        this.problems.push(`${member.name} ended itself:\n${member.lastOutput()}`);
      }
    }
  }

  /** Stops a process, and notes a failure of that. SIGTERM may kill a process that has just started. */
  async stop(member: MemberProcess): Promise<void> {
    const code = await member.stop();
    if (code !== 0 && member.signal !== 'SIGTERM') {
      const how = code ?? member.signal;
      this.problems.push(`${member.name} was asked to stop and ended with ${how}:\n${member.lastOutput()}`);
    }
  }

  /** Waits until a process answers a linearizable read, but only for some seconds. */
  async serves(member: MemberProcess): Promise<void> {
    await using client = new QuorateClient({ endpoints: member.endpoint, timeoutMs: servesTimeoutMs });
    await client.count({ prefix: '' }).catch(() => undefined); // Others do harm as well: it may not get there.
  }

  /** Kills the worker threads of a process: see mortal-threads.ts. One that does not answer may not have loaded that. */
  async killThreads(member: MemberProcess): Promise<void> {
    const status = await this.#status(member, servesTimeoutMs);
    if (status !== null && member.pid !== null) process.kill(member.pid, 'SIGUSR2');
  }

  async #status(member: MemberProcess, timeoutMs = statusTimeoutMs): Promise<MemberStatus | null> {
    return this.#cluster.client.status(member.endpoint, { timeoutMs }).catch(() => null);
  }
}
