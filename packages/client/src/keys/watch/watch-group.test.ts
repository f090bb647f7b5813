import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { FakeWatch } from '../../testing/fake-watch.ts';
import { startClient } from '../../testing/start-client.ts';
import { warningsOf } from '../../testing/warnings.ts';
import { otherCluster } from '../../transport/transport-failure.ts';

test('a watch that another timeline keeps refusing warns once, and goes on when its own is back', async (context) => {
  const { client, cluster } = await startClient(context);
  const taken = new Set<FakeWatch>();
  const nextStream = async (): Promise<FakeWatch> => {
    for (;;) {
      const streams = cluster.members.flatMap(({ watches }) => watches);
      const stream = streams.find((each) => each.requests.length > 0 && !taken.has(each));
      if (stream !== undefined) {
        taken.add(stream);
        return stream;
      }
      await setImmediate(undefined, { signal: context.signal });
    }
  };
  const batches = client.watch('a').batches();
  let stream = await nextStream();
  stream.tell('a@10');
  await batches.next();
  const next = batches.next();
  const refuseRounds = (rounds: number): Promise<string[]> =>
    warningsOf(async () => {
      for (let count = 0; count < rounds * cluster.members.length; count += 1) {
        stream.fail(14, `${otherCluster} c1 with history 2, not to c1 with history 1`);
        stream = await nextStream();
      }
    });
  assert.deepEqual(await refuseRounds(1), [], 'a restored cluster refuses at first too');
  const warnings = await refuseRounds(3);
  assert.equal(warnings.length, 1);
  assert.match(warnings[0] ?? '', /a watch waits .* history 2, .* restart this program/);
  stream.tell('a@11');
  assert.equal((await next).value?.revision, 11);
});
