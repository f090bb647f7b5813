/** How a run begins. The same scenario and the same actions give the same run. */
export type Scenario = {
  /** Initial voters. */
  readonly members: number;
  readonly seed: number;
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
  readonly reads: 'read-index' | 'lease';
  readonly replication: 'pipelined' | 'vanilla';
  /** The terms of the entries that a member's log has from the start, behind the bootstrap entry. For lessons. */
  readonly logs?: Readonly<Record<number, readonly number[]>>;
  /** The term that all members have seen from the start. */
  readonly term?: number;
};

export const membersMin = 3;
export const membersMax = 7;
export const seedMax = 999_999;

export const defaultScenario: Scenario = {
  members: 5,
  seed: 7,
  preVote: true,
  checkQuorum: true,
  reads: 'read-index',
  replication: 'pipelined',
};

/** Writes a query such as `members=3&seed=7`. Options with their default are left out. */
export function toQuery(scenario: Scenario): URLSearchParams {
  const query = new URLSearchParams({ members: String(scenario.members), seed: String(scenario.seed) });
  for (const name of ['reads', 'replication'] as const) {
    if (scenario[name] !== defaultScenario[name]) {
      query.set(name, scenario[name]);
    }
  }
  if (!scenario.preVote) {
    query.set('pre-vote', 'off');
  }
  if (!scenario.checkQuorum) {
    query.set('check-quorum', 'off');
  }
  return query;
}

/** Reads a query. What makes no sense is replaced by the default, and `faults` says so. */
export function fromQuery(query: URLSearchParams): { scenario: Scenario; faults: readonly string[] } {
  const faults: string[] = [];
  const integer = (name: 'members' | 'seed', low: number, high: number): number => {
    const text = query.get(name);
    const value = Number(text);
    if (text === null || (/^\d+$/.test(text) && value >= low && value <= high)) {
      return text === null ? defaultScenario[name] : value;
    }
    faults.push(`${name} is a number from ${low} to ${high}, not "${text}"`);
    return defaultScenario[name];
  };
  const choice = <T extends string>(name: string, values: readonly [T, ...T[]]): T => {
    const text = query.get(name);
    const value = text === null ? values[0] : values.find((each) => each === text);
    if (value === undefined) {
      faults.push(`${name} is ${values.join(' or ')}, not "${text}"`);
    }
    return value ?? values[0];
  };
  const reads = choice('reads', ['read-index', 'lease']);
  const checkQuorum = choice('check-quorum', ['on', 'off']) === 'on';
  if (reads === 'lease' && !checkQuorum) {
    faults.push('reads by a lease need check-quorum, so it is on');
  }
  const scenario = {
    members: integer('members', membersMin, membersMax),
    seed: integer('seed', 0, seedMax),
    preVote: choice('pre-vote', ['on', 'off']) === 'on',
    checkQuorum: checkQuorum || reads === 'lease',
    reads,
    replication: choice('replication', ['pipelined', 'vanilla']),
  };
  return { scenario, faults };
}
