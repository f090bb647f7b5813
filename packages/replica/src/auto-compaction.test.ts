import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type CommandBody, type CommandResponse, StoreError } from '@quorate/kv';
import { AutoCompaction } from './auto-compaction.ts';
import type { AutoCompactionPolicy } from './options/history-options.ts';
import { ReplicaError } from './replica-error.ts';
import type { ReplicaStatus } from './options/replica-options.ts';
import { ManualClock } from './testing/manual-clock.ts';
import { silentLogger } from './testing/silent-logger.ts';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;

/** A member that takes compactions. */
class Member {
  readonly clock = new ManualClock();
  readonly store = { revision: 1 };
  readonly compacted: number[] = [];
  role: ReplicaStatus['role'] = 'leader';
  failure: Error | null = null;

  status(): ReplicaStatus {
    return { role: this.role } as ReplicaStatus;
  }

  async propose(body: CommandBody): Promise<CommandResponse> {
    assert(body.$case === 'compaction');
    if (this.failure !== null) throw this.failure;
    this.compacted.push(body.compaction.revision);
    return { $case: 'compaction', compaction: { header: undefined } };
  }

  /** Lets minutes pass, each with a hundred revisions at its end. */
  async minutes(count: number): Promise<void> {
    for (let minute = 0; minute < count; minute += 1) {
      await this.clock.advance(minuteMs);
      this.store.revision += 100;
    }
  }
}

async function compacting(
  policy: AutoCompactionPolicy,
  work: (member: Member) => Promise<void>,
): Promise<void> {
  const member = new Member();
  const compaction = new AutoCompaction({ policy, member, clock: member.clock, logger: silentLogger });
  compaction.start();
  await work(member);
  await compaction.stop();
  assert.equal(member.clock.pendingTimers, 0, 'nothing is left behind');
}

describe('compaction by age', () => {
  test('keeps the retention time, and comes once in each', () =>
    compacting({ mode: 'periodic', retentionMs: 10 * minuteMs }, async (member) => {
      await member.minutes(9);
      assert.deepEqual(member.compacted, []);
      await member.minutes(1);
      assert.deepEqual(member.compacted, [1], 'the revision of ten minutes ago');
      await member.minutes(9);
      assert.equal(member.compacted.length, 1);
      await member.minutes(11);
      assert.deepEqual(member.compacted, [1, 901, 1901]);
    }));

  test('comes once an hour if the retention time is longer', () =>
    compacting({ mode: 'periodic', retentionMs: 5 * hourMs }, async (member) => {
      await member.minutes(5 * 60 - 1);
      assert.deepEqual(member.compacted, []);
      await member.minutes(2 * 60 + 1);
      assert.deepEqual(member.compacted, [1, 5901, 11_901], 'an hour of revisions each time');
    }));

  test('is proposed by the leader, but every member records the age of revisions', () =>
    compacting({ mode: 'periodic', retentionMs: 10 * minuteMs }, async (member) => {
      member.role = 'follower';
      await member.minutes(25);
      assert.deepEqual(member.compacted, []);
      member.role = 'leader';
      await member.minutes(1);
      assert.deepEqual(member.compacted, [1501]);
    }));

  test('is retried soon after a failure', () =>
    compacting({ mode: 'periodic', retentionMs: 10 * minuteMs }, async (member) => {
      member.failure = new ReplicaError('no-leader', 'nobody leads');
      await member.minutes(12);
      member.failure = null;
      await member.minutes(1);
      assert.deepEqual(member.compacted, [201]);
    }));

  test('accepts a compaction by another client', () =>
    compacting({ mode: 'periodic', retentionMs: 10 * minuteMs }, async (member) => {
      member.failure = new StoreError('compacted');
      await member.minutes(10);
      member.failure = null;
      await member.minutes(9);
      assert.deepEqual(member.compacted, []);
      await member.minutes(1);
      assert.deepEqual(member.compacted, [901]);
    }));

  test('does nothing while nothing changes', () =>
    compacting({ mode: 'periodic', retentionMs: 10 * minuteMs }, async (member) => {
      await member.clock.advance(50 * minuteMs);
      assert.deepEqual(member.compacted, [1]);
    }));
});

describe('compaction by number', () => {
  test('keeps this many revisions, and checks every five minutes', () =>
    compacting({ mode: 'revision', revisions: 1000 }, async (member) => {
      await member.minutes(10);
      assert.deepEqual(member.compacted, []);
      await member.minutes(10);
      assert.deepEqual(member.compacted, [401, 901]);
    }));

  test('does nothing while nothing changes', () =>
    compacting({ mode: 'revision', revisions: 10 }, async (member) => {
      member.store.revision = 500;
      await member.clock.advance(30 * minuteMs);
      assert.deepEqual(member.compacted, [490]);
    }));
});
