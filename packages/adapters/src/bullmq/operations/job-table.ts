import type { JobJson, JobProgress } from 'bullmq';
import { nameOf, optionOf, textOf } from '../store/given.ts';
import {
  type Content,
  type Counters,
  delayedOrder,
  type JobRecord,
  type Meta,
  nameIn,
  parseMeta,
  prioritizedOrder,
  type QueueEvent,
  QueueKeys,
  type State,
  type Status,
  waitingOrder,
} from '../store/layout.ts';
import { checkSize } from '../store/limits.ts';
import { fromJson, getJson, type QueueTransaction } from '../store/queue-transaction.ts';
import { convertStatus, dropNulls } from '../store/records.ts';
import { Refusal } from './refusals.ts';

/** Where a job is in the index of its state. */
export type Slot = Pick<Status, 'state' | 'order'>;

export type Job = { readonly queue: JobTable; readonly id: string; readonly status: Status };

/** BullMQ's key of a job, such as `bull:mail:17`. */
export function keyOf({ queue, id }: Pick<Job, 'queue' | 'id'>): string {
  return `${queue.keys.name}:${id}`;
}

export function parentKeyOf({ parent }: Pick<Status, 'parent'>): string | undefined {
  return parent && `${parent.queueKey}:${parent.id}`;
}

/** The jobs of one queue in one transaction. It keeps each job in the index of its state, and in no other. */
export class JobTable {
  readonly tx: QueueTransaction;
  readonly keys: QueueKeys;

  constructor(tx: QueueTransaction, keys: QueueKeys) {
    this.tx = tx;
    this.keys = keys;
  }

  /** The table of a queue that a flow reaches. */
  async other(name: string): Promise<JobTable> {
    if (name === this.keys.name) return this;
    const keys = new QueueKeys(name);
    parseMeta(keys, await this.tx.peek(keys.meta));
    return new JobTable(this.tx, keys);
  }

  async meta(): Promise<Meta> {
    return parseMeta(this.keys, await this.tx.get(this.keys.meta));
  }

  emit(event: string, fields: QueueEvent = {}): void {
    this.tx.emit(this.keys, { event, ...fields });
  }

  async load(id: string, read: 'get' | 'peek' = 'get'): Promise<Job | null> {
    const status =
      fromJson<Status>(await this.tx[read](this.keys.status(id))) ??
      fromJson<JobRecord>(await this.tx[read](this.keys.job(id)))?.initial;
    return status === undefined ? null : { queue: this, id: textOf(id), status: convertStatus(status) };
  }

  /** Like `load`, but refuses the call if there is no such job. */
  async require(id: string, command: string): Promise<Job> {
    const job = await this.load(id);
    if (job === null) throw new Refusal('missingJob', { command, job: id });
    return job;
  }

  async content(id: string): Promise<JobRecord | null> {
    return getJson(this.tx, this.keys.job(id));
  }

  /** Reads both keys of a job at once. */
  async prefetch(id: string): Promise<void> {
    await Promise.allSettled([this.tx.get(this.keys.status(id)), this.tx.get(this.keys.job(id))]);
  }

  /** The first entries in the index of a state. */
  first(state: State, limit: number, from?: string): Promise<readonly string[]> {
    return this.tx.first(this.keys.index(state), limit, from);
  }

  /** Loads the job of an index entry. Deletes an entry without a job, which a partial undo or a deletion by hand can leave. */
  async loadEntry(entry: string): Promise<Job | null> {
    const job = await this.load(nameIn(entry));
    if (job !== null && this.keys.entry(job.id, job.status) === entry) return job;
    this.tx.delete(entry);
    return null;
  }

