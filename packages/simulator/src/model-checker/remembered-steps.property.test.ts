import assert from 'node:assert/strict';
import test from 'node:test';
import type { Message } from '@quorate/raft';
import { boundsPresets } from './bounds.ts';
import { canonicalText } from './canonical-text.ts';
import { ClusterModel } from './cluster.ts';
import { essence, type Member, MemberRunner } from './member.ts';
import { isOutdated } from './outdated.ts';
import { startOf } from './start.ts';
import { identity } from './symmetry.ts';
import type { MemberRow } from './tables.ts';
import { usedOf } from './used.ts';

/** Lives of each preset. */
const seeds = Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1);

/**
 * The model checker remembers the result of an event, and uses it for all members whose state is equivalent. This test
 * compares such members with members that execute every step.
 */
test('the remembered result of a step equals the result of the step', () => {
  for (const [name, bounds] of Object.entries(boundsPresets)) {
    for (let seed = 1; seed <= seeds; seed++) {
      const model = new ClusterModel(bounds);
      const runner = new MemberRunner(bounds);
      let cluster = startOf(model, bounds.start);
      const members: Member[] = cluster.members.map(({ member }) => member);
      let random = seed;
      for (let step = 0; step < 200; step++) {
        const choices = model.choices(cluster);
        random = (Math.imul(random, 1_664_525) + 1_013_904_223) >>> 0;
        const choice = choices[random % choices.length];
        if (choice === undefined) break;
        const outcome = model.take(cluster, choice);
        assert(outcome.type !== 'violation');
        if (outcome.type === 'skipped') continue;
        const before = members[choice.at];
        if (before !== undefined) {
          const { event } = model.tables.events.at(choice.event);
          const lived = runner.step(before, event, usedOf(cluster.used, 'time'));
          members[choice.at] = lived.member;
          const remembered = outcome.cluster.members[choice.at];
          assert(remembered !== undefined);
          assert.equal(
            textOf(lived.member),
            textOf(remembered.member),
            `${name}, seed ${seed}, step ${step}`,
          );
          for (const message of lived.sent) {
            const receiver: MemberRow | undefined = outcome.cluster.members[Number(message.to) - 1];
            assert(receiver !== undefined);
            const isLost = isOutdated(message, receiver.member);
            assert.equal(isUnderWay(model, outcome.cluster.network, message), !isLost);
          }
        }
        cluster = outcome.cluster;
      }
    }
  }
});

function textOf(member: Member): string {
  return canonicalText(essence(member), identity);
}

function isUnderWay(model: ClusterModel, network: readonly number[], message: Message): boolean {
  return network.includes(model.tables.messages.intern(message).number);
}
