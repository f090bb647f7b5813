/**
 * One leader's time in office, from its first entry on. Old copies repeat terms, so the simulator tells leaders apart by these
 * objects, and needs no id from the product.
 */
export type Leadership = {
  readonly term: number;
  readonly index: number;
  readonly previous: Leadership | null;
};

/** An entry, and with it all entries before it. */
export type LogPosition = { readonly leadership: Leadership; readonly index: number };

/** Stands for the entries with which a cluster is bootstrapped. */
export const bootstrap: Leadership = { term: 0, index: 0, previous: null };

/** This leadership and those before it in its log, the latest first. */
export function ancestry(last: Leadership): readonly Leadership[] {
  const all = [];
  for (let each: Leadership | null = last; each !== null; each = each.previous) all.push(each);
  return all;
}

/** Whether two logs differ in an entry that both have. */
export function areApart(one: LogPosition, other: LogPosition): boolean {
  const common = Math.min(one.index, other.index);
  const [own, theirs] = [one, other].map(({ leadership }) =>
    ancestry(leadership).find(({ index }) => index <= common),
  );
  return own !== theirs;
}

export function contains(log: LogPosition, entry: LogPosition): boolean {
  return log.index >= entry.index && !areApart(log, entry);
}

/** Whether two logs have entries of two leaders of one term. */
export function repeatTerm(one: LogPosition, other: LogPosition): boolean {
  const theirs = ancestry(other.leadership);
  return ancestry(one.leadership).some((own) =>
    theirs.some((each) => each.term === own.term && each !== own),
  );
}
