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

/** A job's state, and its position in the index of that state. */
export type Slot = Pick<Status, 'state' | 'order'>;

export type Job = { readonly queue: JobTable; readonly id: string; readonly status: Status };

/** BullMQ's key of a job, such as `bull:mail:17`. */
export function keyOf({ queue, id }: Pick<Job, 'queue' | 'id'>): string {
  return `${queue.keys.name}:${id}`;
}

export function parentKeyOf({ parent }: Pick<Status, 'parent'>): string | undefined {
  return parent && `${parent.queueKey}:${parent.id}`;
}

/**
 * Reads and writes the jobs of one queue within a transaction. Each state has an *index*, a sorted range with one key
 * for each job. This class keeps every job in the index of its state, and in no other.
 */
export class JobTable {
  readonly tx: QueueTransaction;
  readonly keys: QueueKeys;

  constructor(tx: QueueTransaction, keys: QueueKeys) {
    this.tx = tx;
    this.keys = keys;
  }

  /** Returns the table of another queue in the same transaction, such as the queue of a job's parent. */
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

  /** Like `load`, but throws BullMQ's error for a missing job. */
  async require(id: string, command: string): Promise<Job> {
    const job = await this.load(id);
    if (job === null) throw new Refusal('missingJob', { command, job: id });
    return job;
  }

  async content(id: string): Promise<JobRecord | null> {
    return getJson(this.tx, this.keys.job(id));
  }

  /** Reads a job's data and status in parallel, so that later reads of them need no round trip. */
  async prefetch(id: string): Promise<void> {
    await Promise.allSettled([this.tx.get(this.keys.status(id)), this.tx.get(this.keys.job(id))]);
  }

  /** Returns the first `limit` keys in the index of a state, starting at the key `from`. */
  first(state: State, limit: number, from?: string): Promise<readonly string[]> {
    return this.tx.first(this.keys.index(state), limit, from);
  }

  /**
   * Loads the job that an index key names. If the job is missing or has moved, deletes the key and resolves to null. A
   * partial undo or a deletion by hand can leave such a key.
   */
  async loadEntry(entry: string): Promise<Job | null> {
    const job = await this.load(nameIn(entry));
    if (job !== null && this.keys.entry(job.id, job.status) === entry) return job;
    this.tx.delete(entry);
    return null;
  }

  /**
   * Returns the next automatic job id. Every new job advances this counter, even a job with a custom id. So the commit
   * conflicts if another process adds any job meanwhile.
   */
  async nextId(): Promise<string> {
    return String(await this.#advance('id'));
  }

  /**
   * Returns a new position among the `waiting` jobs, or among the `prioritized` ones if there is a priority. `isFirst`
   * puts a waiting job at the front.
   */
  async readySlot(priority: number | undefined, isFirst: boolean | undefined): Promise<Slot> {
    const position = await this.#advance('position');
    if (priority) return { state: 'prioritized', order: prioritizedOrder(priority, position) };
    return { state: 'waiting', order: waitingOrder(isFirst ? -position : position) };
  }

  /** Returns a position before all other jobs with this priority. */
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

  /** Changes a job's status. If its state or position changes, this also moves its index key. */
  update({ id, status: before }: Job, changes: Partial<Status>): Job {
    const status = { ...before, ...changes };
    if (status.state !== before.state || status.order !== before.order) {
      this.tx.delete(this.keys.entry(id, before));
      this.tx.create(this.keys.entry(id, status), '');
    }
    this.tx.put(this.keys.status(id), JSON.stringify(status));
    return { queue: this, id, status };
  }

  /** Deletes a job with its log and its list of children. Does not update its parent, or free its deduplication id. */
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

/** Whether a worker holds a lock on the job that has not expired. */
export function isLocked({ claim }: Status, now: number): boolean {
  return claim !== undefined && claim.deadline >= now;
}

/** Converts a stored job to BullMQ's `JobJson`. */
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
