import assert from 'node:assert/strict';
import {
  type CallOptions,
  type KeyValue,
  type KeyVersion,
  type Live,
  QuorateError,
  type Values,
} from '@quorate/client';
import type { EngineKind } from '../plan/plan.ts';
import { type CallLedger, type Entries, type Marked, markOf } from './call-ledger.ts';
import { inspectCluster } from './inspect-cluster.ts';
import { outcomeOf, type Program } from './programs.ts';

const prefix = 'typed/values/';
const lockName = 'typed/lock';
const keys = ['a', 'b', 'c'];
const thinkMeanMs = 120;

const textOf = (id: number): string => JSON.stringify([id, null]);
const json = (value: Marked): string => JSON.stringify(value);
const text = (entry: KeyValue): string => entry.text();
const valueAt = (key: string, entries: Entries): string | undefined => new Map(entries).get(key);

/** A program that makes the calls which consist of several requests, and those that no other program makes. */
export class Application {
  readonly #program: Program;
  readonly #ledger: CallLedger;
  readonly #values: Values<Marked>;

  constructor(program: Program, ledger: CallLedger) {
    this.#program = program;
    this.#ledger = ledger;
    this.#values = program.client.values<Marked>(prefix);
  }

  /** Returns after it has closed its client in the middle of its calls. */
  async run(engine: EngineKind): Promise<void> {
    const { client, process, random } = this.#program;
    const repeat = async (...steps: readonly (() => Promise<unknown>)[]): Promise<void> => {
      for (;;) {
        await process.sleep(random.exponential(thinkMeanMs));
        await outcomeOf(random.pick(steps)());
      }
    };
    await Promise.race([
      process.sleep(random.between(6000, 20_000)).then(async () => client.close()),
      repeat(async () => this.#follow()),
      repeat(
        async () => Promise.all([this.#write(), this.#write()]),
        async () => (random.chance(0.15) ? this.#readVersions() : this.#read()),
        async () => this.#lock(),
        async () => (random.chance(0.5) ? this.#trigger() : inspectCluster(this.#program, engine)),
      ),
    ]);
  }

  async #write(): Promise<void> {
    const { client, random, cluster } = this.#program;
    const [values, key] = [this.#values, random.pick(keys)];
    const write = this.#ledger.write.bind(this.#ledger, this.#program);
    if (cluster.plan.quotaBytes === undefined && random.chance(0.02)) return this.#putChunks();
    if (cluster.plan.quotaBytes === undefined && random.chance(0.04)) return this.#countIfUnchanged();
    if (cluster.plan.quotaBytes === undefined && random.chance(0.03)) return this.#putLarge();
    if (random.chance(0.2)) return this.#writeIfUnchanged(key);
    if (random.chance(0.5)) {
      const attemptsMax = random.pick([1, 100]);
      const ttl = random.pick([{}, {}, { ttlSeconds: 1 }]);
      return write('update', 1, async (id, call) =>
        values.update(key, (old) => [id, old?.[0] ?? 0], { ...call, ...ttl, attemptsMax }),
      );
    }
    const expiry = random.pick([{}, { ttlSeconds: 1 }, { keepLease: true }]);
    return write(
      ...random.pick<Parameters<typeof write>>([
        ['put', 1, async (id, call) => values.put(key, [id, null], { ...call, ...expiry })],
        [
          'putIfMissing',
          1,
          async (id, call) => {
            // The checkers take it for an update of no value, and a refusal for the outcome `none`.
            const isCreated = random.chance(0.5)
              ? await values.putIfMissing(key, [id, 0], call)
              : await client.putIfMissing(prefix + key, json([id, 0]), call);
            if (!isCreated) throw new QuorateError('conflict', 'the key exists');
          },
        ],
        ['set', 1, async (id, call) => client.set(prefix + key, textOf(id), call)],
        [
          'putMany',
          keys.length,
          async (id, call) =>
            client.putMany(
              keys.map((each) => [prefix + each, textOf(id)]),
              call,
            ),
        ],
        [
          'delete',
          0,
          async (_, call) =>
            random.chance(0.5) ? values.delete(key, call) : client.delete(prefix + key, call),
        ],
      ]),
    );
  }

  /** The checkers take the put for an update of the value that was read. */
  async #writeIfUnchanged(key: string): Promise<void> {
    const { client, random } = this.#program;
    const values = this.#values;
    const entry = await values.getEntry(key);
    const ifRevision = entry?.revision ?? 0;
    if (random.chance(0.7)) {
      const expiry = random.pick([{}, { ttlSeconds: 1 }]);
      return this.#ledger.write(this.#program, 'conditional put', 1, async (id, call) => {
        const [value, given] = [[id, entry?.value[0] ?? 0] as const, { ...expiry, ifRevision }];
        const puts: (() => Promise<unknown>)[] = [
          async () => values.put(key, value, { ...call, ...given }),
          async () => values.update(key, () => value, { ...call, ...given }),
          async () => client.set(prefix + key, json(value), { ...call, ifRevision }),
          async () => client.transact(async (tx) => values.in(tx).put(key, value, given), call),
        ];
        return random.pick(puts)();
      });
    }
    return this.#ledger.write(this.#program, 'conditional delete', 0, async (_, call) => {
      if (random.chance(0.3)) {
        assert.equal(await values.delete(key, { ...call, ifRevision }), entry !== undefined);
        return;
      }
      if (random.chance(0.4)) {
        if (random.chance(0.5)) await client.remove(prefix + key, { ...call, ifRevision });
        else await client.transact((tx) => tx.delete(prefix + key, { ifRevision }), call);
        return;
      }
      const { previous } = await client.delete(prefix + key, { ...call, ifRevision, previous: true });
      assert.equal(previous[0]?.modRevision ?? 0, ifRevision, 'a deletion has ignored its ifRevision');
    });
  }

