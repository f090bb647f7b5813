import assert from 'node:assert/strict';
import { MemoryEngine, Store } from '@quorate/kv';
import {
  type Configuration,
  defaultRaftOptions,
  type LogIndex,
  type MemberId,
  noIndex,
  type RaftCore,
  type RaftOptions,
  replicationPreset,
  type ReplicationPresetName,
  toMemberId,
} from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import type { Identity } from '@quorate/storage';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import type { RenewalFile } from '../options/renewal-file.ts';
import type { PeerRequest } from '../peers/peer-call.ts';
import { PeerCalls } from '../peers/peer-calls.ts';
import type { Peer, PeerEvents, PeerTransport } from '../peers/peer-transport.ts';
import { openMember } from '../open-member.ts';
import type { Replica } from '../replica.ts';
import type { BackupOptions } from '../options/backup-options.ts';
import type { RetentionPolicy } from '../options/history-options.ts';
import type { Clock, Timer } from '../ports.ts';
import type { HealthOptions, ReplicaLimits } from '../options/replica-options.ts';
import {
  type CompactionPolicy,
  defaultCompactionPolicy,
  defaultTransferLimits,
  type TransferLimits,
} from '../options/snapshot-options.ts';
import { defaultVersionPolicy, type VersionPolicy } from '../options/version-policy.ts';
import { ManualClock } from './manual-clock.ts';
import { silentLogger } from './silent-logger.ts';

export type ReplicaClusterOptions = {
  readonly members: number;
  /** Default 10. */
  readonly tickMs?: number;
  readonly replication?: ReplicationPresetName;
  readonly raft?: Partial<RaftOptions>;
  readonly limits?: Partial<ReplicaLimits>;
  /** Additional identity fields for the data directories of the initial members. */
  readonly identity?: Partial<Pick<Identity, 'unpublished' | 'clusterId' | 'origin'>>;
  /** Default 0: never. */
  readonly corruptionCheckIntervalMs?: number;
  readonly compaction?: Partial<CompactionPolicy>;
  readonly transfer?: Partial<TransferLimits>;
  /** By the number of the member. Read at each start. */
  readonly health?: (member: number) => HealthOptions;
  readonly backup?: (member: number, clock: ManualClock) => BackupOptions | undefined;
  /** Clusters with different seeds make different request ids. Default 100. */
  readonly seed?: number;
  readonly retention?: RetentionPolicy;
  /** How far the clock of a member is ahead at the moment. */
  readonly clockAheadMs?: (member: number) => number;
  /** How much of `clockAheadMs` is time in which the hosts were suspended. */
  readonly suspendedMs?: () => number;
  /** Called at each start. Default: none. */
  readonly renewalFile?: (member: number, clock: Clock) => RenewalFile | null;
  readonly nilext?: (member: number) => boolean;
  readonly versionPolicy?: (member: number) => Partial<VersionPolicy>;
};

const tickMs = 10;

/** Complete members in one process, on simulated disks, connected by memory; a test moves the clock. */
export class ReplicaCluster implements AsyncDisposable {
  readonly clock = new ManualClock();
  readonly disks: MemoryDisk[];
  readonly ids: readonly MemberId[];
  readonly #options: ReplicaClusterOptions;
  readonly #engines = new Map<MemberId, MemoryEngine>();
  readonly #replicas = new Map<MemberId, Replica>();
  readonly #cores = new Map<MemberId, RaftCore>();
  readonly #mailboxes = new Map<MemberId, Mailbox>();
  readonly #cut = new Set<MemberId>();
  /** Members that can receive, but have no outbound connection yet. */
  readonly unconnected = new Set<MemberId>();
  readonly #joined = new Map<
    MemberId,
    { readonly at: LogIndex; readonly peers: readonly Peer[]; readonly disk: MemoryDisk }
  >();
  /** What members asked each other, in order. */
  readonly asked: { readonly from: MemberId; readonly request: PeerRequest }[] = [];
  /** Called whenever a member sends a request, whether or not the request arrives. */
  onAsked: () => void = () => undefined;
  /** For how long each message travels from now on. */
  delayMs = 0;
  readonly #travelling = new Set<Timer>();

  constructor(options: ReplicaClusterOptions) {
    this.#options = options;
    this.ids = Array.from({ length: options.members }, (_, number) => toMemberId(BigInt(number + 1)));
    this.disks = this.ids.map((_, number) => new MemoryDisk({ random: seededRandom(number + 1) }));
  }

  static async start(options: ReplicaClusterOptions): Promise<ReplicaCluster> {
    const cluster = new ReplicaCluster(options);
    for (const id of cluster.ids) {
      await cluster.open(id);
    }
    return cluster;
  }

