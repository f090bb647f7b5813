import { hungDiskProblem } from '@quorate/api';
import type { BackupState, diagnostics } from '@quorate/protocol';
import { peerProblemPhrases } from '@quorate/text/findings';
import { messageOf } from '@quorate/protocol/realms';
import type { MemberAddress } from '@quorate/raft';
import { type Call, PeerCallError, type Replica, ReplicaError } from '@quorate/replica';
import type { FileSystem } from '@quorate/storage';
import type { PeerLinks } from '../../network/peer/peer-links.ts';
import { backupVerdict, exposureConcerns, type Listing } from './backup-verdict.ts';
import type { Checkup } from './checkup.ts';
import { probeDisk, unexaminedDisk } from './disk-probe.ts';
import { explainSilence } from './silent-peer.ts';

export type DiagnosisOptions = {
  readonly member: Pick<Replica, 'status' | 'callPeer' | 'clock' | 'health'> & {
    /** @internal */
    readonly chainChecker?: Replica['chainChecker'];
  };
  readonly version: string;
  readonly fileSystem: FileSystem;
  readonly dataDirectory: string;
  /** The URLs at which other hosts reach the member without TLS. */
  readonly plaintextUrls: readonly string[];
  /** The state of the continuous backup, if the member has one. */
  readonly backup?: () => BackupState | undefined;
  /** The oldest revision that the backup held when this member first knew it. */
  readonly firstRevision?: () => number | undefined;
  readonly history?: () => diagnostics.History | undefined;
  readonly checkup?: Checkup;
  /** Used to find out why a peer is not connected. */
  readonly links?: PeerLinks;
  readonly bucket?: { newestChain(clusterId: bigint, signal: AbortSignal): Promise<string> } | undefined;
};

/** The time that a peer has to answer a ping, in milliseconds. */
const pingMaxMs = 2_000;
/** The timeout of the disk probe. Together with the ping timeout, it fits into the five seconds of `quorate doctor`. */
const probeMaxMs = 2_500;

/**
 * Examines the member's disk and its connections to peers. Concurrent callers share one examination, so that requests
 * do not wear out the disk.
 */
export class Diagnosis {
  readonly #options: DiagnosisOptions;
  #running: Promise<diagnostics.DiagnoseResponse> | null = null;
  /** A probe that hangs holds a thread of Node's thread pool, so no other probe begins until it has ended. */
  #probing: Promise<diagnostics.Disk> | null = null;
  #listing: Promise<Listing> | null = null;

  constructor(options: DiagnosisOptions) {
    this.#options = options;
    options.checkup?.failing.start(async () => this.make());
  }

  /** The member's release. */
  get version(): string {
    return this.#options.version;
  }

