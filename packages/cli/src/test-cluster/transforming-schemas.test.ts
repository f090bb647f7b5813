import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import test from 'node:test';
import type { StandardSchema } from '@quorate/client';
import { openTestCluster } from 'quorate/testing';
import * as valibot from 'valibot';
import { z } from 'zod';

const cents = z.number().transform((euros) => euros * 100);
const product = z.object({ price: cents, stock: z.number() });
const lamp = { price: 20, stock: 9 };
const sell = (old: typeof lamp): typeof lamp => ({ ...old, stock: old.stock - 1 });
const sellInEuros = (old: typeof lamp): typeof lamp => ({ ...sell(old), price: old.price / 100 });
const stocked = z.object({ stock: z.number() });
const twice = { code: 'invalid-value', message: /transform it a second time/ };

type Update = [schema: StandardSchema, first: unknown, change: (old: never) => unknown];

test('an update that would transform an untouched field again is refused', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const renaming = stocked
    .extend({ old: z.string().optional() })
    .transform(({ old, stock }) => ({ name: old, stock }));
  const updates: Update[] = [
    [product, lamp, sell],
    [product, lamp, (old: object) => Object.assign(old, { stock: 1 })],
    [cents, 20, (old) => old],
    [product, lamp, (old) => old],
    [z.array(product), [lamp], (old: unknown[]) => old.filter(() => true)],
    [z.object({ net: cents, gross: cents }), { net: 1, gross: 2 }, (old: object) => ({ ...old })],
    [z.array(product), [{ price: 1, stock: 1 }, lamp], (old: unknown[]) => old.slice(1)],
    [z.array(product), [lamp], (old: (typeof lamp)[]) => old.map(sell)],
    [z.array(cents), [1, 100], (old: number[]) => [...old, 5]],
    [renaming, { old: 'lamp', stock: 9 }, sell],
    [stocked.extend({ price: cents.default(500) }), { stock: 9 }, sell],
    [
      valibot.object({ url: valibot.pipe(valibot.string(), valibot.transform(encodeURI)) }),
      { url: ' ' },
      (old) => old,
    ],
  ];
  for (const [schema, first, change] of updates) {
    const view = cluster.client.values('', schema);
    await view.put('k', first);
    await assert.rejects(view.update('k', change as never), twice, JSON.stringify(first));
    assert.deepEqual(await cluster.client.values('').get('k'), first);
  }
});

test('harmless transforms, computed fields and functions that convert back store what was given', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const date = z.string().transform((text) => new Date(text));
  const updates: Update[] = [
    [product, lamp, sellInEuros],
    [product.transform((old) => ({ ...old, total: old.price * old.stock })), lamp, sellInEuros],
    [
      stocked.extend({ at: date, name: z.string().trim() }),
      { stock: 9, at: '2020-01-01', name: ' a ' },
      sell,
    ],
    [
      stocked.extend({ color: z.string().default('red'), at: z.coerce.date().default(new Date(0)) }),
      { stock: 9 },
      sell,
    ],
    [stocked.extend({ at: z.date().default(new Date(0)) }), { stock: 9 }, () => ({ stock: 1 })],
    [
      stocked.loose().transform((old) => ({ ...old, twice: 2 * old.stock })),
      { stock: 9 },
      () => ({ stock: 1 }),
    ],
    [
      stocked.transform((old) => ({ ...old, readAt: new Date(), ageMs: performance.now() })),
      { stock: 9 },
      sell,
    ],
    [
      stocked.strict().transform((old) => ({ ...old, readAt: new Date() })),
      { stock: 9 },
      () => ({ stock: 1 }),
    ],
    [z.array(cents), [1], () => [1, 100]],
    [z.array(cents), [1, 100], () => [100]],
    [z.array(z.number()).transform((all) => all.toSorted((a, b) => a - b)), [3, 1], () => [1, 0]],
    [z.string().transform(BigInt), '1', (old: bigint) => String(old + 1n)],
  ];
  for (const [schema, first, change] of updates) {
    const view = cluster.client.values('', schema);
    await view.put('k', first);
    assert.equal((await cluster.client.get('k'))?.text(), JSON.stringify(first));
    let given: unknown;
    await view.update('k', (old) => (given = change(old as never)));
    assert.equal((await cluster.client.get('k'))?.text(), JSON.stringify(given));
  }
});

