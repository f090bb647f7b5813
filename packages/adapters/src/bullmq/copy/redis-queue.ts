import { addAbortListener } from 'node:events';
import { clearTimeout, setTimeout } from 'node:timers';
import type { JobsOptions } from 'bullmq';
import { QueueKeys, type State } from '../store/layout.ts';
import { DeduplicationScan } from './deduplication-scan.ts';

/** A `Queue` of BullMQ 6 that was made with `createRedisBackend`. */
export type SourceQueue = {
  readonly qualifiedName: string;
  readonly toKey: (type: string) => string;
  getBackend(): unknown;
};

/** The part of BullMQ's `IRedisClient` that works in the same way with each of its Redis drivers. */
type ScriptRunner = {
  readonly isCluster?: boolean;
  defineCommand(name: string, definition: { readonly numberOfKeys: number; readonly lua: string }): void;
  runCommand(name: string, args: string[]): Promise<unknown>;
};

/**
 * A Redis command. A `key` that is text is relative to the queue, such as `wait`. `{ whole }` gives a complete Redis
 * key.
 */
export type Command = readonly [
  name: string,
  key: string | { readonly whole: string },
  ...args: (string | number)[],
];

/**
 * Redis' lists of jobs, in the order in which their jobs run, and the state that those jobs get in Quorate. BullMQ 5
 * moves the list `wait` to `paused` when a queue is paused.
 */
export const lists = {
  active: 'waiting',
  paused: 'waiting',
  wait: 'waiting',
  prioritized: 'prioritized',
  delayed: 'delayed',
  'waiting-children': 'waiting-children',
  failed: 'failed',
  completed: 'completed',
} as const satisfies Record<string, State>;
export type List = keyof typeof lists;
export const listNames = Object.keys(lists) as List[];

/** The scans for deduplication keys of one copy, by connection and then by Redis Cluster's hash tag. */
export type Scans = Map<object, Map<string, DeduplicationScan>>;

export type Member = { readonly id: string; readonly score: number };

/** These commands reply with integers, which a driver may return as text, as ioredis does with `stringNumbers`. */
const integerCommands: ReadonlySet<unknown> = new Set(['EXISTS', 'LLEN', 'PTTL', 'SISMEMBER', 'ZCARD']);

const pageItems = 250;
/** The copy needs its own timeout, because BullMQ's connections wait for an unreachable Redis for ever. */
const replyTimeoutMs = 60_000;

/**
 * Runs groups of commands, and stops after the group that takes the replies beyond 1 MiB. We use a script because BullMQ's
 * client has no call for some commands, such as PTTL. In Redis Cluster, the script runs on the node that has the queue.
 */
const lua = `
local groups, bytes = {}, 0
for i, commands in ipairs(cjson.decode(ARGV[1])) do
  groups[i] = {}
  for j, command in ipairs(commands) do
    local reply = redis.call(unpack(command))
    groups[i][j] = reply
    for _, part in ipairs(type(reply) == 'table' and reply or {reply}) do
      if type(part) == 'string' then bytes = bytes + #part end
    end
  end
  if bytes > 1048576 then break end
end
return groups`;

/** Reads one queue on Redis. It avoids BullMQ's getters, because some of them write, and they hide the list `paused`. */
export class RedisQueue {
  /** The names of the queue's keys in Quorate. */
  readonly keys: QueueKeys;
  readonly #queue: SourceQueue;
  readonly #redis: ScriptRunner;
  readonly #scan: DeduplicationScan;
  readonly #signal: AbortSignal | undefined;

  private constructor(
    queue: SourceQueue,
    redis: ScriptRunner,
    scans: Scans,
    signal: AbortSignal | undefined,
  ) {
    this.keys = new QueueKeys(queue.qualifiedName);
    this.#queue = queue;
    this.#redis = redis;
    this.#scan = joinScan(scans, queue, redis);
    this.#signal = signal;
  }

  /** Resolves to null if this is no queue of BullMQ 6 on Redis. */
  static async open(
    queue: SourceQueue,
    scans: Scans,
    signal: AbortSignal | undefined,
  ): Promise<RedisQueue | null> {
    const backend = queue?.getBackend?.() as { client?: Promise<ScriptRunner> } | undefined;
    const redis = await inTime(Promise.resolve(backend?.client), signal);
    if (typeof redis?.defineCommand !== 'function') return null;
    redis.defineCommand('quorateRead', { numberOfKeys: 1, lua });
    return new RedisQueue(queue, redis, scans, signal);
  }

  /**
   * Parses a job's stored options with BullMQ's own code, because BullMQ shortens the names of some options on Redis.
   */
  decodeOptions(text: string | null | undefined): JobsOptions {
    const { Job } = this.#queue as unknown as { Job: { optsFromJSON(text: string): JobsOptions } };
    return Job.optsFromJSON(text || '{}');
  }