  /** Never rejects. The response says what could not be examined. */
  async make(): Promise<diagnostics.DiagnoseResponse> {
    this.#running ??= this.#examine().finally(() => {
      this.#running = null;
    });
    return this.#running;
  }

  async #examine(): Promise<diagnostics.DiagnoseResponse> {
    const { member, version, plaintextUrls, firstRevision } = this.#options;
    const { memberId, configuration } = member.status();
    const others = configuration.addresses.filter(({ id }) => id !== memberId);
    const history = this.#options.history?.();
    // Read the backup state when the check of the bucket starts, because the check covers no later uploads.
    const remembered = this.#options.backup?.();
    const listing = this.examineBucket();
    const peers = await Promise.all(others.map((peer) => this.#ping(peer)));
    const disk = await this.#examineDisk();
    const listed = await listing;
    const { backup, concerns: losses } = backupVerdict(
      remembered,
      listed,
      member.clock.wallMs(),
      firstRevision?.(),
    );
    const concerns = [...losses, ...exposureConcerns(listed)];
    this.#options.checkup?.failing.note({ disk, peers, concerns });
    const found = [...(this.#options.checkup?.concerns() ?? []), ...concerns];
    const { leaderPriority } = member.health;
    return {
      memberId,
      version,
      disk,
      peers,
      plaintextUrls: [...plaintextUrls],
      leaderPriority,
      backup,
      history,
      settings: this.#options.checkup?.settings(),
      concerns: { found },
      backupChain: listed.chain,
    };
  }

  /** Lists the backup. Never rejects, and ends within seconds. */
  async examineBucket(): Promise<Listing> {
    const { member, bucket } = this.#options;
    if (bucket === undefined) return {};
    const abort = new AbortController();
    this.#listing ??= Promise.all([
      bucket.newestChain(member.status().clusterId, abort.signal),
      member.chainChecker?.checkChain(abort.signal) ?? null,
      member.chainChecker?.exposedChains(abort.signal) ?? [],
    ])
      .then(
        ([chain, check, exposed]) => ({ chain, check, exposed }),
        (error: unknown) => ({ problem: messageOf(error) }),
      )
      .finally(() => {
        this.#listing = null;
      });
    return this.#inTime(this.#listing, { problem: `no answer in ${probeMaxMs / 1000} s` }).finally(() =>
      abort.abort(),
    );
  }

  /** A member that has nothing to write does not know that its disk hangs, so the probe has a timeout too. */
  async #examineDisk(): Promise<diagnostics.Disk> {
    const { member, fileSystem, dataDirectory } = this.#options;
    const hungDisk = hungDiskProblem(member);
    if (hungDisk !== null) return unexaminedDisk(dataDirectory, hungDisk);
    this.#probing ??= probeDisk(fileSystem, dataDirectory).finally(() => {
      this.#probing = null;
    });
    const problem = `the disk hangs: writing and flushing a small file took more than ${probeMaxMs / 1000} s`;
    return this.#inTime(this.#probing, unexaminedDisk(dataDirectory, problem));
  }

  async #inTime<Result>(probe: Promise<Result>, otherwise: Result): Promise<Result> {
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    const timer = this.#options.member.clock.setTimer(probeMaxMs, () => resolve(otherwise));
    probe.then(resolve, reject);
    return promise.finally(() => timer.cancel());
  }

  async #ping({ id, peerUrls: [url] }: MemberAddress): Promise<diagnostics.Peer> {
    const { member, links } = this.#options;
    const { clock } = member;
    const nothing = { memberId: id, problem: '', roundTripUs: 0, clockOffsetUs: 0, version: '' };
    try {
      const startedMs = clock.monotonicMs();
      const startedWallMs = clock.wallMs();
      const call: Call = { deadlineMs: startedMs + pingMaxMs };
      const { wallMs, version } = await member.callPeer(id, { type: 'ping' }, call);
      const roundTripMs = clock.monotonicMs() - startedMs;
      // Assume that the peer read its clock in the middle of the round trip (Cristian, 1989).
      const clockOffsetMs = wallMs - (startedWallMs + roundTripMs / 2);
      const roundTripUs = Math.round(roundTripMs * 1000);
      return { ...nothing, roundTripUs, clockOffsetUs: Math.round(clockOffsetMs * 1000), version };
    } catch (error) {
      if (!(error instanceof PeerCallError) && !(error instanceof ReplicaError)) throw error;
      if (error instanceof PeerCallError && error.refusal?.code === 'other-history') {
        return { ...nothing, problem: `it ${peerProblemPhrases.otherTimeline}: ${error.refusal.message}` };
      }
      const isSilent = error.code === 'not-connected';
      if (!isSilent || links === undefined || url === undefined) {
        return { ...nothing, problem: error.message };
      }
      const expected = { url, memberId: id, clusterId: member.status().clusterId };
      const cause = await explainSilence(expected, { links, clock, timeoutMs: pingMaxMs, signal: undefined });
      return { ...nothing, problem: `${error.message}: ${cause}` };
    }
  }
}
