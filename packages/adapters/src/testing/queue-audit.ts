import type { QuorateClient } from '@quorate/client';
import {
  type JobRecord,
  nameIn,
  parseEvents,
  QueueKeys,
  states,
  type Status,
} from '../bullmq/store/layout.ts';

/** The data of an audited job. The jobs of one flow share `unit`, and `size` is their number. */
export type Tagged = { readonly unit: string; readonly size: number; readonly part: number };

export type Limits = { readonly concurrency: number; readonly max: number; readonly durationMs: number };

/** Names the holder of a lock. An audited processor returns this text, or throws it. */
export function holderOf(token: string | undefined, attemptsStarted: number | undefined): string {
  return `${token}#${attemptsStarted}`;
}

/** Follows every commit to one queue, and checks the rules that must hold after each. */
export class QueueAudit {
  /** The broken rules. Each line begins with the name of its rule. */
  readonly violations: string[] = [];
  /** Every event that was committed, as `ID NAME JOB`. */
  readonly events: string[] = [];
  /** The ids of the jobs of each unit. */
  readonly units = new Map<string, string[]>();
  readonly statuses = new Map<string, Status>();
  /** How often each limit was reached, which shows that a run has tested it. */
  readonly reached = { concurrency: 0, rate: 0 };
  /** The last revision that was checked. */
  revision = 0;
  readonly #keys: QueueKeys;
  readonly #limits: Limits;
  readonly #active = new Set<string>();
  #window = { count: 0, until: 0 };

  constructor(name: string, limits: Limits) {
    this.#keys = new QueueKeys(`bull:${name}`);
    this.#limits = limits;
  }

  /** Runs for as long as the client's process. The history must not be compacted beyond `revision`. */
  async follow(client: QuorateClient): Promise<void> {
    const watch = client.namespace('bullmq/').watch({ prefix: this.#keys.root }, { startRevision: 1 });
    for await (const { events } of watch.batches()) {
      for (const [revision, changes] of Map.groupBy(events, ({ entry }) => entry.modRevision)) {
        this.revision = revision;
        const puts = changes.filter(({ type }) => type === 'put');
        this.#check(puts.map(({ entry }) => [entry.keyText(), entry.text()] as const));
      }
    }
  }

  #check(puts: readonly (readonly [key: string, value: string])[]): void {
    const below = (prefix: string): typeof puts => puts.filter(([key]) => key.startsWith(prefix));
    this.#checkAdded(below(this.#keys.job('')));
    for (const [key, value] of below(this.#keys.status('')))
      this.#checkChange(nameIn(key), JSON.parse(value) as Status);
    if (this.#active.size > this.#limits.concurrency) this.#report('concurrency', [...this.#active].join());
    if (this.#active.size === this.#limits.concurrency) this.reached.concurrency += 1;
    for (const [, value] of below(this.#keys.events)) {
      const events = parseEvents(value).map((fields) => Object.fromEntries(fields));
      for (const [index, { event, jobId = '' }] of events.entries())
        this.events.push(`${this.revision}-${index} ${event} ${jobId}`);
    }
  }

  #checkAdded(records: readonly (readonly [key: string, value: string])[]): void {
    const sizes = new Map<string, number>();
    for (const [key, value] of records) {
      const { data, initial } = JSON.parse(value) as JobRecord;
      const { unit, size } = data as Tagged;
      this.units.set(unit, [...(this.units.get(unit) ?? []), nameIn(key)]);
      this.statuses.set(nameIn(key), initial);
      sizes.set(unit, size);
    }
    for (const [unit, size] of sizes) {
      const ids = this.units.get(unit) ?? [];
      if (ids.length < size) this.#report('partial flow', `${unit} has ${ids.length} of ${size} jobs`);
      if (ids.length > size) this.#report('added twice', `${unit} has the jobs ${ids.join()}`);
    }
  }

  #checkChange(id: string, after: Status): void {
    const before = this.statuses.get(id);
    this.statuses.set(id, after);
    if (after.state === 'active') this.#active.add(id);
    else this.#active.delete(id);
    if (before === undefined) return this.#report('unknown job', id);
    if (before.finishedOn !== undefined) this.#report('ended twice', `${id} changed after its end`);
    if ((after.attemptsMade ?? 0) > (before.attemptsMade ?? 0)) {
      const writer = after.state === 'completed' ? after.returnvalue : after.failedReason;
      const holder = before.claim && holderOf(before.claim.token, before.attemptsStarted);
      if (writer !== holder) this.#report('two holders', `${String(writer)} wrote ${id}, held by ${holder}`);
    }
    if (after.attemptsStarted !== before.attemptsStarted) this.#checkStart(id, after.processedOn ?? 0);
  }

  /** As in Redis, a window of the rate limit opens with the first start after the last window. */
  #checkStart(id: string, time: number): void {
    if (time >= this.#window.until) this.#window = { count: 0, until: time + this.#limits.durationMs };
    this.#window.count += 1;
    if (this.#window.count > this.#limits.max) this.#report('rate', `${id} is start ${this.#window.count}`);
    if (this.#window.count === this.#limits.max) this.reached.rate += 1;
  }

  #report(rule: string, detail: string): void {
    this.violations.push(`${rule}: ${detail}, at revision ${this.revision}`);
  }
}

/** Lists what is wrong with the stored keys of a queue whose flows stay within it. */
export async function damageOf(client: QuorateClient, name: string): Promise<string[]> {
  const keys = new QueueKeys(`bull:${name}`);
  const stored = new Map<string, string>();
  for await (const entry of client.namespace('bullmq/').range({ prefix: keys.root }))
    stored.set(entry.keyText(), entry.text());
  const below = (prefix: string): string[] => [...stored.keys()].filter((key) => key.startsWith(prefix));
  const unowned = new Set(
    [...states.map((state) => keys.index(state)), keys.status(''), `${keys.root}children/`].flatMap(below),
  );
  const damage: string[] = [];
  for (const id of below(keys.job('')).map(nameIn)) {
    const { initial } = JSON.parse(stored.get(keys.job(id)) ?? '') as JobRecord;
    const status = (JSON.parse(stored.get(keys.status(id)) ?? 'null') as Status | null) ?? initial;
    if (!unowned.delete(keys.entry(id, status))) damage.push(`${id} is not in its index`);
    unowned.delete(keys.status(id));
    if (status.parent !== undefined && !stored.has(keys.job(status.parent.id)))
      damage.push(`${id} has lost its parent`);
    if (!status.hasChildren) continue;
    for (const key of below(keys.children(id))) unowned.delete(key);
    const awaited = below(keys.child(id, 'unprocessed')).map((key) =>
      nameIn(key).slice(keys.name.length + 1),
    );
    if (awaited.length > 0 !== (status.state === 'waiting-children'))
      damage.push(`${id} is ${status.state} with ${awaited.length} unprocessed children`);
    for (const child of awaited)
      if (!stored.has(keys.job(child))) damage.push(`${id} waits for the missing job ${child}`);
  }
  return [...damage, ...Array.from(unowned, (key) => `${key} belongs to no job`)];
}
