import { SnapshotError } from '@quorate/kv';
import { advice } from '@quorate/text';
import { toError } from '@quorate/protocol/realms';
import type { MemberAddress, SnapshotDescription } from '@quorate/raft';
import { type IncomingSnapshot, StorageError } from '@quorate/storage';
import { removedError } from '../membership/removed-error.ts';
import type { ReplicaOptions } from '../options/replica-options.ts';
import { ignoredEvents } from '../peers/shared-transport.ts';
import { ReplicaError } from '../replica-error.ts';
import { loadSnapshot, type LoadSnapshotParts } from './load-snapshot.ts';
import { RemovalWatch } from './removal-watch.ts';
import { type ReceiverDriver, type SnapshotDemand, SnapshotReceiver } from '../snapshot/snapshot-receiver.ts';

export type RestoreStateOptions = Omit<LoadSnapshotParts, 'directory'> &
  Pick<ReplicaOptions, 'memberId' | 'joinedAt' | 'snapshots' | 'connect' | 'starting'>;

/** The time without progress after which the next peer is asked, and the pause between peers, in milliseconds. */
const patienceMs = 2_000;
const pauseMs = 500;

/**
 * Restores the state machine to an entry from which the log can continue. The log must be intact.
 *
 * - First it uses the newest snapshot file, like `loadSnapshot`. It quarantines damaged files.
 * - If the log does not have the missing entries any more, it fetches a snapshot from another member. Any member's
 *   snapshot is correct, because it contains only committed entries. The member keeps its log and its votes, and does
 *   not take part in consensus until its state machine is restored.
 *
 * Returns the snapshot if it has replaced the whole log. Rejects with `inconsistent-data` if there is no other member,
 * with `removed` if the others have removed this one, with `stopped` if the start is cancelled, or like `loadSnapshot`.
 */
export async function restoreState(options: RestoreStateOptions): Promise<SnapshotDescription | null> {
  const { store, log } = options;
  for (;;) {
    const loaded = await loadIntact(options);
    const first = loaded === null ? log.recovered.firstIndex : loaded.index + 1;
    if (store.appliedIndex + 1 >= first && !store.isIncomplete) return loaded;
    options.logger.warn(
      { appliedIndex: store.appliedIndex, firstIndex: first },
      `the state machine is at entry ${store.appliedIndex}, and the log begins at ${first}: fetching a snapshot from another member`,
    );
    await fetchSnapshot(options, first - 1);
  }
}

/**
 * Like `loadSnapshot`, from the newest file that is not damaged. It reads each file twice before it quarantines it,
 * because a single read may fail by chance, and the file may be the only copy of the state machine.
 */
async function loadIntact(options: RestoreStateOptions): Promise<SnapshotDescription | null> {
  const { snapshots, logger } = options;
  for (let readings = 1; ; readings += 1) {
    try {
      return await loadSnapshot({ ...options, directory: snapshots.directory });
    } catch (error) {
      const isDamage = error instanceof StorageError || error instanceof SnapshotError;
      if (!isDamage || error.code !== 'damaged') throw error;
      if (readings % 2 === 1) {
        logger.warn({ err: error }, `${error.message}. Reading it again`);
        continue;
      }
      const aside = await snapshots.directory.setAsideLatest();
      if (aside === null) throw error;
      logger.error({ err: error, aside }, `${error.message}. The file is kept as ${aside}`);
    }
  }
}

/** Fetches a snapshot of entry `index` or a later one from any member that has one. */
async function fetchSnapshot(options: RestoreStateOptions, index: number): Promise<void> {
  const { clock, logger, starting } = options;
  const peers = peersOf(options);
  if (peers.length === 0) {
    throw new ReplicaError(
      'inconsistent-data',
      advice`the state machine is lost up to entry ${index}, and there is no other member to get it from: restore a backup (${{ kind: 'restore' }}) into an empty directory`,
    );
  }
  const fetching = new Fetching(options, peers, index);
  const cancel = (): void => void fetching.close();
  starting?.addEventListener('abort', cancel);
  try {
    for (let attempt = 0; !(await fetching.tryPeer(attempt)); attempt += 1) {
      if (starting?.aborted === true) throw new ReplicaError('stopped', 'the start was cancelled');
      // Peers refuse the connections of a removed member, so it would ask for ever.
      if (fetching.removal.isRemoved) throw removedError(options.memberId);
      if (attempt === peers.length)
        logger.warn({ index }, 'no member has a snapshot for this one yet, will keep asking');
      await new Promise<void>((resolve) => void clock.setTimer(pauseMs, resolve));
    }
  } finally {
    starting?.removeEventListener('abort', cancel);
    await fetching.close();
  }
}

class Fetching implements SnapshotDemand {
  readonly removal: RemovalWatch;
  readonly #peers: readonly MemberAddress[];
  readonly #index: number;
  readonly #receiver: SnapshotReceiver;
  #isReceived = false;
  #failure: Error | null = null;

  constructor(options: RestoreStateOptions, peers: readonly MemberAddress[], index: number) {
    const { snapshots, clock, logger, connect } = options;
    this.#peers = peers;
    this.#index = index;
    this.removal = new RemovalWatch(
      options,
      peers.map(({ id }) => id),
    );
    const transport = connect({
      ...ignoredEvents,
      turnedAway: (peer, asOf) => this.removal.turnedAway(peer, asOf),
    });
    transport.setPeers(
      peers.map(({ id, peerUrls }) => ({ id, urls: peerUrls })),
      null,
    );
    const driver: ReceiverDriver = {
      options: { snapshots: { ...snapshots, transfer: { ...snapshots.transfer, patienceMs } } },
      clock,
      logger,
      callPeer: async (peer, request, call) =>
        this.removal.observe(peer, transport.call(peer, request, call)),
      nameOf: (id) => peers.find((peer) => peer.id === id)?.name ?? id.toString(16),
      fail: (error) => {
        this.#failure = toError(error);
      },
    };
    this.#receiver = new SnapshotReceiver(driver, this);
  }

  isNeeded(): boolean {
    return !this.#isReceived;
  }

  async receive(incoming: IncomingSnapshot): Promise<void> {
    await incoming.finish();
    this.#isReceived = true;
  }

  /** Asks one peer, chosen round-robin by `attempt`. Returns whether the snapshot is complete. */
  async tryPeer(attempt: number): Promise<boolean> {
    const peer = this.#peers[attempt % this.#peers.length];
    if (peer !== undefined) this.#receiver.fetch(peer.id, this.#index);
    await this.#receiver.idle();
    if (this.#failure !== null) throw this.#failure;
    return this.#isReceived;
  }

  async close(): Promise<void> {
    await this.#receiver.close();
  }
}

/** The other members in the log's last configuration. */
function peersOf({ log, memberId }: RestoreStateOptions): readonly MemberAddress[] {
  const { configurations, snapshot } = log.recovered;
  const latest = configurations.at(-1) ?? snapshot;
  return latest?.configuration.addresses.filter(({ id }) => id !== memberId) ?? [];
}