  /** Starts a member on what its disk holds; its engine is empty, so it replays its whole log. */
  async open(id: MemberId): Promise<Replica> {
    const number = this.ids.indexOf(id);
    const disk = this.disks[number] ?? this.#joined.get(id)?.disk;
    if (disk === undefined) {
      throw new RangeError(`no member ${id}`);
    }
    const joined = this.#joined.get(id);
    const random = seededRandom((this.#options.seed ?? 100) + number);
    const { replication = 'pipelined', raft = {}, limits = {}, compaction, transfer } = this.#options;
    const defaults = defaultRaftOptions({
      id,
      electionTimeoutMs: 100,
      random: (bound) => random.integer(bound),
    });
    const engine = new MemoryEngine();
    this.#engines.set(id, engine);
    const opening = openMember({
      fileSystem: new MemoryFileSystem(disk),
      path: '/',
      identity: {
        clusterId: 7n,
        memberId: id,
        name: `m${id}`,
        ...(joined === undefined
          ? this.#options.identity
          : { joinedAt: joined.at, joinedPeers: joined.peers }),
      },
      segmentMaxBytes: 65_536,
      version: 'test',
      versionPolicy: { ...defaultVersionPolicy, ...this.#options.versionPolicy?.(Number(id)) },
      raft: { ...defaults, replication: replicationPreset(replication), ...raft },
      nilext: this.#options.nilext?.(Number(id)) ?? replication === 'nilext',
      tickMs: this.#options.tickMs ?? tickMs,
      health: this.#options.health?.(Number(id)) ?? { leaderPriority: 0 },
      backup: this.#options.backup?.(Number(id), this.clock),
      founding: async () => bootstrapConfiguration(this.ids),
      openStore: async () => Store.open(engine),
      openRenewalFile: async () => this.#options.renewalFile?.(Number(id), this.#clockOf(id)) ?? null,
      retention: this.#options.retention,
      clock: this.#clockOf(id),
      random,
      logger: silentLogger,
      connect: (events) => this.#connect(id, events),
      observer: {
        opened: () => undefined,
        replacing: () => undefined,
        restored: (core) => {
          this.#cores.set(id, core);
        },
        stepped: () => undefined,
        refused: () => undefined,
      },
      corruptionCheckIntervalMs: this.#options.corruptionCheckIntervalMs ?? 0,
      limits: { ...defaultLimits, ...limits },
      compaction: { ...defaultCompactionPolicy, ...compaction },
      transfer: { ...defaultTransferLimits, ...transfer },
    });
    const replica = await this.clock.settling(opening);
    this.#replicas.set(id, replica);
    return replica;
  }

  /** Starts a member that was added by the configuration at the log index `at`, with an empty disk. */
  async join(id: MemberId, at: LogIndex): Promise<Replica> {
    const peers = this.ids.map((peer) => ({ id: peer, urls: [] }));
    this.#joined.set(id, { at, peers, disk: new MemoryDisk({ random: seededRandom(Number(id % 1000n)) }) });
    return this.open(id);
  }

  member(number: number): Replica {
    const replica = this.#replicas.get(toMemberId(BigInt(number)));
    if (replica === undefined) {
      throw new RangeError(`member ${number} is not running`);
    }
    return replica;
  }

  /** The Raft core of a running member, for inspection. */
  coreOf(id: MemberId): RaftCore {
    const core = this.#cores.get(id);
    if (core === undefined) {
      throw new RangeError(`member ${id} is not running`);
    }
    return core;
  }

  /** The transport event handlers of a running member, for a test that acts as a peer. */
  eventsOf(id: MemberId): PeerEvents {
    const mailbox = this.#mailboxes.get(id);
    if (mailbox === undefined) {
      throw new RangeError(`member ${id} is not running`);
    }
    return mailbox.events;
  }

  /** The engine of a running member. */
  engine(number: number): MemoryEngine {
    const engine = this.#engines.get(toMemberId(BigInt(number)));
    if (engine === undefined) {
      throw new RangeError(`member ${number} is not running`);
    }
    return engine;
  }

  /** Moves the clock until a member leads that all connected members follow. */
  async awaitLeader(): Promise<Replica> {
    for (let waitedMs = 0; waitedMs < 10_000; waitedMs += tickMs) {
      const running = [...this.#replicas].filter(([id]) => !this.#cut.has(id)).map(([, replica]) => replica);
      const leader = running.find((replica) => replica.status().role === 'leader');
      const { memberId } = leader?.status() ?? {};
      if (leader !== undefined && running.every((replica) => replica.status().leader === memberId)) {
        return leader;
      }
      await this.clock.advance(tickMs);
    }
    throw new Error('no leader was elected within 10 simulated seconds');
  }

  /** Messages from and to this member are lost. */
  disconnect(id: MemberId): void {
    this.#cut.add(id);
  }

  reconnect(id: MemberId): void {
    this.#cut.delete(id);
  }

  /** Stops the member cleanly. */
  async stop(id: MemberId): Promise<void> {
    const replica = this.#replicas.get(id);
    this.#replicas.delete(id);
    if (replica !== undefined) {
      await this.clock.settling(replica.close());
    }
  }

  async close(): Promise<void> {
    for (const id of [...this.#replicas.keys()]) {
      await this.stop(id);
    }
    for (const timer of this.#travelling) timer.cancel();
  }

  /** Closes the members, and checks that they leave no timer. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
    assert.equal(this.clock.pendingTimers, 0, 'closed members leave no timer');
  }

  #clockOf(id: MemberId): Clock {
    const { clock } = this;
    const { clockAheadMs, suspendedMs } = this.#options;
    if (clockAheadMs === undefined) return clock;
    return {
      monotonicMs: () => clock.monotonicMs(),
      wallMs: () => clock.wallMs() + clockAheadMs(Number(id)),
      uptimeMs: () => clock.monotonicMs() + (suspendedMs?.() ?? 0),
      setTimer: (delayMs, callback) => clock.setTimer(delayMs, callback),
      defer: (callback) => clock.defer(callback),
    };
  }

  #connect(id: MemberId, events: PeerEvents): PeerTransport {
    const calls: PeerCalls = new PeerCalls({
      clock: this.clock,
      send: (to, callId, request) => {
        if (!this.#mailboxes.has(to) || this.unconnected.has(id)) {
          return 'not-connected';
        }
        this.asked.push({ from: id, request });
        this.onAsked();
        this.#carry(id, to, (mailbox) =>
          mailbox.calls.asked(id, request, (answer) =>
            this.#carry(to, id, (caller) => {
              if (caller.calls === calls) {
                calls.answered(to, callId, answer);
              }
            }),
          ),
        );
        return 'sent';
      },
      asked: async (from, request) => events.asked(from, request),
    });
    const own: Mailbox = { events, calls, peers: new Set(), asOf: noIndex };
    this.#mailboxes.set(id, own);
    return {
      setPeers: (peers, committed) => {
        const before = own.peers;
        own.peers = new Set(peers.map((peer) => peer.id));
        own.asOf = committed?.index ?? noIndex;
        // As in a real transport, the member connects to its peers, and each dropped peer reconnects.
        for (const peer of own.peers) {
          this.#carry(id, peer, () => undefined);
        }
        for (const gone of before.difference(own.peers)) {
          this.#carry(gone, id, () => undefined);
        }
      },
      send: (messages) => {
        if (this.unconnected.has(id)) return messages;
        for (const message of messages) {
          this.#carry(message.from, message.to, (mailbox) => mailbox.events.receive(message));
        }
        return [];
      },
      call: async (peer, request, call) => calls.call(peer, request, call),
      close: async () => {
        this.#mailboxes.delete(id);
        calls.close();
        for (const mailbox of this.#mailboxes.values()) {
          mailbox.calls.lost(id);
        }
      },
    };
  }

  #travel(arrive: () => void): void {
    if (this.delayMs === 0) {
      this.clock.defer(arrive);
      return;
    }
    const timer = this.clock.setTimer(this.delayMs, () => {
      this.#travelling.delete(timer);
      arrive();
    });
    this.#travelling.add(timer);
  }

  /** Delivers a message or a call in a later iteration, unless it is lost. */
  #carry(from: MemberId, to: MemberId, deliver: (mailbox: Mailbox) => void): void {
    this.#travel(() => {
      const mailbox = this.#mailboxes.get(to);
      const sender = this.#mailboxes.get(from);
      if (mailbox === undefined || sender === undefined || this.#cut.has(from) || this.#cut.has(to)) {
        return;
      }
      if (mailbox.peers.has(from) || sender.asOf > mailbox.asOf) {
        deliver(mailbox);
      } else {
        sender.events.turnedAway(to, mailbox.asOf);
      }
    });
  }
}

/** The receiving end of a running member's transport. */
type Mailbox = {
  readonly events: PeerEvents;
  readonly calls: PeerCalls;
  /** The member's peers, and the index of its last committed configuration. */
  peers: ReadonlySet<MemberId>;
  asOf: LogIndex;
};

export const defaultLimits: ReplicaLimits = {
  requestMaxBytes: 1024,
  pendingProposalsMax: 100,
  pendingProposalsMaxBytes: 100_000,
  pendingReadsMax: 100,
  inputQueueMax: 1000,
  applyLagMaxEntries: 5000,
  spaceQuotaBytes: 1024 * 1024 * 1024,
  compactsAtQuota: true,
  historyMaxVersions: Infinity,
};

function bootstrapConfiguration(ids: readonly MemberId[]): Configuration {
  return {
    voters: ids,
    outgoingVoters: [],
    learners: [],
    learnersNext: [],
    addresses: ids.map((id) => ({ id, name: `m${id}`, peerUrls: [`http://127.0.0.1:${2380 + Number(id)}`] })),
  };
}
