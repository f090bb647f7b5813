import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EngineError } from '@quorate/kv';
import { toMemberId } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import { MemberData } from './member-data.ts';
import { ManualClock } from './testing/manual-clock.ts';
import { silentLogger } from './testing/silent-logger.ts';

test('a start rejects with its own error, although the log cannot be closed either', async () => {
  const failure = new EngineError('disk-full', 'no space left for the state machine');
  const warnings = [];
  let isFull = false;
  const fileSystem = new MemoryFileSystem(new MemoryDisk({ random: seededRandom(1) }), async (operation) => {
    if (isFull && operation.kind === 'write') throw Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' });
  });
  const opening = MemberData.open({
    fileSystem,
    path: '/data',
    identity: { clusterId: 7n, memberId: toMemberId(1n), name: 'a' },
    openStore: async () => {
      isFull = true;
      throw failure;
    },
    random: seededRandom(2),
    clock: new ManualClock(),
    logger: { ...silentLogger, warn: (_fields, message) => warnings.push(message) },
    segmentMaxBytes: 4096,
  });
  await assert.rejects(opening, (error) => error === failure);
  assert.match(warnings.join(), /^could not close everything/);
  assert.equal(fileSystem.openFiles, 0);
});