test('a transaction cannot put back an output that it has read', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const view = client.values('p/', product);
  await view.put('a', lamp);
  const copy = (to: string, change: typeof sell): Promise<void> =>
    client.transact(async (tx) => view.in(tx).put(to, change((await view.in(tx).get('a')) ?? assert.fail())));
  await assert.rejects(copy('a', sell), { message: /"p\/a" has "price" as it was read/ });
  await assert.rejects(
    copy('b', (old) => old),
    twice,
  );
  const listing = client.transact(async (tx) => {
    for await (const { key, value } of view.in(tx).list()) await view.in(tx).put(key, sell(value));
  });
  await assert.rejects(listing, twice);
  await copy('a', sellInEuros);
  assert.deepEqual(await view.get('a'), { price: 2_000, stock: 8 });
});

test('a generated default is stored, or the write is refused', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const id = z.string().default(() => randomUUID());
  const at = z.coerce.date().default(() => new Date());
  const view = client.values(
    '',
    z.object({ id, at, color: z.string().default('red'), items: z.array(z.object({ id, price: cents })) }),
  );
  const written = await view.update('k', () => ({ items: [{ price: 1 }] }));
  assert.deepEqual(await view.get('k'), written);
  assert.deepEqual(await client.values('').get('k'), {
    id: written.id,
    at: written.at.toISOString(),
    items: [{ id: written.items[0]?.id, price: 1 }],
  });
  const other = client.values(
    '',
    valibot.object({ id: valibot.optional(valibot.string(), () => randomUUID()) }),
  );
  await other.put('k', {});
  assert.deepEqual(await other.get('k'), await other.get('k'));
  for (const field of [id.transform((text) => `id-${text}`), z.date().default(() => new Date())])
    await assert.rejects(client.values('', z.object({ field })).put('none', {}), {
      message: /lacks "field"/,
    });
  assert.equal(await client.get('none'), null);
});

test('a new input that equals the old output is stored if it is the only change, or is declared as input', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const view = client.values('', product);
  type Write = (change: typeof sell, options?: { asInput: boolean }) => Promise<unknown>;
  const writes: Write[] = [
    (change, options) => view.update('k', (old) => change(old ?? assert.fail()), options),
    (change, options) =>
      client.transact(async (tx) =>
        view.in(tx).put('k', change((await view.in(tx).get('k')) ?? assert.fail()), options),
      ),
  ];
  for (const write of writes) {
    await view.put('k', lamp);
    await write((old) => ({ ...old, price: 2_000 }));
    assert.deepEqual(await view.get('k'), { price: 200_000, stock: 9 });
    await view.put('k', lamp);
    await assert.rejects(
      write(() => ({ price: 2_000, stock: 1 }), { asInput: false }),
      { ...twice, hint: /asInput: true/ },
    );
    await write(() => ({ price: 2_000, stock: 1 }), { asInput: true });
    assert.deepEqual(await view.get('k'), { price: 200_000, stock: 1 });
  }
});

test('a field that is taken for new input gives one warning, unless it is declared as input', async (t) => {
  await using cluster = await openTestCluster({ members: 1 });
  const warn = t.mock.method(process, 'emitWarning', () => {});
  const holds = cluster.client.values('holds/', z.object({ deposit: cents }));
  const copy = async (key: string, asInput: boolean): Promise<void> => {
    await holds.put(key, { deposit: 12.5 });
    await holds.update(key, (hold) => ({ ...(hold ?? assert.fail()) }), { asInput });
    assert.deepEqual(await holds.get(key), { deposit: 125_000 });
  };
  await copy('a', true);
  assert.equal(warn.mock.callCount(), 0);
  await copy('b', false);
  await copy('c', false);
  assert.equal(warn.mock.callCount(), 1);
  assert.match(
    String(warn.mock.calls[0]?.arguments[0]),
    /"holds\/b" has "deposit".*asInput: true.*store: 'output'/,
  );
});

