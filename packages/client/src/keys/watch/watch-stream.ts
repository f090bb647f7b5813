import { WatchRequest, WatchResponse } from '@quorate/protocol/internal';
import { copyOf } from '../../bytes.ts';
import type { Caller } from '../../calls/caller.ts';
import { noHistory } from '../../endpoints/cluster-guard.ts';
import { decodeAnswer } from '../../calls/prepared-call.ts';
import type { OpenedStream } from '../../calls/streams.ts';
import type { MessageStream } from '../../transport/connection.ts';
import { QuorateError } from '../../quorate-error.ts';
import { RestoreCheck } from './restore-check.ts';
import { isForUser, type TransportFailure } from '../../transport/transport-failure.ts';
import { findSafeStart } from './unchanged-key.ts';
import type { Watcher } from './watcher.ts';

/** The most requests for new watchers that wait for their answers, and their bytes. A single one may be larger. */
const unansweredMax = 128;
const unansweredMaxBytes = 64 * 1024;
/** A member ignores a request for progress while another watcher of the stream catches up. So it is retried. */
const progressRetryMs = 250;
const progressRetriesMax = 20;
/** After so many pings without an event, a stream is idle. */
const idlePings = 60;
/** The id in responses about the whole stream. */
const noWatcher = -1n;
/** The id in bookmarks. Unlike etcd's reports about a whole stream, they never overtake another response. */
const bookmarkId = -2n;

export interface WatchStreamOwner {
  /** The member has refused or ended a watcher because of its user. The stream as such goes on. */
  refusedUser(watcher: Watcher, reason: string, opened: OpenedStream): void;
}

/** A watcher that was requested on this stream. */
type Subscription = {
  readonly watcher: Watcher;
  readonly startRevision: number;
  readonly requestBytes: number;
  /** So many reports of progress may be older than the watcher. etcd's answer to a creation can overtake a report. */
  readonly olderReports: number;
  id: bigint;
  /** The fragments of an incomplete response, and their bytes. As events they would take twenty times the memory. */
  fragments: Uint8Array[] | null;
  fragmentBytes: number;
};

/** One stream of etcd's Watch service. It creates and cancels watchers, and gives each response to its watcher. */
export class WatchStream {
  readonly opened: OpenedStream;
  /** Whether the member has accepted a watcher. */
  wasServed = false;
  /** The number of messages so far. */
  received = 0;
  readonly #caller: Caller;
  readonly #stream: MessageStream;
  readonly #owner: WatchStreamOwner;
  readonly #endpoint: string;
  readonly #ended = new AbortController();
  readonly #restoreCheck: RestoreCheck;
  readonly #unsent = new Set<Watcher>();
  /** A refusal has no id, so answers are matched by their order. */
  readonly #unanswered: Subscription[] = [];
  #unansweredBytes = 0;
  readonly #byWatcher = new Map<Watcher, Subscription>();
  readonly #byId = new Map<bigint, Subscription>();
  readonly #wantProgress = new Set<Watcher>();
  #cancelProgressTimer: (() => void) | null = null;
  #reports = 0;
  #isReportDue = false;
  /** No id is used twice, so late responses to a cancelled watcher reach nobody. */
  #lastId = 0n;
  /** etcd's gRPC proxy chooses the ids itself, and answers in any order. It gets one request at a time. */
  #takesIds = false;
  /** The highest revision in a response. */
  #revision = 0;
  #startRevisionMax = 0;
  #hasBookmarks = false;
  #isUnreferenced = false;
  #pingsSinceEvent = 0;
  #wrongCluster: TransportFailure | null = null;
  /** Compacted watchers read their keys one at a time, which leaves room for the program's calls. */
  #keyReads: Promise<void> = Promise.resolve();

  constructor(caller: Caller, opened: OpenedStream & { stream: MessageStream }, owner: WatchStreamOwner) {
    this.#caller = caller;
    this.opened = opened;
    this.#stream = opened.stream;
    this.#owner = owner;
    this.#endpoint = opened.route.endpoint.address;
    this.#restoreCheck = new RestoreCheck(caller, this.#endpoint, this.#ended.signal);
  }

