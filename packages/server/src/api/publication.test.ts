import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecordingLogger, SoloMember } from '@quorate/api/testing';
import { ReplicaError } from '@quorate/replica';
import { ManualClock } from '@quorate/replica/testing';
import { StorageError } from '@quorate/storage';
import { Publication } from '@quorate/api';
import { until } from '../testing/until.ts';

const clientUrls = ['http://10.0.0.1:2379'];

function publish(
  member: SoloMember,
  clock: ManualClock,
  logger = new RecordingLogger(),
  ready: () => void = () => undefined,
): Publication {
  // Its cluster has a version, and its directory is marked already.
  const started = Object.assign(member, {
    clusterVersion: { ...member.clusterVersion, raiseBeforeServing: async () => undefined },
    directory: {
      identity: { clusterId: 1n, memberId: member.id, name: 'n1' },
      changeIdentity: async () => assert.fail('the identity stays'),
    },
  });
  const options = { member: started, name: 'n1', clientUrls, clock, logger, timeoutMs: 1_000, ready };
  const publication = new Publication(options);
  publication.start();
  return publication;
}

test('a member publishes its name and its URLs', async () => {
  const clock = new ManualClock();
  const member = new SoloMember(clock);
  const publication = publish(member, clock);
  await until('it is applied', () => member.store.memberAttributes().size === 1);
  assert.deepEqual(member.store.memberAttributes().get(member.id), { name: 'n1', clientUrls });
  await publication.stop();
});

test('it retries until it succeeds', async () => {
  const clock = new ManualClock();
  const member = new SoloMember(clock);
  member.failure = new ReplicaError('no-leader', 'nobody leads');
  const logger = new RecordingLogger();
  const publication = publish(member, clock, logger);
  for (let attempt = 1; attempt <= 3; attempt += 1) {
    await until('it has failed', () => logger.count('could not publish') === attempt);
    if (attempt === 3) member.failure = null;
    await clock.advance(500);
  }
  await until('it is applied', () => member.store.memberAttributes().size === 1);
  await publication.stop();
  assert.equal(clock.pendingTimers, 0);
});

test('an attempt that has waited long is retried without a pause', async () => {
  const clock = new ManualClock();
  const member = new SoloMember(clock);
  const gate = Promise.withResolvers<void>();
  member.gate = gate.promise;
  const logger = new RecordingLogger();
  const publication = publish(member, clock, logger);
  await until('it tries', () => member.proposals.length === 1);
  await clock.advance(600);
  member.failure = new ReplicaError('no-leader', 'nobody leads');
  gate.resolve();
  await until('it has failed', () => logger.count('could not publish') === 1);
  member.failure = null;
  await clock.advance(1);
  await until('it is applied', () => member.store.memberAttributes().size === 1);
  await publication.stop();
});

test('only changed attributes are published again', async () => {
  const clock = new ManualClock();
  const member = new SoloMember(clock);
  const publishMember = { memberId: member.id, name: 'n1', clientUrls };
  await member.propose({ $case: 'publishMember', publishMember }, { deadlineMs: 1_000 });
  await publish(member, clock).stop();
  assert.equal(member.proposals.length, 1);
  publishMember.clientUrls = ['http://10.0.0.9:2379'];
  await member.propose({ $case: 'publishMember', publishMember }, { deadlineMs: 1_000 });
  publish(member, clock);
  await until('it is told', () => member.proposals.length === 3);
});

test('it reports once that the cluster has answered, with or without a change', async () => {
  const clock = new ManualClock();
  const member = new SoloMember(clock);
  let published = 0;
  const count = (): void => {
    published += 1;
  };
  publish(member, clock, new RecordingLogger(), count);
  await until('the cluster knows', () => published === 1);
  const gate = Promise.withResolvers<void>();
  member.gate = gate.promise;
  publish(member, clock, new RecordingLogger(), count);
  await until('it asks the cluster', () => member.reads.length === 1);
  assert.equal(published, 1);
  gate.resolve();
  await until('the cluster has answered', () => published === 2);
});

test('it can be stopped during an attempt and between attempts', async () => {
  const clock = new ManualClock();
  const member = new SoloMember(clock);
  member.gate = new Promise(() => undefined);
  const trying = publish(member, clock);
  await until('it tries', () => member.proposals.length === 1);
  await trying.stop();
  member.gate = Promise.resolve();
  member.failure = new ReplicaError('no-leader', 'nobody leads');
  const logger = new RecordingLogger();
  const waiting = publish(member, clock, logger);
  await until('it waits', () => logger.count('could not publish') === 1);
  await waiting.stop();
  assert.equal(clock.pendingTimers, 0);
});

test('it retries after a failure of the disk, and reports it once', async () => {
  const clock = new ManualClock();
  const member = new SoloMember(clock);
  const logger = new RecordingLogger();
  member.failure = new StorageError('disk-full', 'there is no space for identity.json');
  const ready = Promise.withResolvers<void>();
  const publication = publish(member, clock, logger, ready.resolve);
  await clock.until(() => logger.count('could not publish') === 3);
  member.failure = null;
  await clock.finish(ready.promise);
  assert.equal(logger.count('error: could not publish'), 1);
  assert.equal(logger.count('info: has published'), 1);
  await publication.stop();
});

test('a fault ends it and is logged', async () => {
  const clock = new ManualClock();
  const member = new SoloMember(clock);
  const logger = new RecordingLogger();
  member.failure = new TypeError('x is not a function');
  const publication = publish(member, clock, logger);
  await until('it is logged', () => logger.count('error: could not publish') === 1);
  await publication.stop();
});

test('a member that was added as a voter is ready when it has its vote, and a learner at once', async () => {
  const clock = new ManualClock();
  const member = new SoloMember(clock);
  member.votes = false;
  member.becomesVoter = true;
  let ready = 0;
  const count = (): void => {
    ready += 1;
  };
  const publication = publish(member, clock, new RecordingLogger(), count);
  for (let look = 1; look <= 2; look += 1) {
    await until('it waits, or does not', () => clock.pendingTimers === 1 || ready > 0);
    assert.equal(ready, 0);
    if (look === 2) member.votes = true;
    await clock.advance(25);
  }
  await until('it is ready', () => ready === 1);
  await publication.stop();

  const learner = new SoloMember(clock);
  learner.votes = false;
  const other = publish(learner, clock, new RecordingLogger(), count);
  await until('the learner is ready', () => ready === 2);
  await other.stop();
});
