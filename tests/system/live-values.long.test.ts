/** Live values on real members: what the simulated cluster cannot do. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { openMember, QuorateClient, restoreMember } from 'quorate';
import { freePorts } from './harness/free-ports.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

for (const bumpRevision of [0, 1e14]) {
  test(`a live map follows a cluster that is restored, with its revision raised by ${bumpRevision}`, async () => {
    await using directory = await TemporaryDirectory.create();
    const [port = 0] = await freePorts(1);
    const listenClientUrls = [`http://127.0.0.1:${port}`];
    const file = join(directory.path, 'backup');
    await using first = await openMember({ dataDir: join(directory.path, 'first'), listenClientUrls });
    await first.client.putMany(Object.entries({ 'n/a': '1', 'n/same': '1' }), { timeoutMs: 60_000 });
    await first.saveBackup(file);
    await first.client.putMany(Object.entries({ 'n/a': '2', 'n/later': '2' }), { timeoutMs: 60_000 });

    await using client = new QuorateClient({ endpoints: listenClientUrls, timeoutMs: 60_000 });
    const live = await client.values('n/').liveMap();
    const embedded = Array.fromAsync(await first.client.live('n/a'), ({ current }) => current?.text());
    await first.close();
    assert.equal((await embedded)[0], '2', 'the loop ends with its member');

    const dataDir = join(directory.path, 'second');
    await restoreMember({ dataDir }, { file, bumpRevision });
    await using second = await openMember({ dataDir, listenClientUrls });
    // This uses the revision of the lost write again.
    await second.client.put('n/a', '3', { timeoutMs: 60_000 });
    for await (const { current } of live) if (current.get('a') === 3) break;
    assert.deepEqual(Object.fromEntries(live.current), { a: 3, same: 1 });
  });
}
