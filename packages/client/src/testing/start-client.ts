import type { TestContext } from 'node:test';
import type { QuorateClientOptions } from '../client-options.ts';
import { networkConnector } from '../calls/network-connector.ts';
import { QuorateClient } from '../quorate-client.ts';
import { FakeCluster } from './fake-cluster.ts';
import { SharedApi } from './shared-api.ts';
import { InstantClock } from './instant-clock.ts';
import { inTestNamespace } from './test-namespace.ts';

/**
 * Three members and a client of theirs. Calls start at the first, streams go to the second, third, first, ...; pauses
 * take no time, and jitter is always the longest.
 */
export async function startClient(
  context: TestContext,
  options: Partial<QuorateClientOptions> = {},
  api = new SharedApi(),
): Promise<{ client: QuorateClient; cluster: FakeCluster; clock: InstantClock }> {
  const cluster = await FakeCluster.start(3, api);
  const clock = new InstantClock();
  const all = {
    endpoints: cluster.endpoints,
    preferLeader: false,
    // On this clock every attempt would be overdue at once.
    hedging: false,
    clock,
    random: () => 0,
    ...options,
  };
  const overNetwork = networkConnector(all);
  const client = inTestNamespace(
    new QuorateClient({
      // The timers of probes would move this clock, and count as pauses.
      connect: (...to) =>
        Object.assign(overNetwork(...to), { isReplaceable: false, reachesAllMembers: true }),
      ...all,
    }),
  );
  context.after(async () => {
    await client.close();
    await cluster[Symbol.asyncDispose]();
  });
  return { client, cluster, clock };
}
