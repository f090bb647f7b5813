import {
  CallStages,
  type Clock,
  type Logger,
  LoopStalls,
  type Replica,
  type Stage,
  type StageSources,
  type StageTimes,
} from '@quorate/replica';
import type { Connection } from '../calls/fair-pool.ts';
import type { ClientCaller, ConnectedClients } from '../clients/connected-clients.ts';
import { RecentRequests, type RequestSummary } from './recent-requests.ts';
import { SlowLog } from './slow-log.ts';

export type SlowRequestsOptions = {
  readonly member: {
    readonly clock: Clock;
    /** @internal */
    readonly logTimes?: Replica['logTimes'];
  };
  readonly logger: Pick<Logger, 'warn'>;
  /** A request that takes longer is slow. Must be positive. */
  readonly thresholdMs: number;
  readonly clients: Pick<ConnectedClients, 'trafficOf'>;
};

/** A request that is timed if it has `stages`. */
export type TimedRequest = ClientCaller & {
  readonly startedMs: number;
  readonly stages: CallStages | undefined;
};

/**
 * The number of event loop probes per threshold. It is high enough that a stall which makes a request slow shows as the
 * request's longest stage.
 */
const probesPerThreshold = 5;

/** Times the requests of a member, logs the slow ones with their stages, and counts them. Call `stop` at the end. */
export class SlowRequests {
  readonly thresholdMs: number;
  readonly #sources: StageSources;
  readonly #stalls: LoopStalls;
  readonly #log: SlowLog;
  readonly #clients: SlowRequestsOptions['clients'];
  readonly #recent = new RecentRequests();
  #isStopped = false;

  constructor({ member, logger, thresholdMs, clients }: SlowRequestsOptions) {
    const { clock, logTimes: log } = member;
    this.thresholdMs = thresholdMs;
    this.#clients = clients;
    this.#stalls = new LoopStalls(clock, thresholdMs / probesPerThreshold, log?.ticker);
    this.#sources = { clock, log, stalls: this.#stalls };
    this.#log = new SlowLog(clock, logger);
  }

  /** Begins to time a request. Set the result as the call's `stages`, so that the replica records the call's waits. */
  begin(startedMs: number, connection: Connection): CallStages {
    const unreadMs = this.#stalls.arrived(startedMs);
    // A caller in this process cannot have called while the event loop was blocked.
    const hasWaited = unreadMs > 0 && connection.remoteAddress !== undefined;
    return new CallStages(this.#sources, startedMs, hasWaited ? unreadMs : 0);
  }

  /** Ends `count` requests of a method that shared their stages. */
  end(path: string, status: string, request: TimedRequest, nowMs: number, count = 1): void {
    const { startedMs, stages } = request;
    if (stages === undefined || this.#isStopped) return;
    const tookMs = nowMs - startedMs + stages.unreadMs;
    if (tookMs <= this.thresholdMs) return this.#recent.add(nowMs, tookMs, count, null);
    const times = stages.read(nowMs);
    const stage = longestOf(times);
    this.#recent.add(nowMs, tookMs, count, stage);
    const { user, host } = this.#clients.trafficOf(request);
    this.#log.add(
      { path, status, user, host, tookMs, isUpperBound: stages.unreadMs > 0, stage, times },
      count,
    );
  }

  lastMinute(): RequestSummary {
    return this.#recent.summary(this.#sources.clock.monotonicMs());
  }

  stop(): void {
    this.#isStopped = true;
    this.#stalls.stop();
    this.#log.stop();
  }
}

function longestOf(times: Readonly<StageTimes>): Stage {
  const stages = Object.keys(times) as Stage[];
  return stages.reduce((longest, stage) => (times[stage] > times[longest] ? stage : longest));
}