test('every generated default that reads back as itself is stored, and no other', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  // A generated default may give the same value in many runs, so this one stands for all of them.
  const rarelyOther = () => (Math.random() < 0 ? 'y' : 'x');
  const id = z.string().default(rarelyOther);
  const startedAt = new Date().toISOString();
  const epoch = z.date().default(new Date(0));
  const sorted = z
    .array(z.object({ rank: z.number(), id: z.string().default(() => randomUUID()) }))
    .transform((all) => all.toSorted((a, b) => a.rank - b.rank));
  const unsorted = [{ rank: 2, id: 'old' }, { rank: 1 }];
  const cases: [schema: StandardSchema, given: unknown, stored: unknown][] = [
    [z.union([stocked, z.object({ id, epoch })]), {}, { id: 'x' }],
    [z.tuple([z.number(), id]), [1], [1, 'x']],
    [z.record(z.string(), z.object({ id })), { a: {} }, { a: { id: 'x' } }],
    [z.object({ id: z.string().catch(rarelyOther) }), {}, { id: 'x' }],
    [z.object({ isOld: z.boolean().default(() => new Date().getFullYear() < 2000) }), {}, { isOld: false }],
    [z.object({ isOld: z.boolean().default(() => Date.now() < 0) }), {}, { isOld: false }],
    [z.object({ startedAt: z.string().default(startedAt) }), {}, { startedAt }],
    [
      z.object({ id, size: z.number().default(1), tags: z.array(z.string()).default(() => []) }),
      {},
      { id: 'x' },
    ],
    [z.object({ size: z.number().default(1) }).transform((old) => ({ ...old, readAt: Date.now() })), {}, {}],
    [z.preprocess((raw: object) => ({ ...raw }), z.object({ id })), {}, { id: 'x' }],
    [
      z.object({
        id,
        big: z.bigint().default(0n),
        any: z.any().default(new Set()),
        price: cents.prefault(5),
      }),
      {},
      { id: 'x' },
    ],
    [z.strictObject({ id }).transform((old) => ({ ...old, nonce: randomUUID() })), {}, { id: 'x' }],
    [z.object({ id: z.string().optional() }).transform(() => ({ id: randomUUID() })), {}, {}],
    [
      z.object({ id: z.string().optional() }).transform((old) => ({ id: old.id ?? 'x', isNew: !old.id })),
      {},
      {},
    ],
    [z.array(z.string()).transform((all) => [...all, randomUUID()]), ['a'], ['a']],
    [sorted, unsorted, unsorted],
    [valibot.object({ id: valibot.nullable(valibot.string(), rarelyOther) }), { id: null }, { id: 'x' }],
    [
      valibot.pipe(
        valibot.strictObject({}),
        valibot.transform(() => ({ nonce: randomUUID() })),
      ),
      {},
      {},
    ],
  ];
  for (const [index, [schema, given, stored]] of cases.entries()) {
    for (const key of ['first', 'second']) {
      await cluster.client.values('', schema).put(key, given);
      assert.deepEqual(await cluster.client.values('').get(key), stored, `case ${index}`);
    }
  }
  const view = cluster.client.values('', sorted);
  assert.deepEqual(await view.update('new', () => [{ rank: 2 }, { rank: 1 }]), await view.get('new'));
});

test('a default from the clock that cannot be stored is refused, whatever it looks like', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  for (const field of [
    z.bigint().default(() => BigInt(Date.now())),
    z.date().default(() => new Date(Date.now() + 1e12)),
  ]) {
    const view = cluster.client.values('', z.union([stocked, z.object({ field })]));
    await assert.rejects(view.put('k', {}), { code: 'invalid-value', message: /lacks "field"/ });
  }
});

test('a later schema changes the constant defaults of stored records', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const [date, random] = [Date, Math.random];
  const [earlier, later] = [30, 60].map((seconds) =>
    cluster.client.values(
      '',
      z.object({ id: z.string().default(randomUUID), timeout: z.number().default(seconds) }),
    ),
  );
  await earlier.put('k', {});
  assert.deepEqual(await later.get('k'), { id: (await earlier.get('k'))?.id, timeout: 60 });
  assert(Date === date && Math.random === random);
});

