import { FakeMember } from './fake-member.ts';
import { SharedApi } from './shared-api.ts';

/** Members on real sockets that share one API; the first leads, unless told otherwise. */
export class FakeCluster implements AsyncDisposable {
  readonly api: SharedApi;
  readonly members: readonly FakeMember[];

  private constructor(api: SharedApi, members: readonly FakeMember[]) {
    this.api = api;
    this.members = members;
  }

  static async start(size: number, api = new SharedApi()): Promise<FakeCluster> {
    const members: FakeMember[] = [];
    for (let index = 0; index < size; index += 1) {
      members.push(await FakeMember.start(BigInt(index + 1), api));
    }
    const cluster = new FakeCluster(api, members);
    const list = members.map(({ id, endpoint }) => {
      return { id, name: `member-${id}`, clientUrls: [`http://${endpoint}`] };
    });
    for (const member of members) member.members = list;
    cluster.elect(0, 1);
    return cluster;
  }

  get endpoints(): string[] {
    return this.members.map((member) => member.endpoint);
  }

  /** The member at an index, which must exist. */
  member(index: number): FakeMember {
    const member = this.members[index];
    if (member === undefined) throw new RangeError(`no member ${index}`);
    return member;
  }

  /** All members agree from now on that one of them leads in a term. */
  elect(index: number, term: number): void {
    for (const member of this.members) {
      member.leader = this.member(index).id;
      member.term = term;
    }
  }

  /** All calls that reached any member, as `0:Put`. */
  calls(): string[] {
    return this.members.flatMap((member, index) => member.calls.map((call) => `${index}:${call}`));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const member of this.members) await member.stop();
  }
}