  /** A conditional put with a TTL reads its value back, to learn its new lease. */
  async #putLarge(): Promise<void> {
    const { client } = this.#program;
    await this.#ledger.write(this.#program, 'large conditional put', 1, async (id, call) => {
      const given = { ...call, ttlSeconds: 1, ifRevision: 0 };
      const { lease } = await client.put('typed/large', textOf(id).padEnd(1025), given);
      assert.notEqual(lease, 0n, 'a put with a TTL has returned no lease');
    });
  }

  /** Each revision of a counter admits one increment or one change of its TTL. */
  async #countIfUnchanged(): Promise<void> {
    const { client, random } = this.#program;
    const key = 'typed/counter';
    const { revision: ifRevision } = await client.put(key, '1', { ttlSeconds: 1 });
    const change = async (): Promise<unknown> =>
      random.chance(0.5) ? client.increment(key, 1, { ifRevision }) : client.expire(key, 1, { ifRevision });
    const endings = await Promise.all([outcomeOf(change()), outcomeOf(change())]);
    assert(
      endings.some((ending) => ending instanceof QuorateError),
      'two writes have succeeded with one ifRevision',
    );
  }

  /** The second request may have a key twice, so that the cluster refuses it after it has executed the first. */
  async #putChunks(): Promise<void> {
    const { client, random } = this.#program;
    const last = random.pick([128, 129]);
    const many = Array.from({ length: 130 }, (_, number) => `typed/many/${Math.min(number, last)}`);
    await this.#ledger.write(this.#program, 'chunked putMany', many.length, async (id, call) =>
      client.putMany(
        many.map((key) => [key, textOf(id)]),
        { ...call, chunked: true },
      ),
    );
    await client.deleteRange({ prefix: 'typed/many/' });
  }

  async #read(): Promise<void> {
    const { client, random } = this.#program;
    const [values, key, limit] = [this.#values, random.pick(keys), random.between(1, 4)];
    const [what, send, view] = random.pick<
      [string, (call: CallOptions) => Promise<unknown>, (entries: Entries) => unknown]
    >([
      ['get', async (call) => (await client.get(prefix + key, call))?.text(), (all) => valueAt(key, all)],
      [
        'get among others',
        // A get with a signal would travel alone.
        async ({ timeoutMs = 1500 }) => {
          const gets = [...keys, key].map(async (each) => client.get(prefix + each, { timeoutMs }));
          await Promise.allSettled(gets);
          return (await gets.at(-1))?.text();
        },
        (all) => valueAt(key, all),
      ],
      ['values.get', async (call) => JSON.stringify(await values.get(key, call)), (all) => valueAt(key, all)],
      [
        'values.getMany',
        async (call) => (await values.getMany(keys, call)).map((value) => value && json(value)),
        (all) => keys.map((each) => valueAt(each, all)),
      ],
      ['values.count', async (call) => values.count(call), (all) => all.length],
      ['count', async (call) => client.count({ prefix }, call), (all) => all.length],
      [
        'getMany',
        async (call) =>
          (
            await client.getMany(
              keys.map((each) => prefix + each),
              call,
            )
          ).map((entry) => entry?.text()),
        (all) => keys.map((each) => valueAt(each, all)),
      ],
      [
        'list',
        async (call) => {
          const listed: string[][] = [];
          for await (const entry of values.list({ ...call, limit, pageSize: 1 }))
            listed.push([entry.key, json(entry.value)]);
          return listed;
        },
        (all) => all.slice(0, limit),
      ],
      // Of one key, because a measurement of several is no snapshot.
      [
        'usage',
        async (call) => (await client.usage(prefix + key, { ...call, limit })).total.liveBytes,
        (all) => all.find(([each]) => each === key)?.join(prefix).length ?? 0,
      ],
    ]);
    await this.#ledger.read(this.#program, { what, prefix }, send, view);
  }

  /** The newest version must be current, and each version must have lasted from its revision until the next one. */
  async #readVersions(): Promise<void> {
    const { name, client, process, random } = this.#program;
    const [key, limit, pauseMs] = [random.pick(keys), random.pick([1, 6, 30]), random.pick([0, 0, 40])];
    const view = (all: Entries): string | undefined => valueAt(key, all);
    const what = `a version that ${name} read`;
    const found: KeyVersion[] = [];
    const send = async (call: CallOptions): Promise<string | undefined> => {
      for await (const version of client.versions(prefix + key, { ...call, limit })) {
        const [newer, seen] = [found.at(-1)?.revision, version.entry?.text()];
        assert(version.revision < (newer ?? Infinity), `${what} is not older than revision ${newer}`);
        assert(found.push(version) <= limit, `${what} is beyond the limit`);
        for (const revision of newer === undefined ? [version.revision] : [version.revision, newer - 1])
          this.#ledger.readings.push({ what, prefix, when: { revision }, seen, view });
        // The pause lets compactions overtake the loop.
        if (pauseMs > 0) await process.sleep(pauseMs);
      }
      return found[0]?.entry?.text();
    };
    await this.#ledger.read(this.#program, { what: 'versions', prefix }, send, view);
    const oldest = found.at(-1)?.revision;
    if (oldest === undefined || found.length === limit) return;
    const older = await outcomeOf(client.get(prefix + key, { revision: oldest - 1 }));
    assert(
      older === null || older instanceof QuorateError,
      `versions has ended early, at revision ${oldest}`,
    );
  }

  /** Follows the values or the lock in one way, until a timer ends that. */
  async #follow(): Promise<void> {
    const { name, client, process, random } = this.#program;
    const [values, key, ending] = [this.#values, random.pick(keys), new AbortController()];
    const { signal } = ending;
    process.clock.setTimer(random.exponential(4000), () => ending.abort());
    const options = { signal, silenceMs: random.pick([800, 5000]) };
    const note = (revision: number, seen: unknown, view: (all: Entries) => unknown, below = prefix): void =>
      void this.#ledger.readings.push({
        what: `a loop of ${name}`,
        prefix: below,
        when: { revision },
        seen,
        view,
      });
    const loop = async <Current>(
      live: Live<Current>,
      show: (current: Current) => unknown,
      view: (all: Entries) => unknown,
    ): Promise<void> => {
      let last = 0;
      for await (const round of live) {
        assert(round.revision >= last, `a live value of ${name} went back from revision ${last}`);
        last = round.revision;
        await process.sleep(random.pick([0, 0, 300]));
        for (const { revision, current } of [round, live]) note(revision, show(current), view);
      }
    };
    const one = async <Value>(live: Live<Value | undefined>, show: (value: Value) => string): Promise<void> =>
      loop(
        live,
        (value) => value && show(value),
        (all) => valueAt(key, all),
      );
    const map = async <Value>(
      live: Live<ReadonlyMap<string, Value>>,
      show: (value: Value) => string,
    ): Promise<void> =>
      loop(
        live,
        (all) => new Map([...all].map(([each, value]) => [each, show(value)])),
        (all) => new Map(all),
      );
    await random.pick([
      async () => one(await client.live(prefix + key, options), text),
      async () => one(await values.live(key, options), json),
      async () => map(await client.liveMap(prefix, options), text),
      async () => map(await values.liveMap(options), json),
      async () => {
        for await (const event of values.watch({ signal }))
          note(event.revision, event.type === 'put' ? json(event.value) : undefined, (all) =>
            valueAt(event.key, all),
          );
      },
      async () => {
        let last = 0;
        for await (const { entry, fencingToken } of client.observe(lockName, { signal })) {
          assert(fencingToken >= last, `${name} observed a leader after its successor ${last}`);
          last = fencingToken;
          note(entry.modRevision, entry.text(), (all) => valueAt('', all), entry.keyText());
        }
      },
    ])();
  }

  async #lock(): Promise<void> {
    const { client, process, random } = this.#program;
    await using lease = random.chance(0.5) ? await client.grantLease({ ttlSeconds: 2 }) : null;
    await this.#ledger.write(this.#program, 'lock', 'withdrawn', async (id, { signal }) => {
      const options = {
        ...(lease ? { lease } : { ttlSeconds: 1 }),
        waitMs: random.pick([5, 50, 300]),
        signal,
      };
      const work = async (): Promise<void> => process.sleep(random.integer(200));
      if (random.chance(0.5)) return client.lock(lockName, work, { ...options, holder: textOf(id) });
      await using _ = await client.campaign(lockName, textOf(id), options);
      await work();
    });
  }

  /** Asks for a run of a new job that is never due, and that may have no process. */
  async #trigger(): Promise<void> {
    const { client, process, random } = this.#program;
    const { jobs } = client;
    let job = '';
    await this.#ledger.write(this.#program, 'trigger', 'withdrawn', async (id, { signal }) => {
      job = markOf(id);
      let runs = 0;
      const options = { ttlSeconds: 1, onError: (error: unknown) => assert(error instanceof QuorateError) };
      const scheduled = await client.schedule(job, '0 0 29 2 *', () => (runs += 1), options);
      if (random.chance(0.5)) await scheduled.close();
      try {
        if (random.chance(0.2)) await jobs.runNow(job);
        else await jobs.trigger(job, { waitMs: random.pick([0, 300]), signal });
      } finally {
        await scheduled.close();
        assert(runs <= 1, `one request has run the job ${job} ${runs} times`);
      }
      const told = await outcomeOf(Promise.all([jobs.list(), jobs.runs(job, { limit: 2 })]));
      if (told instanceof QuorateError) return;
      assert(
        told[0].some((each) => each.name === job) && told[1].length >= runs,
        `the job ${job} or its run is not listed`,
      );
    });
    // The quota has no room for more jobs.
    while ((await outcomeOf(client.deleteRange({ prefix: `schedule/${job}/` }))) instanceof QuorateError)
      await process.sleep(100);
  }
}
