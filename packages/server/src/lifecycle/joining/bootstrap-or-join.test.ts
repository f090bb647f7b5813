import assert from 'node:assert/strict';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { after, describe, test } from 'node:test';
import { RecordingLogger } from '@quorate/api/testing';
import { type Configuration, type MemberAddress, type MemberId, toLogIndex, toMemberId } from '@quorate/raft';
import { BootstrapGuard } from '@quorate/replica';
import { completeConfiguration } from '../../configuration/server-configuration.ts';
import { clusterIdentity, bootstrapConfiguration } from '../../configuration/cluster-identity.ts';
import type { InitialMember } from '../../configuration/initial-members.ts';
import { encodeFrame } from '../../network/peer/frame.ts';
import { encodeHello } from '../../network/peer/greeting.ts';
import { type ClusterDescription, encodeDescription } from '../../network/peer/inquiry.ts';
import { NewMemberAnswers } from '../../network/peer/new-member-answers.ts';
import { PlainLinks } from '../../network/peer/peer-links.ts';
import { portOf } from '../../network/peer/testing/peer-host.ts';
import { SystemClock } from '../../platform/system-clock.ts';
import { until } from '../../testing/until.ts';
import { bootstrapOrJoin } from './bootstrap-or-join.ts';

const servers: Server[] = [];
after(() => {
  for (const server of servers) server.close();
});

async function listen(serve: (socket: Socket) => void): Promise<string> {
  const server = createServer(serve);
  servers.push(server);
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  return `http://127.0.0.1:${portOf(server)}`;
}

/** A listening address that a new member can use, and its URL. */
async function openPort() {
  let accept: ((socket: Socket) => void) | null = null;
  const url = await listen((socket) => (accept === null ? socket.destroy() : accept(socket)));
  return {
    url,
    listener: {
      serve: (next: (socket: Socket) => void) => {
        accept = next;
      },
    },
  };
}

type Port = Awaited<ReturnType<typeof openPort>>;
type Reply = {
  readonly configuration: Configuration | null;
  readonly started: readonly MemberId[];
  readonly isIncomplete?: boolean;
  readonly clusterId?: bigint;
  readonly memberId?: MemberId;
};

/** A running member that gives the same answer to every inquiry, or none. */
async function running(usualId: bigint, reply: () => Reply | null): Promise<string> {
  return listen((socket) => {
    socket.on('error', () => undefined);
    const known = reply();
    if (known === null) {
      socket.destroy();
      return;
    }
    const {
      configuration,
      started,
      isIncomplete = false,
      clusterId = usualId,
      memberId = toMemberId(1n),
    } = known;
    const committed = configuration && { index: toLogIndex(7), configuration };
    const description: ClusterDescription = {
      ...{ clusterId, memberId, committed, started, isOwnGreeting: null, isIncomplete },
    };
    socket.end(encodeFrame('inquiry-reply', encodeDescription(description)));
  });
}

function position(
  name: string,
  { url, listener }: Port,
  initialMembers: readonly InitialMember[],
  {
    logger = new RecordingLogger(),
    signal,
    listenMs = 0,
  }: { logger?: RecordingLogger; signal?: AbortSignal; listenMs?: number } = {},
) {
  const { clusterId, members } = clusterIdentity('token', initialMembers);
  const memberId = members.find(({ peerUrls }) => peerUrls.includes(url))?.id ?? toMemberId(99n);
  return bootstrapOrJoin({
    configuration: {
      ...completeConfiguration({ initialClusterState: 'auto' }),
      ...{ name, clusterId, memberId, initialCluster: initialMembers, initialAdvertisePeerUrls: [url] },
    },
    peerListener: listener,
    links: new PlainLinks(false),
    clock: new SystemClock(),
    logger,
    signal,
    limits: { retryMs: 1, listenMs },
  });
}

function emptyMember(initialMembers: readonly InitialMember[]): NewMemberAnswers {
  const { clusterId } = clusterIdentity('token', initialMembers);
  return new NewMemberAnswers({
    clusterId,
    hasData: false,
    links: new PlainLinks(false),
    clock: new SystemClock(),
  });
}