test('a write neither waits for the clock nor repeats its runs for each constant default', async (t) => {
  await using cluster = await openTestCluster({ members: 1 });
  const stoppedAtMs = Date.now();
  let runs = 0;
  const now = t.mock.method(Date, 'now', () => stoppedAtMs);
  const wait = t.mock.method(Atomics, 'wait');
  const constants = Object.fromEntries(['a', 'b', 'c'].map((name) => [name, z.number().default(1)]));
  const schema = z.object(constants).refine(() => (runs += 1));
  await cluster.client.values('', schema).put('k', {});
  const clockReads = now.mock.callCount();
  assert(runs < 40 && clockReads < 100, `${runs} runs, ${clockReads} reads of the clock`);
  assert.equal(wait.mock.callCount(), 0);
});

test('a default from the clock is stored if the schema reaches it after an await', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const schema = valibot.pipeAsync(
    valibot.unknown(),
    valibot.transformAsync(async (given) => given),
    valibot.object({ id: valibot.optional(valibot.string(), () => Date.now().toString(36)) }),
  );
  const written = await cluster.client.values('', schema).update('k', () => ({}));
  assert.deepEqual(await cluster.client.values('').get('k'), written);
});

test('the present time as a default that cannot be stored is also refused while a test stops the clock', async (t) => {
  await using cluster = await openTestCluster({ members: 1 });
  t.mock.timers.enable({ apis: ['Date'], now: 0 });
  const put = (at: z.ZodType) => cluster.client.values('', z.object({ at })).put('k', {});
  await assert.rejects(put(z.date().default(() => new Date())), { message: /lacks "at"/ });
  await put(z.date().default(new Date(0)));
  assert.deepEqual(await cluster.client.values('').get('k'), {});
});

test('a constant default is left out although a generated one has its name', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const created = z.object({ at: z.number().default(() => Date.now()) });
  const expires = z.object({ at: z.number().default(0) });
  await client.values('', z.object({ created, expires })).put('a', { created: {}, expires: {} });
  const view = client.values(
    '',
    z.discriminatedUnion('kind', [
      created.extend({ kind: z.literal(1) }),
      expires.extend({ kind: z.literal(2) }),
    ]),
  );
  await view.put('b', { kind: 1 });
  await view.put('b', { kind: 2 });
  const [a, b] = await client.values<{ expires?: object }>('').getMany(['a', 'b']);
  assert.deepEqual([a?.expires, b], [{}, { kind: 2 }]);
});

test('the runs of a schema do not grow with the keys of a record', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  let runs = 0;
  const lowerCased = z
    .record(z.string(), z.string())
    .transform((all) =>
      Object.fromEntries(Object.entries(all).map(([name, text]) => [name.toLowerCase(), text])),
    );
  const counted = z
    .unknown()
    .refine(() => (runs += 1))
    .pipe(lowerCased);
  const given = Object.fromEntries(Array.from({ length: 100 }, (_, n) => [`K${n}`, 'v']));
  await cluster.client.values('', counted).put('k', given);
  assert(runs < 40, `${runs} runs`);
});

test('a default that is derived from another field takes many runs only at first', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  let runs = 0;
  const schema = z
    .object({ title: z.string(), slug: z.string().optional() })
    .refine(() => (runs += 1))
    .transform(({ title, slug = title.toLowerCase() }) => ({ title, slug }));
  for (let n = 0; n < 8; n += 1) await cluster.client.values('', schema).put('k', { title: `A${n}` });
  runs = 0;
  await cluster.client.values('', schema).put('k', { title: 'B' });
  assert(runs <= 5, `${runs} runs`);
});

test('a constant default in one branch of a union does not hide a generated one in another', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  let calls = 0;
  const view = cluster.client.values(
    '',
    z.discriminatedUnion('kind', [
      z.object({ kind: z.literal(1), group: z.string().default('none') }),
      z.object({ kind: z.literal(2), group: z.string().default(() => (++calls < 10 ? 'a' : 'b')) }),
    ]),
  );
  await view.put('k', { kind: 1 });
  await view.put('k', { kind: 2 });
  assert.deepEqual(await cluster.client.values('').get('k'), { kind: 2, group: 'a' });
});

test('a constant default is left out beside one of its name that reads the clock and rarely changes', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const from = z.object({ year: z.number().default(() => new Date().getFullYear()) });
  const to = z.object({ year: z.number().default(9999) });
  await cluster.client.values('', z.object({ from, to })).put('k', { from: {}, to: {} });
  assert.match((await cluster.client.get('k'))!.value.toString(), /^{"from":{"year":\d+},"to":{}}$/);
});
