// The stored format of a queue. docs/internals/bullmq-layout.md describes it. Every later release must read it.
import type { JobsOptions, ParentKeys } from 'bullmq';
import { textOf } from './given.ts';

export const layoutVersion = 1;

/**
 * Stored in place of the layout's version while `copyQueues` writes a queue. It reads as advice, because a reader
 * that does not know it quotes it in its error.
 */
export const unfinishedCopy = '"unfinished copy" (run copyQueues again)';

/**
 * The positions of waiting jobs start here. They count up for jobs that are added at the back, and down for those at
 * the front.
 */
const middlePosition = 4e15;

export const states = [
  'active',
  'delayed',
  'completed',
  'waiting',
  'prioritized',
  'failed',
  'waiting-children',
] as const;
export type State = (typeof states)[number];
export type FinishedState = 'completed' | 'failed';

/** The groups into which a parent sorts its children, as in BullMQ's `getDependencies`. */
export const childKinds = ['processed', 'ignored', 'failed', 'unprocessed'] as const;
export type ChildKind = (typeof childKinds)[number];

/** The part of a job that changes while it runs. */
export type Status = {
  readonly state: State;
  /** The job's sort key in the index of its state, such as its due time. */
  readonly order: string;
  readonly delay?: number | undefined;
  readonly priority?: number | undefined;
  readonly parent?: (Required<Pick<ParentKeys, 'id'>> & ParentKeys) | undefined;
  readonly schedulerId?: string | undefined;
  readonly deduplicationId?: string | undefined;
  /** False or missing if the job has no records of children, which saves reading that range. */
  readonly hasChildren?: boolean | undefined;
  /** The log has the lines with the numbers from `start` up to, but not including, `end`. */
  readonly log?: { readonly start: number; readonly end: number } | undefined;
  /**
   * The job's lock, which only an active job has. `claim` is its stored name. `deadline` is in milliseconds since 1970.
   */
  readonly claim?: { readonly token: string; readonly deadline: number } | undefined;
  readonly attemptsStarted?: number | undefined;
  readonly attemptsMade?: number | undefined;
  readonly stalledCounter?: number | undefined;
  readonly processedOn?: number | undefined;
  readonly processedBy?: string | undefined;
  readonly finishedOn?: number | undefined;
  readonly progress?: unknown;
  readonly returnvalue?: unknown;
  readonly failedReason?: string | undefined;
  readonly stacktrace?: readonly string[] | undefined;
  /** If set, the next worker that fetches the job must fail it with this reason, and not run it. */
  readonly deferredFailure?: string | undefined;
};

/** The part of a job that is written once, unless `updateData` replaces its data. */
export type Content = {
  readonly name: string;
  readonly data: unknown;
  readonly opts: JobsOptions;
  readonly timestamp: number;
};

/**
 * The value of the key `job/ID`. It includes the job's first status, so that adding a job need not write `status/ID`
 * too.
 */
export type JobRecord = Content & { readonly initial: Status };

export type Meta = {
  readonly layout: number | typeof unfinishedCopy;
  /** BullMQ's own settings of the queue, such as `paused` and `concurrency`. */
  readonly fields: Readonly<Record<string, string>>;
  /**
   * Marks a finished `copyQueues`. The mark stays after the copied jobs are gone, so that a second copy cannot run them
   * again.
   */
  readonly copied?: { readonly digest: string; readonly jobs: number };
};

/** The last automatic job id, and the last position in an index, that the queue has assigned. */
export type Counters = { readonly id: number; readonly position: number };

export type Limiter = { readonly count: number; readonly until: number };

export type Deduplication = { readonly jobId: string; readonly until?: number | undefined };

/** A job that `keepLastIfActive` holds back until the active job with the same deduplication id has finished. */
export type Successor = Omit<Content, 'timestamp'> & { readonly id: string };

export type Scheduler = {
  readonly name: string;
  /** The due time of the scheduler's latest job. */
  readonly next: number;
  readonly iterations: number;
  readonly data: unknown;
  readonly opts: JobsOptions;
  readonly pattern?: string | undefined;
  readonly tz?: string | undefined;
  readonly every?: number | undefined;
  readonly offset?: number | undefined;
  readonly limit?: number | undefined;
  readonly startDate?: number | undefined;
  readonly endDate?: number | undefined;
};

/**
 * The totals of a queue's metrics. The count of each minute has a numbered key, and the `length` minutes before the
 * number `end` are kept. A minute without a key had no jobs.
 */
export type Metrics = {
  readonly count: number;
  readonly previousCount: number;
  readonly previousTime: number;
  readonly end: number;
  readonly length: number;
};

/** A running `Worker` or `QueueEvents`. */
export type ClientRecord = {
  readonly name: string;
  readonly host: string;
  readonly pid: number;
  readonly since: number;
};

