import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SoloMember } from '../testing/solo-member.ts';
import { ReplicaError } from '@quorate/replica';
import { toMemberId } from '@quorate/raft';
import { ManualClock } from '@quorate/replica/testing';
import type { Identity } from '@quorate/storage';
import { markPublished } from './mark-published.ts';

const call = { deadlineMs: 1_000 };

/** A data directory that has only an identity. */
class KeptIdentity {
  identity: Identity;

  constructor(member: SoloMember, isUnpublished: boolean) {
    const identity = { clusterId: 0xc1n, memberId: toMemberId(member.id), name: 'n1' };
    this.identity = isUnpublished ? { ...identity, unpublished: true } : identity;
  }

  async changeIdentity(change: (current: Identity) => Identity): Promise<void> {
    this.identity = change(this.identity);
  }
}

test('the directory is marked once', async () => {
  const member = new SoloMember(new ManualClock());
  const directory = new KeptIdentity(member, true);
  await markPublished(directory, member, call);
  assert.equal(directory.identity.unpublished, undefined);
  assert.equal(directory.identity.name, 'n1');
});

test('the directory is not marked before the cluster has answered', async () => {
  const member = new SoloMember(new ManualClock());
  const directory = new KeptIdentity(member, true);
  member.failure = new ReplicaError('no-leader', 'nobody leads');
  await assert.rejects(markPublished(directory, member, call), { code: 'no-leader' });
  assert.equal(directory.identity.unpublished, true);
});

test('the directory is not marked if an earlier directory has published the member', async () => {
  const member = new SoloMember(new ManualClock());
  const publishMember = { memberId: member.id, name: 'n1', clientUrls: [] };
  await member.propose({ $case: 'publishMember', publishMember }, call);
  const directory = new KeptIdentity(member, true);
  await markPublished(directory, member, call);
  assert.equal(directory.identity.unpublished, true);
});

test('a marked directory needs no answer from the cluster', async () => {
  const member = new SoloMember(new ManualClock());
  await markPublished(new KeptIdentity(member, false), member, call);
  assert.equal(member.reads.length, 0);
});