  /** Every new job advances this counter, also one with an id of its own. So the commit fails if any job is added meanwhile. */
  async nextId(): Promise<string> {
    return String(await this.#advance('id'));
  }

  /** A slot among the jobs that can run. */
  async readySlot(priority: number | undefined, isFirst: boolean | undefined): Promise<Slot> {
    const position = await this.#advance('position');
    if (priority) return { state: 'prioritized', order: prioritizedOrder(priority, position) };
    return { state: 'waiting', order: waitingOrder(isFirst ? -position : position) };
  }

  /** A slot before all other jobs of this priority. */
  async frontSlot(priority: number | undefined): Promise<Slot> {
    if (!priority) return this.readySlot(0, true);
    return { state: 'prioritized', order: prioritizedOrder(priority, 0) };
  }

  async delayedSlot(dueAt: number): Promise<Slot> {
    return { state: 'delayed', order: delayedOrder(dueAt, await this.#advance('position')) };
  }

  insert(id: string, content: Content, status: Status): Job {
    const record = JSON.stringify({ ...content, initial: status } satisfies JobRecord);
    checkSize('id', id);
    checkSize('name, data and options', record);
    this.tx.create(this.keys.job(id), record);
    this.tx.assumeMissing(this.keys.status(id));
    this.tx.create(this.keys.entry(id, status), '');
    this.emit('added', { jobId: id, name: content.name });
    return { queue: this, id, status };
  }

  /** Changes a job's status, and moves the job if the changes have a slot. */
  update({ id, status: before }: Job, changes: Partial<Status>): Job {
    const status = { ...before, ...changes };
    if (status.state !== before.state || status.order !== before.order) {
      this.tx.delete(this.keys.entry(id, before));
      this.tx.create(this.keys.entry(id, status), '');
    }
    this.tx.put(this.keys.status(id), JSON.stringify(status));
    return { queue: this, id, status };
  }

  /** Deletes a job's own keys. Its parent and its deduplication id stay as they are. */
  async delete({ id, status }: Job): Promise<void> {
    const { tx, keys } = this;
    tx.delete(keys.entry(id, status));
    tx.delete(keys.job(id));
    if ((await tx.get(keys.status(id))) !== null) tx.delete(keys.status(id));
    if (status.log !== undefined) await tx.deleteAll(keys.log(id));
    if (status.hasChildren) await tx.deleteAll(keys.children(id));
  }

  async #advance(counter: keyof Counters): Promise<number> {
    const before = (await getJson<Counters>(this.tx, this.keys.counters)) ?? { id: 0, position: 0 };
    this.tx.put(this.keys.counters, JSON.stringify({ ...before, [counter]: before[counter] + 1 }));
    return before[counter] + 1;
  }
}

/** Whether a worker holds the job, and has renewed its claim in time. */
export function isLocked({ claim }: Status, now: number): boolean {
  return claim !== undefined && claim.deadline >= now;
}

/** A job as BullMQ wants it. */
export function toJobJson(id: string, content: Content, status: Status): JobJson {
  const job: { [Field in keyof JobJson]: JobJson[Field] | undefined } = {
    id,
    name: nameOf(content.name),
    data: JSON.stringify(content.data),
    opts: dropNulls(content.opts),
    timestamp: Math.trunc(optionOf(content.timestamp) ?? 0),
    delay: Math.trunc(status.delay ?? 0),
    priority: Math.trunc(status.priority ?? 0),
    progress: ('progress' in status ? status.progress : 0) as JobProgress,
    attemptsMade: status.attemptsMade ?? 0,
    attemptsStarted: status.attemptsStarted ?? 0,
    stalledCounter: status.stalledCounter ?? 0,
    failedReason: status.failedReason,
    returnvalue: JSON.stringify(status.returnvalue),
  };
  return Object.assign(job, {
    processedOn: status.processedOn,
    processedBy: nameOf(status.processedBy),
    finishedOn: status.finishedOn,
    stacktrace: JSON.stringify(status.stacktrace),
    deferredFailure: status.deferredFailure,
    repeatJobKey: status.schedulerId,
    debounceId: status.deduplicationId,
    deduplicationId: status.deduplicationId,
    parent: status.parent,
    parentKey: parentKeyOf(status),
  }) as JobJson;
}
