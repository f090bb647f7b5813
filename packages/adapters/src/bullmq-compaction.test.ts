import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Queue } from 'bullmq';
import { quorateBackend } from './bullmq.ts';
import { QueueReader } from './bullmq/store/queue-reader.ts';
import { startMember } from './testing/test-member.ts';

const client = await startMember();

test("a producer's query begins again if its revision is compacted, but not for ever", async (context) => {
  const queue = new Queue('mail', { connection: {} }, quorateBackend({ client, timeoutMs: 600_000 }));
  context.after(async () => queue.close());
  await queue.add('welcome', {});
  const compactedRevision = async () => {
    const { revision } = await client.put('other', '1');
    await client.compact((await client.put('other', '2')).revision);
    return revision;
  };
  const revision = context.mock.method(QueueReader.prototype, 'revision');
  revision.mock.mockImplementationOnce(compactedRevision);
  assert.deepEqual(await queue.getJobCounts('active', 'failed', 'wait'), { active: 0, failed: 0, wait: 1 });
  assert.equal(revision.mock.callCount(), 2);
  revision.mock.mockImplementation(compactedRevision);
  await assert.rejects(queue.getJobCounts('active', 'failed'), { code: 'compacted' });
});
