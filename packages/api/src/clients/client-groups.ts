import type { ClientGroup, ConnectFailure } from '@quorate/protocol';

/** With this many rows, a member's report fits into the answer to a peer's call, and takes little time. */
const rowsMax = 250;

/** How busy a client is. A written KiB counts as much as a request. */
export function loadOf(requests: number, writtenBytes: number): number {
  return requests + writtenBytes / 1024;
}

/**
 * Sorts the groups, the busiest first, and leaves out the quietest if there are too many. Those with a certificate from
 * an old secret have a limit of their own, because a rotation cuts them off however quiet they are.
 */
export function busiestGroups(groups: readonly ClientGroup[]): ClientGroup[] {
  const load = (group: ClientGroup): number => loadOf(group.requestsPerSecond, group.writtenBytesPerSecond);
  const sorted = groups.toSorted((one, other) => load(other) - load(one));
  const old = sorted.slice(rowsMax).filter((each) => each.certificates.some((one) => one.isFromOldSecret));
  return [...sorted.slice(0, rowsMax), ...old.slice(0, rowsMax)];
}

/** Adds up the groups that have the same user and host. */
export function mergeGroups(groups: readonly ClientGroup[]): ClientGroup[] {
  const byClient = Map.groupBy(groups, ({ user, host }) => `${user}\n${host}`);
  return Array.from(byClient.values(), (same) =>
    same.reduce((sum, each) => ({
      ...sum,
      connections: sum.connections + each.connections,
      closedConnections: sum.closedConnections + each.closedConnections,
      requestsPerSecond: sum.requestsPerSecond + each.requestsPerSecond,
      writtenBytesPerSecond: sum.writtenBytesPerSecond + each.writtenBytesPerSecond,
      watches: sum.watches + each.watches,
      refused: sum.refused + each.refused,
      certificates: sum.certificates.concat(
        each.certificates.filter(
          (one) => !sum.certificates.some(({ name, issuer }) => name === one.name && issuer === one.issuer),
        ),
      ),
    })),
  );
}

/** Adds up the failures that have the same host and reason, and keeps the most frequent. */
export function mergeFailures(failures: readonly ConnectFailure[]): ConnectFailure[] {
  const byCause = Map.groupBy(failures, ({ host, reason }) => `${host} ${reason}`);
  const merged = Array.from(byCause.values(), (same) =>
    same.reduce((sum, { times, lastAgoMs }) => ({
      ...sum,
      times: sum.times + times,
      lastAgoMs: Math.min(sum.lastAgoMs, lastAgoMs),
    })),
  );
  return merged.sort((one, other) => other.times - one.times).slice(0, rowsMax);
}