  async read<Replies extends unknown[]>(...commands: Command[]): Promise<Replies> {
    return (await this.#run([commands.map((command) => this.#toArguments(command))]))[0] as Replies;
  }

  /**
   * Runs the commands for each item, and yields the item with their replies. Only about 1 MiB of replies is in memory
   * at a time.
   */
  async *readEach<Item, Replies extends unknown[]>(
    items: readonly Item[],
    commandsOf: (item: Item) => Command[],
  ): AsyncGenerator<[Item, Replies], void> {
    for (let next = 0; next < items.length; ) {
      const page = items.slice(next, next + pageItems);
      const groups = await this.#run(
        page.map((item) => commandsOf(item).map((each) => this.#toArguments(each))),
      );
      for (const replies of groups) yield [items[next++] as Item, replies as Replies];
    }
  }

  /** Yields the members of a Redis list or sorted set in pages, beginning with the job that would run next. */
  async *members(name: List | 'repeat'): AsyncGenerator<Member[], void> {
    for (let start = 0; ; start += pageItems) {
      const end = start + pageItems - 1;
      const isList = isPlainList(name);
      const [reply] = await this.read<[string[]]>(
        isList ? ['LRANGE', name, -1 - end, -1 - start] : ['ZRANGE', name, start, end, 'WITHSCORES'],
      );
      const page = isList
        ? reply.reverse().map((id) => ({ id, score: 0 }))
        : pairsOf(reply).map(([id, score]) => ({ id, score: Number(score) }));
      // Skip the ids that begin with `0:`. They are not jobs, but markers that older releases of BullMQ put among the
      // waiting jobs.
      yield isList ? page.filter(({ id }) => !id.startsWith('0:')) : page;
      if (page.length < pageItems) return;
    }
  }

  /** The sorted names of the queue's keys that begin with `de:` or `dn:`, as of the copy's first pass. */
  async deduplicationNames(): Promise<string[]> {
    return this.#scan.namesOf(
      this.#queue.toKey(''),
      async (command) => (await this.#run([[command]]))[0]?.[0],
    );
  }

  /**
   * Reads a cheap fingerprint of the queue: `stamp` changes with nearly every write to it. `jobs` is the number of its
   * jobs, including old markers.
   */
  async readStamp(): Promise<{ readonly stamp: string; readonly jobs: number }> {
    const replies = await this.read(
      ['GET', 'id'],
      ['XREVRANGE', 'events', '+', '-', 'COUNT', 1],
      ...listNames.map((list): Command => [isPlainList(list) ? 'LLEN' : 'ZCARD', list]),
    );
    const jobs = (replies.slice(2) as number[]).reduce((sum, length) => sum + length, 0);
    return { stamp: JSON.stringify(replies), jobs };
  }

  #toArguments([name, key, ...args]: Command): string[] {
    return [name, typeof key === 'string' ? this.#queue.toKey(key) : key.whole, ...args.map(String)];
  }

  async #run(groups: readonly (readonly string[])[][]): Promise<unknown[][]> {
    const args = [this.#queue.toKey('meta'), JSON.stringify(groups)];
    const answered = (await inTime(this.#redis.runCommand('quorateRead', args), this.#signal)) as unknown[][];
    return answered.map((replies, group) =>
      replies.map((reply, index) =>
        integerCommands.has(groups[group]?.[index]?.[0]) ? Number(reply) : reply,
      ),
    );
  }
}

function joinScan(scans: Scans, queue: SourceQueue, redis: ScriptRunner): DeduplicationScan {
  // Identify the connection by the client that the program gave, because BullMQ wraps a shared client of node-redis or
  // Bun anew for each queue.
  const given = (queue as { opts?: { connection?: { connect?: unknown } } }).opts?.connection;
  const connection = typeof given?.connect === 'function' ? given : redis;
  // In Redis Cluster a scan sees one node, and only keys with the same hash tag are sure to share a node.
  const root = queue.toKey('');
  const tag = redis.isCluster === true ? /\{([^}]*)\}/.exec(root)?.[1] || root : '';
  const byTag = scans.get(connection) ?? new Map<string, DeduplicationScan>();
  const scan = byTag.get(tag) ?? new DeduplicationScan();
  scans.set(connection, byTag.set(tag, scan));
  scan.include(root);
  return scan;
}

function isPlainList(name: List | 'repeat'): boolean {
  return name !== 'repeat' && lists[name] === 'waiting';
}

/** Redis sends a hash, or members with their scores, as one flat list. */
export function pairsOf(reply: readonly string[]): [string, string][] {
  return Array.from(
    { length: reply.length / 2 },
    (_, index) => reply.slice(2 * index, 2 * index + 2) as [string, string],
  );
}

async function inTime<Reply>(reply: Promise<Reply>, signal: AbortSignal | undefined): Promise<Reply> {
  let timer: NodeJS.Timeout | undefined;
  let listener: Disposable | undefined;
  try {
    return await new Promise<Reply>((resolve, reject) => {
      const message = `Redis has not answered within ${replyTimeoutMs} ms: check the option \`connection\` of the queues in \`from\``;
      timer = setTimeout(() => reject(new Error(message)), replyTimeoutMs);
      listener = signal && addAbortListener(signal, () => reject(signal.reason as Error));
      reply.then(resolve, reject);
    });
  } finally {
    clearTimeout(timer);
    listener?.[Symbol.dispose]();
  }
}
