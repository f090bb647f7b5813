import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { createServer } from 'node:net';
import { after, describe, test } from 'node:test';
import { RecordingLogger } from '@quorate/api/testing';
import { type Configuration, type MemberId, toLogIndex, toMemberId } from '@quorate/raft';
import { PlainLinks } from '../../network/peer/peer-links.ts';
import { SystemClock } from '../../platform/system-clock.ts';
import { encodeFrame } from '../../network/peer/frame.ts';
import { type ClusterDescription, encodeDescription } from '../../network/peer/inquiry.ts';
import { portOf } from '../../network/peer/testing/peer-host.ts';
import { sleep } from '@quorate/replica';
import { completeConfiguration } from '../../configuration/server-configuration.ts';
import { bootstrapOrJoin } from './bootstrap-or-join.ts';

const own = 'http://127.0.0.1:9';
const nobody = 'http://127.0.0.1:1';
const n1 = toMemberId(1n);
const n4 = toMemberId(4n);
const opened: { close(): unknown }[] = [];
after(() => {
  for (const each of opened) each.close();
});

type PeerAddress = { readonly id: MemberId; readonly name?: string; readonly url?: string };

function configuration(voters: readonly PeerAddress[], learners: readonly PeerAddress[]): Configuration {
  const idsOf = (places: readonly PeerAddress[]): MemberId[] => places.map(({ id }) => id);
  return {
    voters: idsOf(voters),
    outgoingVoters: [],
    learners: idsOf(learners),
    learnersNext: [],
    addresses: [...voters, ...learners].map((position) => ({
      id: position.id,
      name: position.name ?? '',
      peerUrls: [position.url ?? `${nobody}${position.id}`],
    })),
  };
}

function description(
  index: number,
  current: Configuration,
  more: Partial<ClusterDescription> = {},
): ClusterDescription {
  const committed = { index: toLogIndex(index), configuration: current };
  return {
    clusterId: 0xc1n,
    memberId: n1,
    committed,
    started: [n1],
    isOwnGreeting: null,
    isIncomplete: false,
    ...more,
  };
}

/** A member that gives the same answer to every inquiry. */
async function answering(answer: ClusterDescription): Promise<string> {
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.end(encodeFrame('inquiry-reply', encodeDescription(answer)));
  });
  server.listen(0, '127.0.0.1');
  opened.push(server);
  await new Promise((resolve) => {
    server.once('listening', resolve);
  });
  return `http://127.0.0.1:${portOf(server)}`;
}

async function join(urls: readonly string[], logger = new RecordingLogger()) {
  const others = urls.map((peerUrl, position) => ({ name: `m${position}`, peerUrl }));
  return bootstrapOrJoin({
    configuration: {
      ...completeConfiguration({}),
      ...{ name: 'n4', clusterId: 0xf0n, memberId: toMemberId(0xf4n), initialClusterState: 'existing' },
      initialCluster: [...others, { name: 'n4', peerUrl: own }],
      initialAdvertisePeerUrls: [own],
    },
    peerListener: { serve: () => undefined },
    links: new PlainLinks(false),
    clock: new SystemClock(),
    logger,
    signal: undefined,
    limits: { answerTimeoutMs: 300_000, retryMs: 1, roundsMax: 3 },
  });
}

const added = configuration([{ id: n1 }], [{ id: n4, url: own }]);
const notAdded = configuration([{ id: n1 }], []);

describe('a member that joins a cluster', () => {
  test('learns its id from the members', async () => {
    const url = await answering(description(7, added));
    assert.deepEqual(await join([url]), {
      clusterId: 0xc1n,
      memberId: n4,
      joinedAt: 7,
      joinedPeers: [{ id: n1, urls: [`${nobody}1`] }],
    });
  });

  test('uses the latest configuration, even if some members do not answer', async () => {
    const urls = [
      await answering(description(5, notAdded, { memberId: toMemberId(2n) })),
      await answering(description(7, added)),
      nobody,
    ];
    assert.equal((await join(urls))?.joinedAt, 7);
  });

  test('is refused if it was not added', async () => {
    const url = await answering(description(5, notAdded));
    await assert.rejects(join([url]), {
      code: 'not-added',
      message: `the cluster runs without ${own}, or the certificate in peer-cert-file is not for it: run "quorate member add n4 --peer-url ${own}" first, or correct initial-advertise-peer-urls`,
    });
  });

  test('keeps retrying while a peer that may know this member is unreachable', async () => {
    const logger = new RecordingLogger();
    const url = await answering(description(5, notAdded));
    await assert.rejects(join([url, nobody], logger), { code: 'cluster-unreachable' });
    assert.equal(logger.count('cannot join yet'), 1, 'it is said once');
  });

  test('refuses members of different clusters', async () => {
    const other = description(7, added, { clusterId: 0xc2n });
    const urls = [await answering(description(7, added)), await answering(other)];
    await assert.rejects(join(urls), { code: 'clusters-differ' });
  });

  test('is refused if it has run before and lost its data', async () => {
    const voter = configuration([{ id: n1 }, { id: n4, url: own }], []);
    await assert.rejects(join([await answering(description(7, voter))]), { code: 'already-started' });
    const learner = description(7, added, { started: [n1, n4] });
    await assert.rejects(join([await answering(learner)]), { code: 'already-started' });
  });

  test('needs confirmation from a quorum, because one lagging peer could let a wiped voter start empty', async () => {
    const voters = [{ id: n1 }, { id: toMemberId(2n) }, { id: toMemberId(3n) }];
    const lagging = await answering(description(7, configuration(voters, [{ id: n4, url: own }])));
    await assert.rejects(join([lagging]), { code: 'cluster-unreachable', message: /until a majority/ });
  });

  test('joins if it was added with its name', async () => {
    const named = configuration([{ id: n1 }], [{ id: n4, url: own, name: 'n4' }]);
    assert.equal((await join([await answering(description(7, named))]))?.memberId, n4);
  });

  test('is refused if it was added with another name', async () => {
    const named = configuration([{ id: n1 }], [{ id: n4, url: own, name: 'n5' }]);
    await assert.rejects(join([await answering(description(7, named))]), {
      code: 'not-added',
      message: 'the member at this URL was added as n5, and this is n4: start it with --name n5',
    });
  });

  test('needs the URL of another member', async () => {
    await assert.rejects(join([]), { code: 'cluster-unreachable' });
  });
});

test('a pause between attempts leaves no listener on the signal', async () => {
  const { signal } = new AbortController();
  await sleep(new SystemClock(), 0, signal);
  assert.equal(getEventListeners(signal, 'abort').length, 0);
});
