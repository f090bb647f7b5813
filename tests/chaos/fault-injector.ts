import { setTimeout as sleep } from 'node:timers/promises';
import { clientsParty, type Network, type Party, type Path } from '@quorate/bench';
import type { MemberProcess } from '../system/harness/member-process.ts';
import { damageIndexFile } from '../system/harness/file-damage.ts';
import { LogTail } from './log-tail.ts';
import type { Members } from './members.ts';
import { type Cut, type Fault, type FaultKind, faultText, type Target } from './schedule.ts';

/** So long after it has a snapshot, a member with a large store is in the middle of the installation. */
const installingAfterMs = 500;

/** Injects the faults of a schedule into a cluster. */
export class FaultInjector {
  /** The number of faults of each kind. */
  readonly counts = new Map<FaultKind, number>();
  /** The number of processes that were ended by SIGKILL, and by SIGTERM. */
  killed = 0;
  restarted = 0;
  /** The number of faults that were skipped because another fault of the same process had not ended. */
  skipped = 0;
  readonly #members: Members;
  readonly #network: Network;
  readonly #tell: (line: string) => void;

  /** `tell` is called with a line for each fault. */
  constructor(members: Members, network: Network, tell: (line: string) => void) {
    this.#members = members;
    this.#network = network;
    this.#tell = tell;
  }

