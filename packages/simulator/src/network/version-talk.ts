import { clusterVersionMax, firstRaisedVersion } from '@quorate/kv';
import type { MemberId } from '@quorate/raft';
import { type PeerRequest, type PeerResponse, servedVersionMin } from '@quorate/replica';
import type { Kernel } from '../kernel/kernel.ts';

/** The pings that a process has sent at one time. */
type Round = {
  readonly sentUs: number;
  /** The members that have announced the highest version, and whether they hold the raise back. */
  readonly announced: Map<MemberId, boolean>;
  open: number;
  settledUs: number;
};

/** What one process says to its peers about versions, and what it hears from them. */
export class VersionTalk {
  /** The highest cluster version that the process understands. */
  readonly max: number;
  /** Called when the process answers a ping. */
  pinged: (() => void) | null = null;
  readonly #kernel: Kernel;
  readonly #formatVersion: () => number;
  #rounds: Round[] = [];
  #requests = 0;

  constructor(kernel: Kernel, max: number, formatVersion: () => number) {
    this.#kernel = kernel;
    this.max = max;
    this.#formatVersion = formatVersion;
  }

  /** Whether the process works on a request for the raise. */
  get isRequested(): boolean {
    return this.#requests > 0;
  }

  /**
   * The announcements in the rounds in which a ping has ended at this very time. See `Round.announced`. A round may have
   * open pings: two requests for the raise that begin together share it.
   */
  get justAnnounced(): ReadonlyMap<MemberId, boolean> {
    const ended = this.#rounds.filter(({ settledUs }) => settledUs === this.#kernel.nowUs);
    return new Map(ended.flatMap(({ announced }) => [...announced]));
  }

  /**
   * Whether the process refuses a new connection with this peer, as the server's transport does. A peer below `servedVersionMin`
   * stands for a release that cannot run beside this one, and any other old peer is refused only after the raise.
   */
  refuses(peer: VersionTalk): boolean {
    if (peer.max < servedVersionMin && this.max >= servedVersionMin) return true;
    const required = this.#formatVersion();
    return required >= firstRaisedVersion && peer.max < required;
  }

  /** Notes a request for the raise, until it ends. */
  async request<Result>(raise: () => Promise<Result>): Promise<Result> {
    this.#requests += 1;
    try {
      return await raise();
    } finally {
      this.#requests -= 1;
    }
  }

  /** Notes the call of a peer. */
  async asked(request: PeerRequest, answer: () => Promise<PeerResponse>): Promise<PeerResponse> {
    if (request.type === 'ping') this.pinged?.();
    return request.type === 'raise-version' && !request.onlyIfNew ? this.request(answer) : answer();
  }

  /** Notes a ping of this process, and its answer. */
  async ping<Response extends PeerResponse>(peer: MemberId, answer: Promise<Response>): Promise<Response> {
    const { nowUs } = this.#kernel;
    this.#rounds = this.#rounds.filter(({ open, settledUs }) => open > 0 || settledUs === nowUs);
    let round = this.#rounds.find(({ sentUs }) => sentUs === nowUs);
    if (round === undefined) {
      round = { sentUs: nowUs, announced: new Map(), open: 0, settledUs: nowUs };
      this.#rounds.push(round);
    }
    round.open += 1;
    try {
      const response = await answer;
      if (response.type === 'ping' && response.clusterVersionMax === clusterVersionMax) {
        round.announced.set(peer, response.holdsClusterVersion === true);
      }
      return response;
    } finally {
      round.open -= 1;
      round.settledUs = this.#kernel.nowUs;
    }
  }
}