/**
 * An event with BullMQ's fields, and its name in `event`. A field that BullMQ expects as JSON text is given as
 * `[value]`, so that it is not encoded twice.
 */
export type QueueEvent = Readonly<Record<string, string | number | readonly [unknown]>>;

/**
 * To save space, the events that every job causes are stored as lists of values, without field names. This table has
 * the names.
 */
const eventFields: ReadonlyMap<unknown, readonly string[]> = new Map([
  ['added', ['event', 'jobId', 'name']],
  ['waiting', ['event', 'jobId', 'prev']],
  ['active', ['event', 'jobId', 'prev']],
  ['completed', ['event', 'jobId', 'returnvalue', 'prev']],
]);

/**
 * The indexes of these states share the prefix `queued/`, so that an idle worker needs only one watch to notice a new
 * job.
 */
const queuedStates: ReadonlySet<State> = new Set(['waiting', 'prioritized', 'delayed']);

/**
 * Builds the keys of one queue. A method whose id is optional returns the prefix of all such keys if the id is left
 * out.
 */
export class QueueKeys {
  /** BullMQ's qualified name, such as `bull:mail`. */
  readonly name: string;
  readonly root: string;

  constructor(name: string) {
    this.name = name;
    this.root = `${escapeName(name)}/`;
  }

  get meta(): string {
    return `${this.root}meta`;
  }

  get counters(): string {
    return `${this.root}counters`;
  }

  get limiter(): string {
    return `${this.root}limiter`;
  }

  get queued(): string {
    return `${this.root}queued/`;
  }

  get events(): string {
    return `${this.root}events/`;
  }

  get clients(): string {
    return `${this.root}clients/`;
  }

  job(id: string): string {
    return `${this.root}job/${escapeName(id)}`;
  }

  status(id: string): string {
    return `${this.root}status/${escapeName(id)}`;
  }

  index(state: State): string {
    return `${queuedStates.has(state) ? this.queued : this.root}${state}/`;
  }

  entry(id: string, { state, order }: Pick<Status, 'state' | 'order'>): string {
    return `${this.index(state)}${order}/${escapeName(id)}`;
  }

  log(id: string, line?: number): string {
    return `${this.root}log/${escapeName(id)}/${line === undefined ? '' : digits(line)}`;
  }

  children(id: string): string {
    return `${this.root}children/${escapeName(id)}/`;
  }

  /** `child` is BullMQ's key of the child, such as `bull:mail:17`. */
  child(id: string, kind: ChildKind, child = ''): string {
    return `${this.children(id)}${kind}/${escapeName(child)}`;
  }

  deduplication(id = ''): string {
    return `${this.root}deduplication/${escapeName(id)}`;
  }

  successor(deduplicationId = ''): string {
    return `${this.root}successor/${escapeName(deduplicationId)}`;
  }

  scheduler(id = ''): string {
    return `${this.root}scheduler/${escapeName(id)}`;
  }

  /** The index of the schedulers, by the due times of their latest jobs. */
  schedule(entry?: { readonly id: string; readonly next: number }): string {
    return `${this.root}schedule/${entry === undefined ? '' : `${digits(entry.next)}/${escapeName(entry.id)}`}`;
  }

  metrics(state?: FinishedState): string {
    return `${this.root}metrics/${state ?? ''}`;
  }

  minute(state: FinishedState, number?: number): string {
    return `${this.metrics(state)}/${number === undefined ? '' : digits(number)}`;
  }
}

/**
 * Escapes a name or an id so that it is one segment of a key. Lone surrogates are escaped too, because UTF-8 would turn
 * them all into the same character.
 */
function escapeName(text: string): string {
  const given = textOf(text);
  if (!/[%/\ud800-\udfff]/.test(given)) return given;
  return given.replaceAll(/[%/\p{Surrogate}]/gu, (character) => {
    const code = character.charCodeAt(0).toString(16).toUpperCase();
    return code.length > 2 ? `%u${code}` : `%${code}`;
  });
}

/** Returns the unescaped last segment of a key, such as the job id in an index key. */
export function nameIn(key: string): string {
  const name = key.slice(key.lastIndexOf('/') + 1);
  if (!name.includes('%')) return name;
  return name.replaceAll(/%(?:u([\dA-F]{4})|([\dA-F]{2}))/g, (_, long?: string, short?: string) =>
    String.fromCharCode(Number.parseInt(long ?? short ?? '', 16)),
  );
}

/** Matches the part of a queue's key that follows the queue's qualified name. */
const keyEnd =
  /^(?:(?:meta|counters|limiter)$|(?:job|status|queued|active|completed|failed|waiting-children|children|log|deduplication|successor|scheduler|schedule|metrics|events|clients)\/)/;

