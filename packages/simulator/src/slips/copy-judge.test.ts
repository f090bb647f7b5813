// Situations that the judge must allow. Each step waits for the result of the one before, so any seed brings them about.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Kernel } from '../kernel/kernel.ts';
import { Trace } from '../kernel/trace.ts';
import { planWith } from '../scenarios/scenario.ts';
import { CopyOperator } from './copy-operator.ts';
import { HostControl } from './host-control.ts';
import { runSlips } from './run-slips.ts';

/** Establishes a cluster, lets `script` act as its operator, and returns the story. */
async function run(members: number, hasBackup: boolean, script): Promise<string> {
  const trace = new Trace(new Kernel(), 'story');
  const plan = planWith(1, { members, mode: 'pipelined' }, {}, []);
  const slips = { kind: 'old-copies', isToldNew: true, replacesItself: false, hasBackup };
  const { violation } = await runSlips(plan, slips, trace, async (parts) => {
    const { world, hosts, client, backup } = parts;
    backup?.bucket.endFaults();
    const control = new HostControl(world, hosts, client);
    const setup = control.setUp('real');
    const real = hosts.map((_, host) => control.newVolume(setup, host, 'real'));
    await control.start(real, [0]);
    await control.establish(real);
    const read = async (volumes) => {
      client.served.clear();
      await control.until('they serve', () => volumes.every((volume) => client.served.has(volume)));
    };
    const askLeader = async (request) => {
      const leader = () => hosts.find(({ member }) => member?.core?.role === 'leader')?.replica;
      await control.until('a member leads', () => leader() !== undefined);
      await request(leader(), { deadlineMs: leader().clock.monotonicMs() + 10_000 });
    };
    const partition = (side, otherSide) => {
      for (const one of side)
        for (const other of otherSide) {
          world.network.paths.block(one, other);
          world.network.paths.block(other, one);
        }
    };
    const operator = new CopyOperator(parts);
    await script({ ...parts, control, operator, real, read, askLeader, partition });
  });
  assert.equal(violation, null, violation?.explanation);
  return trace.lines.join('\n');
}

test('a leader takes uploads for those of a clone and begins a chain, and a successor that has started later serves on', async () => {
  const story = await run(3, true, async (parts) => {
    const { world, hosts, judge, client, backup, control, operator, real, read, askLeader, partition } =
      parts;
    const [n1, n2, n3] = real;
    const lead = async ({ initialMember }) =>
      askLeader((leader, call) => leader.transferLeadership(initialMember.id, call));
    const backUp = async () => {
      client.isWriting = false;
      await control.until('the backup has all writes', async () =>
        backup.has([...judge.timelines.acknowledged]),
      );
    };
    // n3 sees the chain end in its own log. n2 misses writes, so it cannot win an election against n3.
    await lead(n3);
    hosts[1].stop();
    await control.establish([n1, n3]);
    await backUp();
    partition([0, 1], [2]);
    hosts[0].stop();

    // Copies of n1 and n2 upload writes while the process of n3 runs.
    const copies = await operator.takeCopies({ hosts: [0, 1], taken: 'together' }, real);
    await control.start(copies, [0]);
    await control.establish(copies);
    await backUp();
    for (const copy of copies) control.hostOf(copy).stop();

    const lastChain = async () => (await backup.spans()).at(-1).chain;
    const ofCopies = await lastChain();
    hosts[1].start(n2);
    world.network.heal();
    await control.until('n3 begins a chain', async () => (await lastChain()) !== ofCopies);
    await read([n2, n3]);
    await lead(n2);
    await operator.awaitNoStaleReads();
    await read([n2, n3]);
    assert.equal(hosts[1].member.core.role, 'leader');
  });
  assert.match(story, /volume copy-n2.*n3 +does not continue.*n3 +begins the backup chain.*n2 +now leader/s);
  assert.doesNotMatch(story, /alarm STALE/);
});

test('old volumes of two removed members serve beside the real cluster, until the alarm STALE stops them', async () => {
  const story = await run(5, false, async (parts) => {
    const { world, client, control, operator, real, read, askLeader, partition } = parts;
    const [n1, n2, n3, n4, n5] = real;
    const [copy] = await operator.takeCopies({ hosts: [0], taken: 'together' }, real);
    for (const volume of [n2, n5]) control.hostOf(volume).stop();
    await control.establish([n1, n3, n4]);
    for (const { initialMember } of [n2, n5])
      await askLeader((leader, call) =>
        leader.changeMembership([{ kind: 'remove', id: initialMember.id }], call),
      );
    await control.establish([n1, n3, n4]);
    client.isWriting = false;

    // These three are a majority of the former voters, and n3 and n4 are one of the present voters.
    const old = [copy, n2, n5];
    partition([0, 1, 4], [2, 3]);
    await control.start(old, [0]);
    await read(old);
    await read([n3, n4]);
    world.network.heal();
    await operator.awaitNoStaleReads();
    await read([n3, n4]);
  });
  assert.match(story, /volume copy-n1.*n[125] +now leader.*n[125] +alarm STALE/s);
});
