import assert from 'node:assert/strict';
import type { RandomStream } from '@quorate/raft/testing';
import { runStart, type StartOutcome, type StartSettings } from '@quorate/replica';
import type { Cluster } from '../cluster/cluster.ts';
import { clusterId, type SimulatedMember } from '../cluster/simulated-member.ts';
import { SimulatedStartPeers, startLimits } from '../cluster/simulated-start.ts';
import { storyLogger } from '../cluster/story-logger.ts';
import { Life } from '../host/life.ts';
import { SimulatedClock } from '../host/simulated-clock.ts';
import type { Trace } from '../kernel/trace.ts';
import { urlOfHost } from '../network/host-url.ts';

type WipedHostParts = {
  readonly cluster: Cluster;
  readonly random: RandomStream;
  readonly trace: Trace;
  /** The member whose data is gone. */
  readonly former: SimulatedMember;
  /** The unused host whose engine takes the place of the lost one. */
  readonly spare: number;
};

/**
 * Lets a host whose data is lost or damaged return as a new member, over the faulty network. Resolves when that member has started.
 * Rejects if it would run with its old id, or bootstrap a cluster.
 */
export async function returnWipedHost(parts: WipedHostParts): Promise<void> {
  const { cluster, random, trace, former, spare } = parts;
  const { host, name, id: memberId } = former.identity;
  const { history } = former;
  const ids = { clusterId, memberId };
  let isDamaged = random.chance(0.5);
  const isListed = !isDamaged && memberId === BigInt(host + 1);
  cluster.returning.add(name);
  for (;;) {
    const outcome = await runProcess(parts, {
      ...{ name, peerUrl: urlOfHost(host), ids, isListed },
      ...{ state: 'auto', hasSecret: true, canRequestAdmission: true },
      listed: cluster.members.map(({ identity }) => urlOfHost(identity.host)),
      directory: isDamaged
        ? { kind: 'unusable', owner: { ...ids, ...(history && { history }) } }
        : { kind: 'empty' },
      limits: { ...startLimits, listenMs: 0 },
    });
    if (outcome === null) continue;
    if (outcome.kind === 'join') {
      assert.equal(cluster.memberOf(outcome.joined.memberId), null, `${name} joins with an id that has run`);
      trace.story(name, 'returns as a new member');
      cluster.returning.delete(name);
      cluster.rejoin(host, outcome.joined, spare);
      return;
    }
    const decided = outcome.kind === 'refuse' ? outcome.code : outcome.kind;
    assert(
      decided === 'other-history' && history === undefined,
      `${name} decides ${decided} beside its cluster`,
    );
    trace.story(name, 'has damaged data without a history id, which the operator moves away');
    isDamaged = false;
  }
}

/** Resolves with null if the process is stopped first, as after one round in ten. The next one has forgotten its admission. */
async function runProcess(
  { cluster, random, trace, former }: WipedHostParts,
  settings: StartSettings,
): Promise<StartOutcome | null> {
  const { kernel, network } = cluster;
  const life = new Life(kernel);
  const stop = new AbortController();
  const peers = new SimulatedStartPeers({
    kernel,
    network,
    life,
    host: former.identity.host,
    hosts: cluster,
  });
  return runStart(settings, {
    peers: {
      port: peers.port,
      requestAdmission: async (url, admission) => peers.requestAdmission(url, admission),
      ask: async (url) => {
        // Each round asks the process's own URL once.
        if (url === settings.peerUrl && random.chance(0.1)) stop.abort();
        return peers.ask(url);
      },
    },
    clock: new SimulatedClock(kernel, life, former.skew),
    logger: storyLogger(trace, settings.name),
    signal: stop.signal,
  }).finally(() => life.kill());
}