const named = (...urls: readonly string[]): readonly InitialMember[] =>
  urls.map((peerUrl, index) => ({ name: `n${index + 1}`, peerUrl }));

describe('a member without data', () => {
  test('bootstraps the cluster only when all initial members answer', async () => {
    const [first, second, third] = await Promise.all([openPort(), openPort(), openPort()]);
    const initialMembers = named(first.url, second.url, third.url);
    const loggers = [new RecordingLogger(), new RecordingLogger()] as const;
    let decided = 0;
    const found = async (name: string, port: Port, logger = new RecordingLogger()): Promise<void> => {
      assert.equal(await position(name, port, initialMembers, { logger }), null);
      decided += 1;
      // From now on it runs, and still knows no configuration.
      const answers = emptyMember(initialMembers);
      port.listener.serve((socket) => answers.accept(socket));
    };
    const early = [found('n1', first, loggers[0]), found('n2', second, loggers[1])];
    await until('both wait', () =>
      loggers.every((each) => each.count('waiting for the initial members') > 0),
    );
    assert.equal(decided, 0);
    await Promise.all([...early, found('n3', third)]);
  });

  test('logs the reason for waiting when it changes, and not at each retry', async (context) => {
    const port = await openPort();
    let inquiries = 0;
    let reply: Reply = { configuration: null, started: [] };
    const other = await running(0n, () => {
      inquiries += 1;
      return reply;
    });
    const logger = new RecordingLogger();
    const stop = new AbortController();
    context.after(() => stop.abort());
    const initialMembers = named(port.url, other, 'http://127.0.0.1:1');
    reply = { ...reply, clusterId: clusterIdentity('token', initialMembers).clusterId };
    const waiting = position('n1', port, initialMembers, { logger, signal: stop.signal });
    await until(
      'it asks in silence',
      () => logger.count(`${other} is ready`) > 0 && inquiries > logger.lines.length + 10,
    );
    reply = { ...reply, isIncomplete: true };
    await until('it tells the new reason', () => logger.count(`${other} has data`) > 0);
    stop.abort();
    await assert.rejects(waiting, { code: 'start-cancelled' });
  });

  test('is alone if nobody else bootstraps the cluster', async () => {
    const port = await openPort();
    assert.equal(await position('n1', port, named(port.url)), null);
  });

  test('takes its initial id in a cluster that its peers have already bootstrapped', async () => {
    const port = await openPort();
    let configuration: Configuration | null = null;
    const other = await running(0n, () => null);
    const initialMembers = named(port.url, other);
    const { clusterId, members } = clusterIdentity('token', initialMembers);
    configuration = bootstrapConfiguration(members);
    const started = members.filter(({ peerUrls }) => peerUrls.includes(other)).map(({ id }) => id);
    const answering = await running(clusterId, () => configuration && { configuration, started });
    // Its URL is not that of the configuration, which nobody checks here.
    const asked = [initialMembers[0], { name: 'n2', peerUrl: answering }].filter(
      (each) => each !== undefined,
    );
    const own = members.find(({ peerUrls }) => peerUrls.includes(port.url));
    assert(own !== undefined);
    const options = { clusterId, memberId: own.id, initialCluster: asked };
    const found = await bootstrapOrJoin({
      configuration: {
        ...completeConfiguration({ initialClusterState: 'auto' }),
        ...options,
        name: 'n1',
        initialAdvertisePeerUrls: [port.url],
      },
      peerListener: port.listener,
      links: new PlainLinks(false),
      clock: new SystemClock(),
      logger: new RecordingLogger(),
      signal: undefined,
      limits: { listenMs: 0 },
    });
    assert.equal(found, null);
  });

  describe('beside a running cluster', () => {
    const other = { id: toMemberId(1n), name: 'n2', peerUrls: ['http://127.0.0.1:1'] };
    const self = (url: string) => ({ id: toMemberId(4n), name: '', peerUrls: [url] });

    const withLearner = (url: string, ...voters: readonly MemberAddress[]): Configuration => {
      const learner = self(url);
      return {
        ...bootstrapConfiguration(voters),
        learners: [learner.id],
        addresses: [...voters, learner],
      };
    };

    async function beside(reply: (url: string, runningUrl: string) => Reply): Promise<unknown> {
      const port = await openPort();
      const url: string = await running(0xc1n, () => reply(port.url, url));
      // One initial member is unreachable. The answer of the other initial member must still count.
      return position('n1', port, named(port.url, url, 'http://127.0.0.1:1'));
    }

    test('must be added, also if it is an initial member that was removed', async () => {
      const configuration = bootstrapConfiguration([other]);
      await assert.rejects(
        beside(() => ({ configuration, started: [other.id] })),
        { code: 'not-added' },
      );
    });

    test('must be replaced if it has run before', async () => {
      const reply = (url: string): Reply => {
        const configuration = bootstrapConfiguration([other, self(url)]);
        return { configuration, started: [other.id, self(url).id] };
      };
      await assert.rejects(beside(reply), { code: 'already-started' });
    });

    test('joins once it was added', async () => {
      const urls: string[] = [];
      const found = await beside((url, runningUrl) => {
        urls[0] = runningUrl;
        return { configuration: withLearner(url, { ...other, peerUrls: urls }), started: [other.id] };
      });
      assert.deepEqual(found, {
        clusterId: 0xc1n,
        memberId: toMemberId(4n),
        joinedAt: 7,
        joinedPeers: [{ id: other.id, urls }],
      });
    });

    test('does not join on the word of a lagging peer that does not know that this member has run', async () => {
      const port = await openPort();
      const own = self(port.url);
      let voters: MemberAddress[] = [];
      const started = () => ({
        configuration: bootstrapConfiguration([...voters, own]),
        started: [...voters, own].map(({ id }) => id),
      });
      const [second, third] = [await running(0xc1n, started), await running(0xc1n, started)];
      let lagging = 3;
      const first = await running(0xc1n, () => {
        lagging -= 1;
        const late = { configuration: withLearner(port.url, ...voters), started: [] };
        return lagging >= 0 ? late : started();
      });
      voters = [first, second, third].map((url, position) => {
        return { id: toMemberId(BigInt(position + 1)), name: `n${position + 2}`, peerUrls: [url] };
      });
      const found = position('n1', port, named(port.url, first));
      await assert.rejects(found, { code: 'already-started' });
      assert.equal(lagging, 2, 'the members that it names know better at once');
    });
  });

  test('waits while another process runs as this member', async () => {
    const port = await openPort();
    const stop = new AbortController();
    const logger = new RecordingLogger();
    const other = { id: toMemberId(1n), name: 'n2', peerUrls: ['http://127.0.0.1:1'] };
    let twin = '';
    const configuration = () =>
      bootstrapConfiguration([{ id: toMemberId(4n), name: 'n1', peerUrls: [twin] }, other]);
    const reply = () => ({ configuration: configuration(), started: [other.id, toMemberId(4n)] });
    // The name in the URL of this member leads to the other process.
    twin = await running(0xc1n, () => ({ ...reply(), memberId: toMemberId(4n) }));
    const url = await running(0xc1n, reply);
    const initialMembers = named(twin, url);
    const waiting = position('n1', { ...port, url: twin }, initialMembers, { logger, signal: stop.signal });
    await until('it waits', () => logger.count('another process runs as this member') === 1);
    stop.abort();
    await assert.rejects(waiting, { code: 'start-cancelled' });
  });

  test('does not bootstrap while an unlisted running member connects to it', async () => {
    const [port, second] = await Promise.all([openPort(), openPort()]);
    const initialMembers = named(port.url, second.url);
    const [self] = clusterIdentity('token', initialMembers).members;
    assert(self !== undefined);
    const answers = emptyMember(initialMembers);
    second.listener.serve((socket) => answers.accept(socket));
    const stop = new AbortController();
    const logger = new RecordingLogger();
    const waiting = position('n1', port, initialMembers, { logger, signal: stop.signal, listenMs: 60_000 });
    // The running member joined after the bootstrap, so it has a later configuration. Its cluster was recovered, and has another id.
    const own = {
      clusterId: 0xc2n,
      self: toMemberId(9n),
      peerUrl: '',
      asOf: toLogIndex(8),
      isUnpublished: () => false,
      requiredVersion: () => 7,
    };
    const greeter = connect(Number(new URL(port.url).port), '127.0.0.1');
    greeter.on('error', () => undefined);
    greeter.write(encodeFrame('hello', encodeHello(own, self.id, 1n)));
    await until('it waits', () => logger.count('no second cluster is bootstrapped') === 1);
    stop.abort();
    await assert.rejects(waiting, { code: 'start-cancelled' });
  });

  test('does not bootstrap while a peer with data cannot yet report which members have run', async () => {
    const port = await openPort();
    // Such a member repairs its state machine, or has not read its log yet. It may know no configuration at first.
    const replies: Reply[] = [];
    const other = await running(0n, () => replies.shift() ?? null);
    const initialMembers = named(port.url, other);
    const { clusterId, members } = clusterIdentity('token', initialMembers);
    const configuration = bootstrapConfiguration(members);
    replies.push({ clusterId, configuration: null, started: [], isIncomplete: true });
    replies.push({ clusterId, configuration, started: [], isIncomplete: true });
    replies.push({ clusterId, configuration, started: members.map(({ id }) => id) });
    await assert.rejects(position('n1', port, initialMembers), { code: 'already-started' });
  });

  test('waits until it is stopped while an initial member does not answer', async () => {
    const port = await openPort();
    const stop = new AbortController();
    const logger = new RecordingLogger();
    const waiting = position('n1', port, named(port.url, 'http://127.0.0.1:1'), {
      logger,
      signal: stop.signal,
    });
    await until('it waits', () => logger.count('waiting for the initial members') === 1);
    stop.abort();
    await assert.rejects(waiting, { code: 'start-cancelled' });
  });
});

