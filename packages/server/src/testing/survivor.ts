import { RecordingLogger } from '@quorate/api/testing';
import { encodeCommand, MemoryEngine, Store, summarizeSnapshot } from '@quorate/kv';
import { PutRequest, RangeRequest } from '@quorate/protocol';
import { type Configuration, toLogIndex, toMemberId, toTerm } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import { DataDirectory, SnapshotDirectory, SnapshotFile, WriteAheadLog } from '@quorate/storage';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';

const path = '/data';
const bytes = (text) => new TextEncoder().encode(text);

/** The revision that the clock of a survivor asks for. */
export const clockRevision = 50_000_000_000;

/** A clock that stands at the time at which a recovery begins at `revision`. */
export function clockAt(revision) {
  return { monotonicMs: () => 0, wallMs: () => Date.UTC(2027, 0) + revision / 100 };
}

/** The entry at `index` puts the key `kINDEX`. The first entry is the configuration. */
function putAt(index, term) {
  const put = PutRequest.create({ key: bytes(`k${index}`), value: bytes('v') });
  const data = encodeCommand({ requestId: undefined, body: { $case: 'put', put } });
  return { kind: 'command', index: toLogIndex(index), term: toTerm(term), data } as const;
}

function storeThrough(index, term) {
  const store = Store.open(new MemoryEngine());
  const puts = Array.from({ length: index - 1 }, (_, at) => putAt(at + 2, term));
  store.apply([{ index: 1, term, data: null }, ...puts]);
  return store;
}

/**
 * The directory of a member that has stopped, on a simulated disk. Its log has `logged` entries, of which only the first
 * is known to be committed. It may have a snapshot up to the index `snapshot`, of term 2.
 */
export async function survivor({ members = 3, logged = 5, loggedTerm = 2, snapshot = 0, seed = 1 } = {}) {
  const random = seededRandom(seed);
  const disk = new MemoryDisk({ random });
  const fileSystem = new MemoryFileSystem(disk);
  const ids = Array.from({ length: members }, (_, at) => toMemberId(BigInt(at + 1)));
  const configuration: Configuration = {
    voters: ids,
    outgoingVoters: [],
    learners: [],
    learnersNext: [],
    addresses: ids.map((id) => ({ id, name: `m${id}`, peerUrls: [`http://127.0.0.1:${2380n + id}`] })),
  };
  const identity = { clusterId: 7n, memberId: toMemberId(1n), name: 'm1' };
  const directory = await DataDirectory.open({ fileSystem, path, identity, random });
  const log = await WriteAheadLog.open({ fileSystem, directory: directory.logDirectory, random });
  const first = {
    kind: 'configuration',
    index: toLogIndex(1),
    term: toTerm(loggedTerm),
    configuration,
  } as const;
  const puts = Array.from({ length: logged - 1 }, (_, at) => putAt(at + 2, loggedTerm));
  const hardState = { term: toTerm(2), vote: null, commit: toLogIndex(1) };
  await log.append([{ hardState, entries: [first, ...puts], sync: true }]);
  await log.close();
  if (snapshot > 0) {
    const snapshots = await SnapshotDirectory.open(fileSystem, directory.snapshotDirectory);
    const description = { index: toLogIndex(snapshot), term: toTerm(2), configuration };
    const writer = await snapshots.create({ clusterId: identity.clusterId, description });
    for (const chunk of storeThrough(snapshot, 2).openSnapshot().chunks()) await writer.write(chunk);
    await writer.finish();
  }
  await directory.close();
  const engines = {
    openStored: async () => new MemoryEngine(),
    openScratch: async () => ({ engine: new MemoryEngine(), pause: async () => {}, remove: async () => {} }),
  };
  const clock = clockAt(clockRevision);
  return { disk, options: { fileSystem, path, clock, random, engines, logger: new RecordingLogger() } };
}

/** What a start finds in the directory. Without a snapshot, the fields that describe one are undefined. */
export async function inspect({ fileSystem, random }) {
  const identity = await DataDirectory.identityOf(fileSystem, path);
  const log = await WriteAheadLog.open({ fileSystem, directory: `${path}/log`, random });
  await log.close();
  const { configurations, snapshot, lastIndex } = log.recovered;
  const file = await (await SnapshotDirectory.open(fileSystem, `${path}/snapshot`)).openLatest();
  const store = Store.open(new MemoryEngine());
  if (file !== null) await store.install(file.content(), async () => {});
  await file?.close();
  const { kvs } = store.range(RangeRequest.create({ key: bytes('\0'), rangeEnd: bytes('\0') }));
  return {
    identity,
    lastIndex,
    addresses: (configurations.at(-1) ?? snapshot)?.configuration.addresses,
    snapshotCluster: file?.header.clusterId,
    keys: kvs.map(({ key }) => new TextDecoder().decode(key)),
    revision: store.revision,
    compactedRevision: store.compactedRevision,
  };
}

export async function summarize(fileSystem, name) {
  const file = await SnapshotFile.open(fileSystem, name);
  try {
    return { ...(await summarizeSnapshot(file.content())), clusterId: file.header.clusterId };
  } finally {
    await file.close();
  }
}