/** Whether a key has the form of a queue's key. `depth` is the number of segments in the adapter's prefix, if that is known. */
export function isQueueKey(key: string, depth?: number): boolean {
  for (let start = 0, at = 0, end; (end = key.indexOf('/', start)) >= 0; start = end + 1, at += 1) {
    if (at === (depth ?? at) && key.slice(start, end).includes(':') && keyEnd.test(key.slice(end + 1)))
      return true;
  }
  return false;
}

/**
 * The client name by which BullMQ recognizes a queue's workers. BullMQ appends `:w:` and the worker's `name`, if it has
 * one.
 */
export function clientNameOf(prefix: string, queueName: string): string {
  return `${prefix}:${Buffer.from(queueName).toString('base64')}`;
}

/** The id of a scheduler's job. */
export function scheduledJobId(schedulerId: string, dueAt: number): string {
  return `repeat:${schedulerId}:${dueAt}`;
}

/** The queue to which a key belongs. */
export function queueOf(key: string): QueueKeys {
  return new QueueKeys(nameIn(key.slice(0, key.indexOf('/'))));
}

/** Returns the number by which an index key sorts, such as the due time of a delayed job. */
export function numberIn(key: string): number {
  const end = key.lastIndexOf('/');
  return Number.parseInt(key.slice(key.lastIndexOf('/', end - 1) + 1, end), 10);
}

/** Returns the sort key of a waiting job. A negative position, as for a `lifo` job, sorts before all positive ones. */
export function waitingOrder(position: number): string {
  return digits(middlePosition + position);
}

export function prioritizedOrder(priority: number, position: number): string {
  return `${priorityDigits(priority)}-${digits(position, 12)}`;
}

export function delayedOrder(dueAt: number, position: number): string {
  return `${digits(dueAt)}-${digits(position, 12)}`;
}

/** Returns the value of the queue's position counter at the time when this job was delayed. */
export function positionOfDelayed({ order }: Status): number {
  return Number(order.slice(order.indexOf('-') + 1));
}

/**
 * Pads a number with zeros, so that keys sort numerically. A negative number is written as 0, and one that is too large
 * as the maximum.
 */
export function digits(number: number, width = 16): string {
  const max = Math.min(10 ** width - 1, Number.MAX_SAFE_INTEGER);
  return String(Math.min(Math.max(Math.floor(number) || 0, 0), max)).padStart(width, '0');
}

/**
 * Formats a priority so that keys sort by it, even if it is negative or a fraction. That works because `-` sorts before
 * `.`, and `.` before the digits. Release 0.9.0 wrote every priority below 1 as zeros, which is now the form of -1.
 */
export function priorityDigits(priority: number): string {
  if (priority < -1) return `-${priorityDigits(Math.max(1, 1e7 + priority))}`;
  const rank = priority < 1 ? (priority + 1) / 2 : priority;
  return digits(rank, 7) + (rank % 1 > 0 ? `.${digits((rank % 1) * 1e6, 6)}` : '');
}

/**
 * Returns the last segment of the key for one commit's events. It ends with the number of events, so that trimming need
 * not read the values.
 */
export function eventsName(commitId: string, count: number): string {
  return `${commitId}-${count}`;
}

export function eventCountIn(key: string): number {
  return Number(key.slice(key.lastIndexOf('-') + 1));
}

export function formatEvent(event: QueueEvent): string {
  const names = eventFields.get(event['event']);
  const given = Object.entries(event).filter(([, value]) => value !== undefined);
  const isList = names !== undefined && given.every(([name], index) => name === names[index]);
  return JSON.stringify(isList ? given.map(([, value]) => value) : event);
}

/** Parses the value of an event key. Each event becomes a list of field names and their values as text. */
export function parseEvents(text: string): [name: string, text: string][][] {
  const textOfField = (value: unknown): string =>
    Array.isArray(value) ? JSON.stringify(value[0]) : String(value);
  return (JSON.parse(text || '[]') as (QueueEvent | unknown[])[]).map((event) =>
    Array.isArray(event)
      ? event.map((value, index) => [eventFields.get(event[0])?.[index] ?? '', textOfField(value)])
      : Object.entries(event).map(([name, value]) => [name, textOfField(value)]),
  );
}

/** Parses a queue's `meta`. Throws if its copy is unfinished, or if a later release has changed its layout. */
export function parseMeta(keys: QueueKeys, text: string | null): Meta {
  const meta = text === null ? { layout: layoutVersion, fields: {} } : (JSON.parse(text) as Meta);
  if (meta.layout === layoutVersion) return meta;
  if (meta.layout === unfinishedCopy) {
    throw new Error(
      `the queue ${keys.name} is closed, because its copy from Redis is unfinished: wait for copyQueues, run it again, or call abandonCopy`,
    );
  }
  throw new Error(
    `the queue ${keys.name} is stored in layout ${meta.layout}, but this release of Quorate reads only layout ${layoutVersion}: upgrade Quorate`,
  );
}
