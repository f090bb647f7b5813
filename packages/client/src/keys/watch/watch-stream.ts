import { WatchRequest, WatchResponse } from '@quorate/protocol';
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

/** Limits the number and the total size of unanswered requests to create watchers. A single request may be larger. */
const unansweredMax = 128;
const unansweredMaxBytes = 64 * 1024;
/** Progress requests are retried, because a member ignores them while another watcher of the stream is catching up. */
const progressRetryMs = 250;
const progressRetriesMax = 20;
/** A stream counts as idle after this many pings without an event. */
const idlePings = 60;
/** The watch id of responses that concern the whole stream. */
const noWatcher = -1n;
/**
 * The watch id of bookmarks, which are Quorate's progress reports for a whole stream. Unlike etcd's reports, they never
 * overtake another response.
 */
const bookmarkId = -2n;

export interface WatchStreamOwner {
  /**
   * Called when the member has refused or ended a watcher because of its login or permissions. The stream stays open.
   */
  refusedUser(watcher: Watcher, reason: string, opened: OpenedStream): void;
}

/** A watcher that was requested on this stream. */
type Subscription = {
  readonly watcher: Watcher;
  readonly startRevision: number;
  readonly requestBytes: number;
  /**
   * How many of the stream's progress reports may predate this watcher. In etcd, the answer to a creation can overtake
   * a report.
   */
  readonly olderReports: number;
  id: bigint;
  /**
   * The encoded fragments of an incomplete response, and their size. Decoded, they would take twenty times the memory.
   */
  fragments: Uint8Array[] | null;
  fragmentBytes: number;
};

/** One stream of etcd's Watch service. It creates and cancels watchers, and gives each response to its watcher. */
export class WatchStream {
  readonly opened: OpenedStream;
  /** Whether the member has accepted a watcher. */
  wasServed = false;
  /** The number of messages received so far. */
  received = 0;
  readonly #caller: Caller;
  readonly #stream: MessageStream;
  readonly #owner: WatchStreamOwner;
  readonly #endpoint: string;
  readonly #ended = new AbortController();
  readonly #restoreCheck: RestoreCheck;
  readonly #unsent = new Set<Watcher>();
  /** The unanswered creation requests. Answers are matched to them by order, because a refusal has no watch id. */
  readonly #unanswered: Subscription[] = [];
  #unansweredBytes = 0;
  readonly #byWatcher = new Map<Watcher, Subscription>();
  readonly #byId = new Map<bigint, Subscription>();
  readonly #wantProgress = new Set<Watcher>();
  #cancelProgressTimer: (() => void) | null = null;
  #reports = 0;
  #isReportDue = false;
  /** Ids are never reused, so a late response to a cancelled watcher cannot reach another watcher. */
  #lastId = 0n;
  /**
   * Whether the server accepts the client's watch ids. etcd's gRPC proxy chooses its own, and answers in any order. So
   * while this is false, only one creation request is in flight.
   */
  #takesIds = false;
  /** The highest revision in a response. */
  #revision = 0;
  #startRevisionMax = 0;
  #hasBookmarks = false;
  #isUnreferenced = false;
  #pingsSinceEvent = 0;
  #wrongCluster: TransportFailure | null = null;
  /** Runs the reads of `findSafeStart` one at a time, so that they leave room for the program's calls. */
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
    // If the member has not created the watcher yet, `#answered` cancels it when the answer arrives.
    if (subscription !== undefined && this.#byId.delete(subscription.id)) this.#sendCancel(subscription.id);
  }

  /** The other watchers whose start revision may be in the future even when that of `watcher` is not. */
  startingAfter(watcher: Watcher): Watcher[] {
    const revision = Math.max(this.#revision, this.#byWatcher.get(watcher)?.startRevision ?? watcher.next);
    const later: Watcher[] = [];
    if (this.#startRevisionMax <= revision) return later;
    for (const [other, { startRevision }] of this.#byWatcher) if (startRevision > revision) later.push(other);
    return later;
  }

  /** Requests a progress report. The report covers the whole stream, but only the watchers that asked receive it. */
  requestProgress(watcher: Watcher): void {
    this.#wantProgress.add(watcher);
    if (this.#cancelProgressTimer === null) this.#sendProgressRequest(progressRetriesMax);
  }

  /**
   * Makes the member send a response, by requesting a watcher. A member may ignore a progress request, but it answers
   * every creation request.
   *
   * For Quorate, the request has an id that is in use, which is cheap to refuse. For other servers it has a new id, so
   * that a refusal cannot affect a real watcher. If the server creates the watcher, it is cancelled when the answer
   * arrives.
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

  /**
   * Whether infrequent pings are enough. Behind an HTTP/2 proxy they never are, because the client's calls may reach
   * other members than this stream does.
   */
  get isIdle(): boolean {
    return this.#pingsSinceEvent >= idlePings && this.opened.route.connection.spreadsCalls !== true;
  }

  /**
   * Whether the member's responses show that it lacks `revision`. Always false for etcd's gRPC proxy, whose responses
   * may carry old revisions.
   */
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
   * Whether a response comes from another timeline, which ends the stream. The check at the stream's start is not
   * enough: the client may have switched timelines since, and an upgraded cluster gets its history id later. The
   * stream's watchers then resume in the client's timeline, or fail there.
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
      // A write of this client has set the watcher's start revision meanwhile, and the member is already past it.
      // Create the watcher again at that revision.
      this.remove(watcher);
      this.add(watcher);
      return;
    }
    const { cluster, endpoints } = this.#caller.sender;
    // For a watcher that has seen another cluster, `RestoreCheck` ends the watcher, and the client's next read decides
    // which cluster to use.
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
    // Keys and values are views into the message. Copy it before queueing, or they would keep the whole receive buffer
    // in memory.
    const last = watcher.isAwaited ? response : this.#decode(copyOf(encoded));
    const events = fragments?.flatMap((each) => this.#decode(each).events).concat(last.events) ?? last.events;
    watcher.receive(events, response.header?.revision ?? 0, totalBytes);
  }

  /**
   * Handles a watcher that the member has ended. After a compaction, the watcher resumes if it provably missed nothing.
   */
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

  /** Handles a watcher that the member has refused or ended for good. */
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
