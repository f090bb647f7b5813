import type { Clock, QuorateClient, QuorateClientOptions } from '@quorate/client';

/** The options of a cluster for tests. */
export type TestClusterOptions = {
  /** The number of members, from 1 to 9. They are called `n1`, `n2` and so on. Default 3. */
  readonly members?: number;
  /** Decides about all chance in the cluster: the same test with the same seed runs in the same way. Default 1. */
  readonly seed?: number;
  /**
   * When the cluster's time passes.
   *
   * - `automatic`: whenever all code waits, as fast as the computer can. So the test can await anything that the cluster
   *   will do. Default.
   * - `on-demand`: only during `advance` and `until`, and while a call waits for its answer or its retry. For tests that also wait for
   *   the real world, such as an HTTP request, during which an automatic clock would run far ahead. It stands still
   *   while the test awaits a lock that somebody else has: use `await cluster.until(() => waiting)` for such a promise.
   */
  readonly time?: 'automatic' | 'on-demand';
  /**
   * The interval of a leader's heartbeats in milliseconds. Default 100. The real time that a simulated day takes depends
   * on it: more than a minute with the default, and about a second with 10,000.
   */
  readonly heartbeatIntervalMs?: number;
  /** How long members wait for a heartbeat before they start an election, in milliseconds. Default: ten intervals. */
  readonly electionTimeoutMs?: number;
};

export type TestRunOptions = TestClusterOptions & {
  /** How many seeds the test runs with, one after the other from `seed` on. Default 1. */
  readonly runs?: number;
};

/** The options of a client that make sense in a simulated process. */
export type TestClientOptions = Omit<
  QuorateClientOptions,
  'endpoints' | 'tls' | 'keepalive' | 'connect' | 'clock' | 'random'
>;

/**
 * The clock of a simulated process. Give it to code that has timers of its own. It is also a `Clock` for the options of
 * a `QuorateClient`. When the process is killed, its timers never fire.
 */
export type TestClock = Clock & {
  /** The simulated time of day, in milliseconds since 1970. Every cluster starts on 1 January 2026, 00:00 UTC. */
  dateMs(): number;
  /**
   * Resolves after `ms` of simulated time. Rejects with the signal's reason when it is aborted. Can be passed on without
   * the clock, where production has `setTimeout` of `node:timers/promises`.
   */
  readonly sleep: (ms: number, options?: { readonly signal?: AbortSignal }) => Promise<void>;
};

/** A simulated process, which can be killed, restarted and cut off. */
export type TestProcess = {
  readonly name: string;
  readonly isRunning: boolean;
  /**
   * The client of the present process, and after a restart another one. After `kill`, calls in flight never settle, and
   * neither do further calls of the code in `run`, so that it stops like the process. Further calls of the test reject
   * with `failed-precondition`.
   */
  readonly client: QuorateClient;
  /** The clock of the present process, and after a restart another one. */
  readonly clock: TestClock;
  /**
   * Runs code in the present process, and returns what it returns. For this code, and for all that it starts, time and
   * chance are simulated: `Date`, `performance.now`, `setTimeout`, `setInterval`, `AbortSignal.timeout`, `Math.random`, and
   * the timers of `node:timers/promises`. After `kill` its timers never fire.
   */
  run<Result>(code: () => Result): Result;
};

/** A member of the cluster, and the program that it is embedded in, which uses `client`. */
export type TestMember = TestProcess & {
  /** Whether this member leads the cluster, as far as it knows. */
  readonly isLeader: boolean;
};

/**
 * A cluster on a simulated network, disk and clock, within this process. Its members run the code of production.
 *
 * Methods that take processes accept their names, too. They throw a `RangeError` for unknown ones.
 */
export type TestCluster = AsyncDisposable & {
  readonly seed: number;
  readonly members: readonly TestMember[];
  /** The member that leads, or null. */
  readonly leader: TestMember | null;
  /** A client of the whole cluster, in a process of its own that is called `test`. */
  readonly client: QuorateClient;
  /** The clock of the process `test`. */
  readonly clock: TestClock;
  /** Returns the member with this name. */
  member(name: string): TestMember;
  /**
   * Starts a process without a member, whose client reaches all members over the simulated network. At most 16 in a
   * cluster. The name must be new. `client` has options for its client, such as `user`.
   */
  startProcess(name: string, client?: TestClientOptions): TestProcess;
  /**
   * Kills a process at once, as by SIGKILL. A member keeps what it has written to its disk. Throws a `RangeError` for the
   * process `test`.
   */
  kill(process: TestProcess | string): void;
  /** Kills the process if it runs, and starts it again. Resolves when it can be used. */
  restart(process: TestProcess | string): Promise<void>;
  /**
   * Cuts the connections between these processes and all others. Among each other they stay connected. Partitions add
   * up.
   */
  partition(...processes: readonly (TestProcess | string)[]): void;
  /** Ends all partitions. */
  heal(): void;
  /** Lets `ms` of simulated time pass. */
  advance(ms: number): Promise<void>;
  /**
   * Lets time pass until `condition` returns or resolves to something truthy, and resolves to that. An outage in
   * `condition` counts as false. Rejects if it takes longer than `withinMs` of simulated time. Default 60,000.
   */
  until<Result>(
    condition: () => Result | Promise<Result>,
    options?: { readonly withinMs?: number },
  ): Promise<Truthy<Result>>;
  /** What has happened so far, in lines with simulated time, process and event. */
  readonly story: string;
  /**
   * Ends all processes, as `kill` does, so that code that still runs in them does not disturb later tests. Time stops, and
   * methods that wait for it throw.
   */
  close(): Promise<void>;
};

export type Truthy<Value> = Exclude<Value, false | 0 | 0n | '' | null | undefined | void>;