  /** Receives until the stream ends. Resolves to the failure, if there is one. Rejects if a message is malformed. */
  async run(): Promise<TransportFailure | null> {
    const messages = this.#stream.messages();
    for (;;) {
      const message = await messages.next();
      if (this.#ended.signal.aborted) return null;
      if (message.done === true) return message.value;
      this.#receive(message.value);
      if (this.#wrongCluster !== null) return this.#wrongCluster;
      // A flood of events must not delay calls and the renewal of leases.
      const turn = this.#caller.settings.clock.shareTurn?.() ?? null;
      if (turn !== null) await turn;
    }
  }

  cancel(): void {
    this.#ended.abort();
    this.#cancelProgressTimer?.();
    this.#stream.cancel();
  }

  /** While it is idle, the stream does not keep the process alive. */
  setIdle(isIdle: boolean): void {
    if (isIdle !== this.#isUnreferenced) this.#stream.setIdle(isIdle);
    this.#isUnreferenced = isIdle;
  }

  add(watcher: Watcher): void {
    this.#unsent.add(watcher);
    this.#sendCreations();
  }

  remove(watcher: Watcher): void {
    const subscription = this.#byWatcher.get(watcher);
    this.#unsent.delete(watcher);
    this.#byWatcher.delete(watcher);
    this.#wantProgress.delete(watcher);
    this.#restoreCheck.forget(watcher);
    // One that is not created yet is cancelled when its answer arrives.
    if (subscription !== undefined && this.#byId.delete(subscription.id)) this.#sendCancel(subscription.id);
  }

  /** The other watchers that may start in the future even if this one does not. */
  startingAfter(watcher: Watcher): Watcher[] {
    const revision = Math.max(this.#revision, this.#byWatcher.get(watcher)?.startRevision ?? watcher.next);
    const later: Watcher[] = [];
    if (this.#startRevisionMax <= revision) return later;
    for (const [other, { startRevision }] of this.#byWatcher) if (startRevision > revision) later.push(other);
    return later;
  }

  /** The member answers for the whole stream. Only the watchers that have asked get the answer. */
  requestProgress(watcher: Watcher): void {
    this.#wantProgress.add(watcher);
    if (this.#cancelProgressTimer === null) this.#sendProgressRequest(progressRetriesMax);
  }

  /**
   * Makes the member send something. It may ignore a request for progress, but it answers each request for a watcher. Quorate
   * gets an id that is in use, which it refuses at little cost. Other servers get a new id, so that no refusal can affect a
   * real watcher. A watcher that is created is cancelled when the answer arrives.
   */
  ping(): void {
    const [model] = this.#byWatcher.values();
    if (model === undefined || this.#unanswered.length > 0) return;
    this.#pingsSinceEvent += 1;
    const id = this.#hasBookmarks && this.#byId.has(model.id) ? model.id : (this.#lastId += 1n);
    this.#unanswered.push({ ...model, id, requestBytes: 0 });
    this.#send({
      $case: 'createRequest',
      createRequest: { ...model.watcher.request, watchId: id, startRevision: 0 },
    });
  }

  /** Whether rare pings are enough. Behind an HTTP/2 proxy they never are: calls tell nothing about this stream's member. */
  get isIdle(): boolean {
    return this.#pingsSinceEvent >= idlePings && this.opened.route.connection.spreadsCalls !== true;
  }

  /** Whether the member's answers show that it lacks a revision. Those of etcd's gRPC proxy may have old revisions. */
  isBehind(revision: number): boolean {
    return this.#takesIds && this.#unanswered.length === 0 && this.#revision < revision;
  }

  /** The watcher with the largest request that has no answer yet. */
  largestUnanswered(): Watcher | null {
    return this.#unanswered.toSorted((a, b) => b.requestBytes - a.requestBytes)[0]?.watcher ?? null;
  }

  #sendCreations(): void {
    for (const watcher of this.#unsent) {
      const isFull = this.#unanswered.length >= (this.#takesIds ? unansweredMax : 1);
      if (isFull || this.#unansweredBytes >= unansweredMaxBytes) return;
      this.#unsent.delete(watcher);
      this.#lastId += 1n;
      const request = watcher.createRequest(this.#lastId);
      const subscription = {
        watcher,
        startRevision: watcher.next,
        requestBytes: request.length,
        olderReports: this.#reports + (this.#isReportDue ? 1 : 0),
        id: this.#lastId,
        fragments: null,
        fragmentBytes: 0,
      };
      this.#startRevisionMax = Math.max(this.#startRevisionMax, watcher.next);
      this.#byWatcher.set(watcher, subscription);
      this.#unanswered.push(subscription);
      this.#unansweredBytes += request.length;
      this.#stream.send(request);
    }
  }

  #sendCancel(watchId: bigint): void {
    this.#send({ $case: 'cancelRequest', cancelRequest: { watchId } });
  }

  #sendProgressRequest(retries: number): void {
    this.#cancelProgressTimer = null;
    if (this.#wantProgress.size === 0) return;
    this.#isReportDue = true;
    this.#send({ $case: 'progressRequest', progressRequest: {} });
    if (retries === 0 || this.#byWatcher.size + this.#unsent.size === 1) return;
    const retry = (): void => this.#sendProgressRequest(retries - 1);
    this.#cancelProgressTimer = this.#caller.settings.clock.setTimer(progressRetryMs, retry);
  }

  #send(requestUnion: WatchRequest['requestUnion']): void {
    this.#stream.send(WatchRequest.encode({ requestUnion }).finish());
  }

  #receive(message: Uint8Array): void {
    this.received += 1;
    const response = this.#decode(message);
    if (this.#isOfOtherTimeline(response)) return;
    const revision = response.header?.revision ?? 0;
    this.#revision = Math.max(this.#revision, revision);
    if (response.events.length > 0) this.#pingsSinceEvent = 0;
    if (response.created) {
      this.#answered(response);
      this.#sendCreations();
      return;
    }
    if (response.watchId === noWatcher) {
      this.#progressed(revision);
      return;
    }
    if (response.watchId === bookmarkId) {
      this.#hasBookmarks = true;
      for (const { watcher } of this.#byId.values()) {
        watcher.isAtQuorate = true;
        this.#advance(watcher, revision);
      }
      return;
    }
    const subscription = this.#byId.get(response.watchId);
    if (subscription === undefined) return;
    if (response.canceled) {
      this.#byId.delete(subscription.id);
      this.#cancelled(subscription, response);
    } else if (isProgress(response, subscription) && !subscription.watcher.request.progressNotify) {
      this.#advance(subscription.watcher, revision);
    } else if (this.#restoreCheck.admits(subscription.watcher, revision)) {
      this.#collect(subscription, response, message);
    }
  }

  /**
   * A stream outlives the check at its start: the client may have moved on since, and an upgraded cluster gets its history id
   * later. The watchers of a stream that ends here continue in the client's timeline, or fail there.
   */
  #isOfOtherTimeline({ header }: WatchResponse): boolean {
    const { sender, settings } = this.#caller;
    if (header?.historyId === undefined || header.historyId === settings.login.historyId) return false;
    this.#wrongCluster = sender.cluster.check(this.opened.route.endpoint, header, noHistory);
    return this.#wrongCluster !== null;
  }

  #advance(watcher: Watcher, revision: number): void {
    if (this.#restoreCheck.admits(watcher, revision)) watcher.advance(revision);
  }

  /** Handles the answer to the oldest request for a watcher. */
  #answered(response: WatchResponse): void {
    const subscription = this.#unanswered.shift();
    if (subscription === undefined) return;
    this.#unansweredBytes -= subscription.requestBytes;
    const { watcher } = subscription;
    const isWanted = this.#byWatcher.get(watcher) === subscription;
    if (response.canceled) {
      if (isWanted) this.#refused(watcher, response);
      return;
    }
    this.wasServed = true;
    this.#takesIds = response.watchId === subscription.id;
    if (!isWanted) {
      this.#sendCancel(response.watchId);
      return;
    }
    subscription.id = response.watchId;
    this.#byId.set(subscription.id, subscription);
    const { clusterId = 0n, revision = 0 } = response.header ?? {};
    if (subscription.startRevision === 0 && watcher.next !== 0 && watcher.next <= revision) {
      // A write of the client has fixed the start meanwhile, and this member is past it.
      this.remove(watcher);
      this.add(watcher);
      return;
    }
    const { cluster, endpoints } = this.#caller.sender;
    // `RestoreCheck` ends a watcher that has seen another cluster, and the next read decides which one the client uses.
    const isNew = watcher.seen.clusterId === 0n;
    const failure = cluster.check(this.opened.route.endpoint, response.header, isNew ? undefined : noHistory);
    if (failure === null) endpoints.lastSeen = { clusterId, revision };
    if (failure !== null && isNew) {
      this.#wrongCluster = failure;
      this.wasServed = false;
      return;
    }
    watcher.created(revision);
    watcher.isAtQuorate ||= this.#hasBookmarks;
    this.#restoreCheck.created(watcher, { clusterId, generation: cluster.generation, revision });
  }

  #progressed(revision: number): void {
    this.#reports += 1;
    this.#isReportDue = false;
    for (const watcher of this.#wantProgress) {
      const subscription = this.#byWatcher.get(watcher);
      // The report says nothing about a watcher that was created after it, or that was not sent yet.
      if (subscription === undefined || this.#byId.get(subscription.id) !== subscription) continue;
      if (this.#reports <= subscription.olderReports) continue;
      this.#wantProgress.delete(watcher);
      if (this.#restoreCheck.admits(watcher, revision)) watcher.receive([], revision, 0);
    }
    if (this.#wantProgress.size > 0) return;
    this.#cancelProgressTimer?.();
    this.#cancelProgressTimer = null;
  }

  /** Joins fragments, and gives the watcher each complete response. */
  #collect(subscription: Subscription, response: WatchResponse, encoded: Uint8Array): void {
    const { watcher, fragments } = subscription;
    const { responseMaxBytes } = this.#caller.settings;
    const totalBytes = subscription.fragmentBytes + encoded.length;
    if (totalBytes > responseMaxBytes) {
      const message = `the events of one response take more than ${responseMaxBytes} bytes`;
      watcher.fail(new QuorateError('response-too-large', message, { endpoint: this.#endpoint }));
      return;
    }
    subscription.fragments = response.fragment ? (fragments ?? []) : null;
    subscription.fragments?.push(copyOf(encoded));
    subscription.fragmentBytes = response.fragment ? totalBytes : 0;
    if (response.fragment) return;
    // The keys and values are views of the message. In a queue, they would keep all bytes that arrived with it.
    const last = watcher.isAwaited ? response : this.#decode(copyOf(encoded));
    const events = fragments?.flatMap((each) => this.#decode(each).events).concat(last.events) ?? last.events;
    watcher.receive(events, response.header?.revision ?? 0, totalBytes);
  }

  /** The member has ended a watcher. After a compaction it continues if it has provably missed nothing. */
  #cancelled(subscription: Subscription, response: WatchResponse): void {
    const { watcher, startRevision } = subscription;
    const { compactRevision } = response;
    const { signal } = this.#ended;
    const isWanted = (): boolean => !signal.aborted && this.#byWatcher.get(watcher) === subscription;
    const resumeAt = (revision: number | null): void => {
      if (!isWanted()) return;
      if (revision === null) {
        this.#refused(watcher, response);
        return;
      }
      watcher.next = Math.max(watcher.next, revision);
      this.add(watcher);
    };
    const mayResume =
      compactRevision > startRevision && watcher.firstUnseen > 0 && !this.#restoreCheck.isForeign(watcher);
    if (mayResume && compactRevision <= watcher.firstUnseen) {
      resumeAt(compactRevision);
    } else if (mayResume && watcher.isAtQuorate && watcher.request.rangeEnd.length === 0) {
      this.#keyReads = this.#keyReads
        .then(async () => (isWanted() ? findSafeStart(this.#caller, watcher, compactRevision, signal) : null))
        .then(resumeAt);
    } else {
      this.#refused(watcher, response);
    }
  }

  /** The member has refused or ended a watcher. */
  #refused(watcher: Watcher, { compactRevision, cancelReason }: WatchResponse): void {
    const endpoint = this.#endpoint;
    // etcd puts the status of some refusals into the text.
    const reason = cancelReason.replace(/^rpc error: code = \w+ desc = /, '');
    const text = reason.replace(/^etcdserver: /, '');
    if (isForUser(reason)) {
      this.#owner.refusedUser(watcher, reason, this.opened);
    } else if (compactRevision !== 0) {
      const message = `the next changes of the watch have been compacted; it can start at revision ${compactRevision}`;
      watcher.fail(new QuorateError('compacted', message, { endpoint, compactedRevision: compactRevision }));
    } else if (text === 'too many requests') {
      watcher.fail(new QuorateError('too-many-watches', `${endpoint} has too many watchers`, { endpoint }));
    } else {
      const message = text === '' ? `${endpoint} ended the watch` : text;
      watcher.fail(new QuorateError('server-error', message, { endpoint }));
    }
  }

  #decode(message: Uint8Array): WatchResponse {
    return decodeAnswer(WatchResponse, message, this.#endpoint);
  }
}

function isProgress({ events, fragment }: WatchResponse, { fragments }: Subscription): boolean {
  return events.length === 0 && !fragment && fragments === null;
}
