import type { Clock } from '@quorate/replica';
import type { BatchParts } from './batch/batch-parts.ts';
import { AnswerBudget } from './calls/answer-budget.ts';
import { FairPool } from './calls/fair-pool.ts';
import { shareWarning } from './calls/share-warning.ts';
import type { ClusterParts } from './cluster/cluster-methods.ts';
import { WaitingCalls } from './concurrency/waiting-call.ts';
import { declarations } from './declarations.ts';
import { type SnapshotOptions, snapshotPool } from './maintenance/snapshot-methods.ts';
import type { ApiMethod } from './method.ts';
import type { AccessControl } from './pipeline/access-control.ts';
import { Pipeline, type PipelineOptions } from './pipeline/pipeline.ts';
import type { ReadyGate } from './pipeline/ready-gate.ts';
import { PlainRoutes } from './plain/plain-routes.ts';
import type { ClusterReports } from './reports/cluster-reports.ts';
import type { Diagnostician } from './reports/diagnostics-methods.ts';
import { BookmarkTimer } from './watch/bookmark-timer.ts';
import type { WatchParts } from './watch/watch-responder.ts';

export type ApiOptions = PipelineOptions &
  SnapshotOptions &
  Omit<ClusterParts, 'answers'> &
  Omit<BatchParts, 'pipeline' | 'memory' | 'answers'> &
  Omit<WatchParts, 'messageMaxBytes' | 'answers' | 'bookmarks'> & {
    /** The size of `Api.memory`. Default: no limit. */
    readonly memoryMaxBytes?: number;
    readonly diagnosis: Diagnostician;
    readonly reports: Pick<ClusterReports, 'make' | 'clients'>;
  };

/**
 * The size by which a message may exceed the largest request. So a request that is slightly too large gets an error
 * that says so.
 */
const messageOverheadBytes = 512 * 1024;
/** The time that running calls have to end when the member stops, in milliseconds. */
const drainMs = 2_000;

/** The client API of one member. It uses no sockets and no files, and takes the time only from its injected clock. */
export class Api {
  /** The methods, by gRPC path. */
  readonly methods: ReadonlyMap<string, ApiMethod>;
  /** The routes of `/kv/`, which call the methods. */
  readonly plain: PlainRoutes;
  /** The largest message that a front should pass on, in bytes. */
  readonly messageMaxBytes: number;
  readonly gate: ReadyGate;
  /** For what a front answers without calling a method. */
  readonly access: Pick<AccessControl, 'caughtUp' | 'isInProtectedMode' | 'shutsOut'>;
  /** The memory budget, in bytes, for requests in flight and unread responses. The API and all fronts share it. */
  readonly memory: FairPool;
  readonly #options: ApiOptions;
  readonly #pipeline: Pipeline;
  readonly #stopping = new AbortController();

  constructor(options: ApiOptions) {
    const pipeline = new Pipeline(options);
    this.#options = options;
    this.#pipeline = pipeline;
    this.gate = pipeline.gate;
    this.access = pipeline.access;
    this.messageMaxBytes = options.requestMaxBytes + messageOverheadBytes;
    this.memory = new FairPool({
      size: options.memoryMaxBytes ?? Infinity,
      connectionParts: 2,
      onShareUsed: shareWarning(options, 'bytes for clients'),
    });
    const parts = {
      ...options,
      pipeline,
      memory: this.memory,
      answers: new AnswerBudget(options.clock),
      bookmarks: new BookmarkTimer(options.clock),
      messageMaxBytes: this.messageMaxBytes,
      stopping: this.stopping,
      waitingCalls: new WaitingCalls(options.member, this.stopping),
      snapshots: snapshotPool(),
      serviceNames: new Set(declarations.map(({ rpc }) => rpc.path.split('/')[1] ?? '')),
    };
    this.methods = new Map(
      declarations.map((method) => [method.rpc.path, pipeline.bind<typeof parts>(method, parts)]),
    );
    this.plain = new PlainRoutes(this.methods, options);
  }

  /** Aborted when `drain` begins. That ends the calls that wait for a lock or an election. */
  get stopping(): AbortSignal {
    return this.#stopping.signal;
  }

  /** Called once, when the member has applied everything that was committed when it started. Calls wait until then. */
  caughtUp(): void {
    this.#pipeline.access.caughtUp();
    this.gate.open();
  }

  /**
   * Refuses new calls at once, and waits up to `drainMs` for the running calls. Without a leader it does not wait,
   * because those calls could not succeed. Streams end last, so that watchers see the effects of the calls. Called
   * once.
   */
  async drain(clock: Clock = this.#options.clock): Promise<void> {
    this.gate.stop();
    this.#stopping.abort();
    const canAnswer = this.#options.member.status().leader !== null;
    await this.#pipeline.pools.drainCalls(clock, canAnswer ? drainMs : 0);
    // Let streams send what they already have.
    await new Promise<void>((resolve) => {
      clock.defer(resolve);
    });
    this.#pipeline.pools.stopStreams();
    this.#pipeline.access.close();
  }
}
