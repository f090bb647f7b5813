import type { Violation } from '../cluster/run-observer.ts';
import type { LeaderSighting, LockTurn, Proclamation } from '../workload/lock-record.ts';

/** The answers that clients received about the leaders of an election. */
export type ElectionHistory = {
  readonly turns: readonly LockTurn[];
  readonly proclamations: readonly Proclamation[];
  readonly sightings: readonly LeaderSighting[];
};

/** A leader that a client was told of, by the revisions that created its key and its value. */
type Told = {
  readonly who: string;
  readonly toldUs: number;
  readonly token: number;
  readonly revision: number;
};

/**
 * Checks that answers about the leader never go back. No answer has an earlier leader, or an earlier value of the same
 * leader, than an answer that any client received before the request. And the value is one that the leader proclaimed.
 */
export function checkElectionOrder(history: ElectionHistory): Violation | null {
  const { turns, proclamations, sightings } = history;
  const told: readonly Told[] = [
    ...turns.map(({ client, token, toldUs }) => ({ who: client, toldUs, token, revision: token })),
    ...proclamations.map(({ client, ...rest }) => ({ who: client, ...rest })),
    ...sightings.map(({ client, ...rest }) => ({ who: client, ...rest })),
  ];
  const valueOf = new Map(proclamations.map(({ revision, value }) => [revision, value]));
  for (const sighting of sightings) {
    const { client, askedUs, token, revision, value } = sighting;
    const saw = `${client}, who asked at ${askedUs} us, saw ${token} lead with the value of ${revision}`;
    const earlier = told.find((one) => one.toldUs < askedUs && isBefore(sighting, one));
    if (earlier !== undefined) {
      const { who, toldUs } = earlier;
      return violation(
        `${who} was told of ${earlier.token} and ${earlier.revision} at ${toldUs} us, and ${saw}`,
      );
    }
    const proclaimed = valueOf.get(revision) ?? value;
    if (value !== proclaimed) return violation(`${saw}, ${value}, and ${proclaimed} was proclaimed`);
  }
  return null;
}

/** Checks that each proclamation has changed the key of its own leadership, at the revision in its answer. */
export function checkProclamations(
  proclamations: readonly (Proclamation & { readonly key: string })[],
  changeOf: (key: string, revision: number) => string | undefined,
): Violation | null {
  for (const { client, key, token, value, revision } of proclamations) {
    const state = changeOf(key, revision) ?? 'no change';
    if (state.startsWith(`${value},`) && state.includes(`created at ${token},`)) continue;
    return violation(
      `${client} proclaimed ${value} under ${token} at ${revision}, where the log has ${state}`,
    );
  }
  return null;
}

type Position = { readonly token: number; readonly revision: number };

function isBefore(one: Position, other: Position): boolean {
  return one.token < other.token || (one.token === other.token && one.revision < other.revision);
}

function violation(explanation: string): Violation {
  return { property: 'election-order', explanation };
}
