import { isDeepStrictEqual } from 'node:util';
import { Check, type Finding } from '@quorate/admin/findings';
import type { CallOptions, KeyValue, QuorateClient } from '@quorate/client';
import { printable } from '@quorate/text/printable';
import { CliError } from '../cli-error.ts';
import type { ProgressLine } from '../format/progress-line.ts';
import { shown } from '../format/cells.ts';
import { counted, formatId } from '../format/units.ts';
import { checkLaterWrites } from './later-writes.ts';
import { hasCode, type ClusterReader } from './cluster-reader.ts';

export type ClusterReaders = {
  readonly source: ClusterReader;
  readonly target: ClusterReader;
  readonly line: ProgressLine;
};

/** etcd reads all later history for every thousand revisions that a watcher gets, so only the newest are compared. */
const revisionsMax = 10_000;
const examplesMax = 3;
const callsAtOnce = 32;
const advice = 'Do not switch. Stop the programs that write, and migrate again.';

/** Compares two clusters. Rejects if one cannot be read, or if both are the same. */
export async function compareClusters(
  sides: ClusterReaders,
  chosenRevision: number | null,
  overwritable?: readonly string[],
): Promise<{ revision: number; findings: readonly Finding[] }> {
  const { source, target } = sides;
  const [{ clusterId }] = (await source.statuses()).answers;
  if ((await target.statuses()).answers[0].clusterId === clusterId) {
    throw new CliError(`--from and --compare name the same cluster, ${formatId(clusterId)}`);
  }
  const [ours, theirs] = [await source.present(), await target.present()];
  const revision = chosenRevision ?? Math.min(ours.revision, theirs.revision);
  const findings = [
    await compareKeys(sides, revision, ours.count),
    await compareHistory(sides, revision),
    await checkLaterWrites(source, revision, 'failure', overwritable),
    await compareTables(sides, 'lease', readLeases),
    await compareTables(sides, 'user', readUsers),
    await compareTables(sides, 'role', readRoles),
    await compareAuthentication(sides),
  ];
  return { revision, findings };
}

/** Counts differences, and keeps the first few. */
class Differences {
  #count = 0;
  readonly #examples: string[] = [];

