/** What `--only` chooses from, in the order of the measurements. */
export const rowNames = [
  'start',
  'idle',
  'lone',
  'steady',
  'puts',
  'spread-puts',
  'own-client',
  'gets',
  'serializable-gets',
  'keep-alives',
] as const;

export type RowName = (typeof rowNames)[number];

/** Requests that both systems get. */
export type Load = {
  readonly row: RowName;
  readonly name: string;
  readonly operation: 'put' | 'get' | 'get-serializable' | 'keep-alive';
  /** Whether only the leader gets them, or all members in turn. */
  readonly to: 'leader' | 'all';
  /** Whether Quorate gets it through its own client. Otherwise both systems get it through etcd's. */
  readonly isOwnClient?: boolean;
  readonly connections: number;
  readonly inFlight: number;
  /** Requests a second, which begin on schedule. Without it, each answer begins the next request. */
  readonly rate?: number;
};

const keepAliveStreams = 8;
const rate = 200;
const onePutter = { operation: 'put', to: 'leader', connections: 1, inFlight: 1 } as const;

/** The first load of a new cluster. */
export const startLoad: Load = {
  row: 'start',
  name: `${rate} puts a second after a start`,
  ...onePutter,
  rate,
};

/** The loads for clusters that have warmed up. */
export function planLoads(many: { readonly connections: number; readonly inFlight: number }): Load[] {
  const { connections, inFlight } = many;
  const puts = { operation: 'put', connections, inFlight } as const;
  const gets = { to: 'all', connections, inFlight } as const;
  return [
    { row: 'lone', name: 'puts of one client', ...onePutter },
    { row: 'steady', name: `${rate} puts a second`, ...onePutter, rate },
    { row: 'puts', name: 'puts at the leader', to: 'leader', ...puts },
    { row: 'spread-puts', name: 'puts at all members', to: 'all', ...puts },
    {
      row: 'own-client',
      name: "puts, each through its system's client",
      to: 'leader',
      isOwnClient: true,
      ...puts,
    },
    { row: 'gets', name: 'linearizable gets', operation: 'get', ...gets },
    { row: 'serializable-gets', name: 'serializable gets', operation: 'get-serializable', ...gets },
    {
      row: 'keep-alives',
      name: `keep-alives on ${keepAliveStreams} streams`,
      operation: 'keep-alive',
      to: 'leader',
      connections: keepAliveStreams,
      inFlight: Math.max(inFlight, keepAliveStreams),
    },
  ];
}