describe('a member with the state new', async () => {
  async function start(other: string, options: Partial<Parameters<typeof bootstrapOrJoin>[0]>) {
    const { url, listener } = await openPort();
    const initialCluster = named(url, other);
    const ids = { clusterId: 1n, memberId: toMemberId(9n), initialClusterState: 'new' } as const;
    const result = bootstrapOrJoin({
      configuration: {
        ...completeConfiguration({}),
        ...ids,
        name: 'n1',
        initialCluster,
        initialAdvertisePeerUrls: [url],
      },
      ...{ peerListener: listener, links: new PlainLinks(false), clock: new SystemClock() },
      ...{ logger: new RecordingLogger(), signal: undefined },
      limits: { retryMs: 1, gatherMs: 0, roundsMax: 5, answerTimeoutMs: 120_000 },
      ...options,
    });
    return { url, result };
  }
  const others = clusterIdentity(
    'token',
    named(await running(2n, () => null), await running(2n, () => null)),
  ).members;

  test('notices a running cluster during the backup search, and cancels the search', async () => {
    let search: AbortSignal | undefined;
    const reply = { configuration: bootstrapConfiguration(others), started: [] };
    const { result } = await start(await running(2n, () => (search ? reply : null)), {
      bootstrapGuard: new BootstrapGuard({
        initialMembers: async () => ({ clusterId: 1n, members: [] }),
        folder: {
          option: 'backup-dir',
          source: '/hung',
          search: async ({ signal }) => {
            search = signal;
            return Promise.withResolvers<null>().promise;
          },
        },
      }),
    });
    await assert.rejects(result, { code: 'not-added' });
    assert.equal(search?.aborted, true);
  });

  test('does not bootstrap when the cluster that has added it becomes unreachable', async () => {
    const replies: Reply[] = [];
    const { url, result } = await start(await running(2n, () => replies.pop() ?? null), {});
    const added = { id: toMemberId(5n), name: '', peerUrls: [url] };
    const configuration = {
      ...bootstrapConfiguration(others),
      learners: [added.id],
      addresses: [...others, added],
    };
    replies.push({ configuration, started: [] });
    await assert.rejects(result, { code: 'cluster-unreachable' });
  });
});