  add(text: string): void {
    this.#count += 1;
    if (this.#count <= examplesMax) this.#examples.push(text);
  }

  toFinding(name: string, compared: string): Finding {
    const check = new Check(name);
    if (this.#count === 0) return check.ok(`equal: ${compared}`);
    return check.found(
      'failure',
      `${counted(this.#count, 'difference')}: ${this.#examples.join('; ')}`,
      advice,
    );
  }
}

async function compareKeys(
  { source, target, line }: ClusterReaders,
  revision: number,
  about: number,
): Promise<Finding> {
  const differences = new Differences();
  const others = target.keys(revision);
  let other = await others.next();
  let count = 0;
  /** Passes the keys of the target that come before `key`, or all. */
  const skipTo = async (key: Uint8Array | null): Promise<void> => {
    for (; !other.done; other = await others.next()) {
      if (key !== null && Buffer.compare(other.value.key, key) >= 0) return;
      differences.add(`${printable(other.value.key)} is only in the target`);
    }
  };
  for await (const entry of source.keys(revision)) {
    count += 1;
    line.update(count / about, 'comparing the keys');
    await skipTo(entry.key);
    if (other.done || Buffer.compare(other.value.key, entry.key) > 0) {
      differences.add(`${printable(entry.key)} is only in the source`);
      continue;
    }
    const field = differingField(entry, other.value);
    if (field !== null) differences.add(`${printable(entry.key)} has another ${field}`);
    other = await others.next();
  }
  await skipTo(null);
  return differences.toFinding('keys', `${counted(count, 'key')} at revision ${revision}`);
}

function differingField(one: KeyValue, other: KeyValue): string | null {
  const bytes = (['key', 'value'] as const).find((field) => Buffer.compare(one[field], other[field]) !== 0);
  const numbers = ['createRevision', 'modRevision', 'version', 'lease'] as const;
  return bytes ?? numbers.find((field) => one[field] !== other[field]) ?? null;
}

async function compareHistory({ source, target, line }: ClusterReaders, revision: number): Promise<Finding> {
  const check = new Check('history');
  const [ours, theirs] = [await source.oldestRevision(revision), await target.oldestRevision(revision)];
  const first = Math.max(ours, theirs, revision - revisionsMax) + 1;
  const differs = (text: string): Finding => check.found('failure', text, advice);
  const others = target.changes(first, revision);
  let count = 0;
  try {
    for await (const { type, entry } of source.changes(first, revision)) {
      const other = await others.next();
      if (other.done || other.value.type !== type || differingField(entry, other.value.entry) !== null) {
        return differs(`the change of ${printable(entry.key)} in revision ${entry.modRevision} differs`);
      }
      count += 1;
      line.update((entry.modRevision - first) / (revision - first + 1), 'comparing the history');
    }
    if (!(await others.next()).done) return differs(`the target has more changes in revision ${revision}`);
  } finally {
    await others.return();
  }
  const text = `equal: ${counted(count, 'change')} after revision ${first - 1}`;
  if (theirs <= ours) return check.ok(text);
  const shorter = `${text}, but the history of the source begins at ${ours}, and that of the target at ${theirs}`;
  return check.found('warning', shorter, 'A watch cannot resume at the target from a revision between them.');
}

/** The leases, users or roles of a cluster by name, each with what must be equal. */
type ReadTable = (client: QuorateClient, call: CallOptions) => Promise<ReadonlyMap<string, unknown>>;

async function compareTables(
  { source, target, line }: ClusterReaders,
  noun: string,
  read: ReadTable,
): Promise<Finding> {
  line.update(0, `comparing the ${noun}s`);
  // The target is read first: a lease that expires meanwhile does so earlier in the source.
  const [theirs, ours] = [await target.read(read), await source.read(read)];
  const differences = new Differences();
  for (const [name, content] of ours) {
    if (!theirs.has(name)) differences.add(`${shown(name)} is only in the source`);
    else if (!isDeepStrictEqual(content, theirs.get(name))) differences.add(`${shown(name)} differs`);
  }
  const added = [...theirs.keys()].filter((name) => !ours.has(name));
  // A restored lease does not age while its cluster is down, so it outlives the original.
  if (noun !== 'lease') for (const name of added) differences.add(`${shown(name)} is only in the target`);
  const more = added.length === 0 ? '' : `; ${added.length} more in the target, new or expired in the source`;
  return differences.toFinding(`${noun}s`, `${counted(ours.size, noun)}${more}`);
}

const readLeases: ReadTable = async (client, call) => {
  const ids = await client.leases(call);
  const leases = new Map<string, number>();
  for (let start = 0; start < ids.length; start += callsAtOnce) {
    const asked = ids.slice(start, start + callsAtOnce).map((id) => client.leaseStatus(id, call));
    for (const lease of await Promise.all(asked)) {
      if (lease !== null) leases.set(formatId(lease.id), lease.ttlSeconds);
    }
  }
  return leases;
};

const readUsers: ReadTable = async ({ users }, call) => {
  const roles = new Map<string, ReadonlySet<string>>();
  for (const name of await users.list(call)) roles.set(name, new Set(await users.roles(name, call)));
  return roles;
};

const readRoles: ReadTable = async ({ roles }, call) => {
  const permissions = new Map<string, ReadonlySet<unknown>>();
  // The role root may do everything, whether it is listed or not, and whatever its permissions are.
  for (const name of await roles.list(call)) {
    if (name !== 'root') permissions.set(name, new Set(await roles.permissions(name, call)));
  }
  return permissions;
};

async function compareAuthentication({ source, target }: ClusterReaders): Promise<Finding> {
  const check = new Check('authentication');
  const stateOf = (side: ClusterReader): Promise<string> =>
    side.read(async ({ authentication }, call) => {
      try {
        return (await authentication.status(call)).isEnabled ? 'on' : 'off';
      } catch (error) {
        if (!hasCode(error, 'unimplemented')) throw error;
        return 'not reported';
      }
    });
  const states = [await stateOf(source), await stateOf(target)];
  const text = `${states[0]} in the source, ${states[1]} in the target`;
  return check.found(states.includes('on') && states.includes('off') ? 'failure' : 'ok', text, advice);
}
