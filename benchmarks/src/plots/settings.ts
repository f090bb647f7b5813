/** What all clusters have in common: the defaults of `quorate bench`. */
export const clusterSettings = { members: 3, engine: 'sqlite' } as const;

export type AvailabilitySettings = {
  /** Each round has a new cluster for each system and fault. */
  readonly rounds: number;
  readonly warmUpMs: number;
  /** How long writes are counted before and after the fault. */
  readonly beforeMs: number;
  readonly afterMs: number;
  /** Writes are counted in intervals of this length. */
  readonly intervalMs: number;
};

/** Each combination of clients and round trip is one point. */
export type LoadSettings = {
  readonly clients: readonly number[];
  readonly roundTripsMs: readonly number[];
  /** Whether a new cluster first gets the load of one more point, whose result is dropped. */
  readonly warmsCluster: boolean;
  /** Of each point. */
  readonly warmUpMs: number;
  readonly durationMs: number;
  readonly keys: number;
  readonly valueSizeBytes: number;
  readonly connections: number;
};

export type Settings = {
  readonly availability: AvailabilitySettings;
  readonly speed: LoadSettings;
  readonly roundTrips: LoadSettings;
};

// An interval holds two writes. With only one, the timer's jitter would leave intervals empty.
const outage = { beforeMs: 500, afterMs: 2_000, intervalMs: 20 };
const requests = { valueSizeBytes: 256, connections: 8 };
const fullLoad = { ...requests, keys: 1_000, warmsCluster: true, warmUpMs: 1_000 };
const quickLoad = { ...requests, keys: 100, warmsCluster: false, warmUpMs: 150, durationMs: 400 };

export const fullSettings: Settings = {
  availability: { ...outage, rounds: 3, warmUpMs: 2_000 },
  speed: { ...fullLoad, clients: [1, 4, 16, 64, 256], roundTripsMs: [0], durationMs: 2_500 },
  roundTrips: { ...fullLoad, clients: [1], roundTripsMs: [0, 5, 10, 25, 50], durationMs: 2_000 },
};

export const quickSettings: Settings = {
  availability: { ...outage, rounds: 1, warmUpMs: 800 },
  speed: { ...quickLoad, clients: [1, 16, 256], roundTripsMs: [0] },
  // A new client needs several round trips to connect.
  roundTrips: { ...quickLoad, clients: [1], roundTripsMs: [0, 10, 50], warmsCluster: true, warmUpMs: 800 },
};