  /**
   * Injects each fault at its time. Resolves when `minutes` have passed and all faults have ended: all processes run and all
   * paths are open.
   */
  async run(faults: readonly Fault[], minutes: number): Promise<void> {
    const startedMs = performance.now();
    const underWay: Promise<void>[] = [sleep(minutes * 60_000)];
    for (const fault of faults) {
      await sleep(Math.max(0, startedMs + fault.atMs - performance.now()));
      this.#tell(faultText(fault));
      this.counts.set(fault.kind, (this.counts.get(fault.kind) ?? 0) + 1);
      const noted = this.#inject(fault).catch((error: unknown) => {
        this.#members.problems.push(`after "${faultText(fault)}": ${String(error)}`);
      });
      underWay.push(noted);
    }
    await Promise.all(underWay);
  }

  async #inject(fault: Fault): Promise<void> {
    switch (fault.kind) {
      case 'kill':
        return this.#kill([await this.#resolve(fault.target)], fault.downMs);
      case 'kill-all':
        return this.#kill(this.#members.all, fault.downMs);
      case 'restart':
        return this.#restart(await this.#resolve(fault.target), fault.downMs);
      case 'rolling-restart':
        return this.#rollingRestart();
      case 'pause':
        return this.#pause(await this.#resolve(fault.target), fault.forMs);
      case 'partition': {
        const group = fault.group.map((position) => this.#members.at(position));
        return this.#cut(bothWays(this.#between(group)), fault.cut, fault.forMs);
      }
      case 'isolate-leader': {
        const leader = await this.#resolve('leader');
        return this.#cut(bothWays(this.#between([leader])), fault.cut, fault.forMs);
      }
      case 'one-way': {
        const outward = this.#between([await this.#resolve(fault.target)]);
        return this.#cut(fault.direction === 'out' ? outward : outward.map(reverse), fault.cut, fault.forMs);
      }
      case 'broken-link': {
        const [one, other] = fault.pair.map((position) => this.#members.at(position).name);
        return this.#cut(bothWays([{ from: one ?? '', to: other ?? '' }]), fault.cut, fault.forMs);
      }
      case 'delay':
      case 'slow': {
        const paths = this.#between([await this.#resolve(fault.target)]);
        const heal = this.#network.disturb(
          paths,
          fault.kind === 'delay'
            ? { kind: 'delay', delayMs: fault.delayMs }
            : { kind: 'throttle', bytesPerSecond: fault.bytesPerSecond },
        );
        await sleep(fault.forMs);
        return heal();
      }
      case 'reset': {
        const member = await this.#resolve(fault.target);
        this.#network.reset([...this.#between([member]), { from: clientsParty, to: member.name }]);
        return;
      }
      case 'lost-answers': {
        const member = await this.#resolve(fault.target);
        return this.#cut([{ from: member.name, to: clientsParty }], fault.cut, fault.forMs);
      }
      case 'damage-index':
        return this.#damageIndex(await this.#resolve(fault.target), fault);
      case 'kill-source':
        await this.#provokeTransfer();
        return this.#kill([await this.#resolve('leader')], fault.downMs);
      case 'kill-threads':
        return this.#killThreadsOfTransfer();
    }
  }

  async #damageIndex(
    member: MemberProcess,
    { damage, percent }: Extract<Fault, { kind: 'damage-index' }>,
  ): Promise<void> {
    await this.#claim([member], async () => {
      this.killed += 1;
      await member.kill();
      await damageIndexFile(member, damage, percent);
      member.start();
    });
  }

  /** Lets a follower fall behind. Resolves to its log when it begins to fetch a snapshot, or to null if it does not. */
  async #provokeTransfer(): Promise<LogTail | null> {
    const leader = await this.#resolve('leader');
    const follower = this.#members.at(leader === this.#members.at(0) ? 1 : 0);
    const log = new LogTail(follower);
    await this.#claim([follower], async () => {
      this.killed += 1;
      await follower.kill();
      await new LogTail(leader).says('compacted the log', 2);
      follower.start();
    });
    return (await log.says('fetches the snapshot')) ? log : null;
  }

  /** First the leader loses the thread that reads its store, then the follower the one that copies SQLite's log. */
  async #killThreadsOfTransfer(): Promise<void> {
    const log = await this.#provokeTransfer();
    await this.#killThreads();
    if (log === null || !(await log.says('has fetched the snapshot'))) return;
    await sleep(installingAfterMs);
    await this.#killThreads();
  }

  async #killThreads(): Promise<void> {
    await Promise.all(
      this.#members.all.map((member) => this.#claim([member], () => this.#members.killThreads(member))),
    );
  }

  async #kill(members: readonly MemberProcess[], downMs: number): Promise<void> {
    await this.#claim(members, async () => {
      this.killed += members.length;
      await Promise.all(members.map((member) => member.kill()));
      await sleep(downMs);
      for (const member of members) {
        member.start();
      }
    });
  }

  async #restart(member: MemberProcess, downMs: number): Promise<void> {
    await this.#claim([member], async () => {
      this.restarted += 1;
      await this.#members.stop(member);
      await sleep(downMs);
      member.start();
    });
  }

  async #rollingRestart(): Promise<void> {
    for (const member of this.#members.all) {
      await this.#restart(member, 0);
      await this.#members.serves(member);
    }
  }

  async #pause(member: MemberProcess, forMs: number): Promise<void> {
    await this.#claim([member], async () => {
      member.pause();
      await sleep(forMs);
      member.resume();
    });
  }

  async #claim(members: readonly MemberProcess[], work: () => Promise<void>): Promise<void> {
    if (!(await this.#members.claim(members, work))) {
      this.skipped += 1;
    }
  }

  async #cut(paths: readonly Path[], cut: Cut, forMs: number): Promise<void> {
    const heal = this.#network.disturb(paths, { kind: cut === 'refused' ? 'refuse' : 'hold' });
    await sleep(forMs);
    if (cut === 'lost') {
      this.#network.reset(paths);
    }
    heal();
  }

  /** The position of the target. If it is the leader and there is none, the first member. */
  async #resolve(target: Target): Promise<MemberProcess> {
    if (target !== 'leader') {
      return this.#members.at(target);
    }
    return (await this.#members.leader()) ?? this.#members.at(0);
  }

  /** The paths from each of these members to each of the others. */
  #between(group: readonly MemberProcess[]): Path[] {
    const others = this.#members.all.filter((member) => !group.includes(member));
    return group.flatMap(({ name: from }) => others.map(({ name: to }) => ({ from, to })));
  }
}

function reverse({ from, to }: Path): { from: Party; to: Party } {
  return { from: to, to: from };
}

function bothWays(paths: readonly Path[]): Path[] {
  return [...paths, ...paths.map(reverse)];
}
