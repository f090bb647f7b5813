/** What a view with a schema stores and refuses, with the schemas of four libraries. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import test from 'node:test';
import { runInNewContext } from 'node:vm';
import type { QuorateClient, StandardSchema, Values } from '@quorate/client';
import { type } from 'arktype';
import { openTestCluster } from 'quorate/testing';
import * as v from 'valibot';
import { z } from 'zod';
import { z as z3 } from 'zod/v3';

const toCents = (euros: number): number => euros * 100;
const withTotal = <Line extends { price: number; count: number }>(line: Line) => ({
  ...line,
  total: line.price * line.count,
});

type Schemas = Record<'user' | 'event' | 'union' | 'line' | 'cents' | 'length', StandardSchema>;

function zodSchemas(zod: typeof z): Schemas {
  const id = zod.string().default(() => randomUUID());
  return {
    user: zod.object({ name: zod.string().trim(), currency: zod.string().default('EUR') }),
    event: zod.object({ id, at: zod.coerce.date().default(() => new Date()) }),
    union: zod.union([
      zod.object({ kind: zod.literal('a'), size: zod.number().default(1) }),
      zod.object({ kind: zod.literal('b'), id }),
    ]),
    line: zod.object({ price: zod.number(), count: zod.number() }).transform(withTotal),
    cents: zod.object({ items: zod.array(zod.object({ price: zod.number().transform(toCents) })) }),
    length: zod.object({ name: zod.string().transform((name) => name.length) }),
  };
}

const valibotId = v.optional(v.string(), () => randomUUID());
const arkId = type('string').default(() => randomUUID());

const libraries: Record<string, Schemas> = {
  'zod 3': zodSchemas(z3 as never),
  'zod 4': zodSchemas(z),
  valibot: {
    user: v.object({ name: v.pipe(v.string(), v.trim()), currency: v.optional(v.string(), 'EUR') }),
    event: v.object({
      id: valibotId,
      at: v.optional(
        v.pipe(
          v.string(),
          v.transform((text) => new Date(text)),
        ),
        () => new Date().toISOString(),
      ),
    }),
    union: v.variant('kind', [
      v.object({ kind: v.literal('a'), size: v.optional(v.number(), 1) }),
      v.object({ kind: v.literal('b'), id: valibotId }),
    ]),
    line: v.pipe(v.object({ price: v.number(), count: v.number() }), v.transform(withTotal)),
    cents: v.object({ items: v.array(v.object({ price: v.pipe(v.number(), v.transform(toCents)) })) }),
    length: v.object({
      name: v.pipe(
        v.string(),
        v.transform((name) => name.length),
      ),
    }),
  },
  ArkType: {
    user: type({ '+': 'delete', name: 'string.trim', currency: 'string = "EUR"' }),
    event: type({ id: arkId, at: type('string.date.parse').default(() => new Date().toISOString()) }),
    union: type({ kind: '"a"', size: 'number = 1' }).or({ kind: '"b"', id: arkId }),
    line: type({ price: 'number', count: 'number' }).pipe(withTotal),
    cents: type({ items: type({ price: type('number').pipe(toCents) }).array() }),
    length: type({ name: type('string').pipe((name) => name.length) }),
  },
};

/** Every way to write a value through a view. */
const writes: Record<
  string,
  (view: Values, key: string, value: unknown, client: QuorateClient) => Promise<unknown>
> = {
  put: (view, key, value) => view.put(key, value),
  putIfMissing: (view, key, value) => view.putIfMissing(key, value),
  update: (view, key, value) => view.update(key, () => value),
  transact: (view, key, value, client) => client.transact((tx) => view.in(tx).put(key, value)),
};

for (const [library, schemas] of Object.entries(libraries)) {
  test(`${library}: every write stores defaults and no stripped field, also in a namespace`, async () => {
    await using cluster = await openTestCluster({ members: 1 });
    const client = cluster.client.namespace('n/');
    const users = client.values('users/', schemas.user);
    for (const [key, write] of Object.entries(writes)) {
      await write(users, key, { name: ' Ada ', isAdmin: true }, client);
      assert.deepEqual(
        await cluster.client.values('n/users/').get(key),
        { name: 'Ada', currency: 'EUR' },
        key,
      );
    }
  });

  test(`${library}: generated ids, dates, unions and computed fields read back as they were written`, async () => {
    await using cluster = await openTestCluster({ members: 1 });
    const cases: [StandardSchema, given: object, names: string[]][] = [
      [schemas.event, {}, ['at', 'id']],
      [schemas.event, { at: new Date(5) }, ['at', 'id']],
      [schemas.union, { kind: 'a' }, ['kind', 'size']],
      [schemas.union, { kind: 'b' }, ['id', 'kind']],
      [schemas.line, { price: 2, count: 3 }, ['count', 'price', 'total']],
    ];
    const raw = cluster.client.values<object>('');
    for (const [schema, given, names] of cases) {
      const view = cluster.client.values('', schema);
      await view.delete('k');
      const written = await view.update('k', () => given);
      assert.deepEqual(Object.keys((await raw.get('k')) ?? {}).sort(), names);
      assert.deepEqual(await raw.get('k'), JSON.parse(JSON.stringify(written)));
      assert.deepEqual(await view.get('k'), written);
      assert.deepEqual(await view.update('k', (old) => ({ ...(old as object) })), written);
    }
    await cluster.client.values('', schemas.line).update('k', (old) => ({ ...(old as object), count: 4 }));
    assert.deepEqual(await raw.get('k'), { price: 2, count: 4, total: 8 });
  });

  test(`${library}: every write is refused if its output would change or fail in a second parse`, async () => {
    await using cluster = await openTestCluster({ members: 1 });
    const { client } = cluster;
    for (const [schema, given, message] of [
      [schemas.cents, { items: [{ price: 12.5 }] }, /again changes "items\.0\.price"/],
      [schemas.length, { name: 'Ada' }, /again fails: name: /],
    ] as const) {
      const refusal = {
        code: 'invalid-value',
        key: 'p/k',
        message,
        hint: /the schema without that step, and convert what you read/,
      };
      for (const write of Object.values(writes))
        await assert.rejects(write(client.values('p/', schema), 'k', given, client), refusal);
    }
    assert.equal(await client.count({ prefix: '' }), 0);
  });

  test(`${library}: records that were stored as input are read, and an update stores their output or is refused`, async () => {
    await using cluster = await openTestCluster({ members: 1 });
    const { client } = cluster;
    await client.put('user', '{"name":" Ada ","isAdmin":true}');
    const users = client.values('', schemas.user);
    assert.deepEqual(await users.get('user'), { name: 'Ada', currency: 'EUR' });
    await users.update('user', (old) => old);
    assert.deepEqual(await client.values('').get('user'), { name: 'Ada', currency: 'EUR' });

    await client.put('hold', '{"items":[{"price":12.5}]}');
    const holds = client.values('', schemas.cents);
    await assert.rejects(
      holds.update('hold', (old) => ({ ...(old as object) })),
      { code: 'invalid-value' },
    );
    assert.deepEqual(await holds.get('hold'), { items: [{ price: 1_250 }] });
  });
}

test('an output that JSON would lose or turn into another type is refused by the name of its field', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  class Money {
    cents = 1;
  }
  for (const field of [
    z.date().default(new Date(0)),
    z.any().default(new Date(0)),
    z.any().default(() => new Money()),
    z.any().default(() => [undefined]),
    z.any().default(() => new Set([1])),
    z.coerce.bigint().default(1n),
    z.any().default(Number.NaN),
    z
      .any()
      .optional()
      .transform(() => randomUUID()),
  ]) {
    const view = cluster.client.values('', z.object({ field }));
    await assert.rejects(view.put('k', {}), { code: 'invalid-value', message: /field/ });
  }
  const nothing = cluster.client.values(
    '',
    z.null().transform(() => undefined),
  );
  await assert.rejects(nothing.put('k', null), { code: 'invalid-value', message: /its type is undefined/ });
  assert.equal(await cluster.client.get('k'), null);
});

test('a transform that sets the present time is refused at every write, and a default that does is stored', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const process = cluster.startProcess('writer');
  const { client } = process;
  await process.run(async () => {
    for (const now of [() => new Date(), () => Date.now() + 60_000, () => new Date().toISOString()]) {
      const stamped = client.values(
        '',
        z.object({}).transform(() => ({ at: now() })),
      );
      for (const write of Object.values(writes))
        await assert.rejects(write(stamped, 'k', {}, client), {
          message: /again changes "at"/,
          hint: /with a default/,
        });
    }
    assert.equal(await client.get('k'), null);
    const view = client.values('', z.object({ at: z.coerce.date().default(() => new Date()) }));
    for (const key of ['first', 'second'])
      assert.deepEqual(await view.update(key, () => ({})), await view.get(key));
  });
});

test('a transform that sets the time is refused although an earlier write has passed with a default time', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const process = cluster.startProcess('writer');
  await process.run(async () => {
    const task = z
      .object({ done: z.boolean(), created: z.number().default(() => Date.now()) })
      .transform((value) => (value.done ? { ...value, doneAt: Date.now() } : value));
    const view = process.client.values('', task);
    await view.put('k', { done: false });
    await assert.rejects(view.put('k', { done: true }), { message: /again changes "doneAt"/ });
  });
});

test('a getter beside a Date, and a field that is not enumerable, are not replaced by a default', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const view = cluster.client.values(
    '',
    z.object({ balance: z.number().default(0), at: z.iso.datetime().optional() }),
  );
  class Account {
    #balance = 5;
    at = new Date(0);
    get balance() {
      return this.#balance;
    }
  }
  for (const value of [new Account(), Object.defineProperty({}, 'balance', { value: 5 })])
    await assert.rejects(view.put('k', value), { code: 'invalid-value' });
  assert.equal(await cluster.client.get('k'), null);
});

test('a field that only the second parse adds is refused', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const schema = z
    .object({ isSeen: z.boolean().optional() })
    .transform(({ isSeen }) => (isSeen ? { isSeen, isRepeated: true } : { isSeen: true }));
  await assert.rejects(cluster.client.values('', schema).put('k', {}), {
    code: 'invalid-value',
    message: /again changes "isRepeated"/,
  });
});

test('every write refuses an invalid Date that the schema keeps, but a view without a schema does not', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const at = new Date(Number.NaN);
  const nullable = z.object({ at: z.coerce.date().nullable() });
  for (const [schema, given] of [
    [z.coerce.date(), at],
    [z.object({ at: z.coerce.date() }), { at }],
    [nullable, { at }],
    [z.object({ days: z.array(z.array(z.coerce.date())) }), { days: [[new Date(0), at]] }],
    [nullable, { toJSON: () => ({ at }) }],
    [nullable, { at, toJSON: () => ({ at: at.toJSON() }) }],
    [z.looseObject({}), { at }],
    [z.object({ at: z.coerce.date().catch(new Date(5)) }), { at }],
    [
      z.object({
        at: z
          .any()
          .transform((at) => at ?? undefined)
          .optional(),
      }),
      { at },
    ],
    [z.preprocess(({ old, at }) => ({ at: at ?? old }), nullable), { old: at }],
  ] as [StandardSchema, unknown][]) {
    for (const write of Object.values(writes)) {
      await assert.rejects(write(client.values('', schema), 'k', given, client), {
        code: 'invalid-value',
        message: /an invalid Date|changes "at"/,
      });
    }
  }
  assert.equal(await client.get('k'), null);
  await client.values('').put('k', { at });
  assert.deepEqual(await client.values('').get('k'), { at: null });
});

const isoToDate = z.codec(z.iso.datetime(), z.date(), {
  decode: (text) => new Date(text),
  encode: (date) => date.toISOString(),
});

test('every write refuses a valid Date that a fallback of the schema would replace', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const at = new Date(5);
  const orNothing = z.date().optional().catch(undefined);
  for (const [schema, given, name] of [
    [z.object({ at: orNothing }), { at }, '"at"'],
    [z.object({ at: z.date().catch(new Date(0)) }), { at }, '"at"'],
    [z.array(z.object({ at: z.date(), text: z.string() })).catch([]), [{ at, text: at.toJSON() }], '"0"'],
    [z.object({ from: z.coerce.date(), to: z.date().catch(at) }), { from: at, to: new Date(6) }, '"to"'],
    [z.date().nullable().catch(null), at, 'the whole value'],
    [z.array(z.object({ name: z.string().trim(), at: z.date() })).catch([]), [{ name: ' a', at }], '"0"'],
    [z.object({ at: z.date().transform(Number).catch(0) }), { at }, '"at"'],
    [z.object({ at: z.union([z.date(), z.any().transform(() => null)]) }), { at }, '"at"'],
    [z.object({ from: isoToDate, to: orNothing }), { from: at, to: at }, '"to"'],
    [z.object({ old: orNothing }).transform(({ old }) => ({ at: old })), { old: at }, '"at"'],
    [v.object({ at: v.fallback(v.nullable(v.date()), null) }), { at }, '"at"'],
  ] as [StandardSchema, unknown, string][]) {
    for (const write of Object.values(writes)) {
      await assert.rejects(write(client.values('', schema), 'k', given, client), {
        code: 'invalid-value',
        message: new RegExp(`would lose a Date: the schema replaces ${name}`),
        hint: /z\.coerce\.date/,
      });
    }
  }
  assert.equal(await client.get('k'), null);
});

test('what the schema strips may have an invalid Date or a hidden field', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const at = new Date(Number.NaN);
  const session = instance({ cookie: 's3cret' }, () => ({}));
  const given = { name: 'a', at, rows: [{ at }], session, row: { at, toJSON: () => ({ at: null }) } };
  for (const schema of [
    z.object({ name: z.string(), id: z.string().default(randomUUID) }),
    v.object({ name: v.string() }),
    type({ name: 'string', '+': 'delete' }),
  ] as StandardSchema[]) {
    const view = cluster.client.values('', schema);
    await view.put('k', given);
    assert.partialDeepStrictEqual(await view.get('k'), { name: 'a' });
  }
});

/** An instance with these fields, whose `toJSON` returns what `show` makes of them. */
function instance(fields: object, show: (fields: never) => unknown): object {
  return Object.assign(
    Object.create({
      toJSON() {
        return show(this as never);
      },
    }),
    fields,
  );
}

class Login {
  name: string;
  readonly #hash: string | undefined;

  constructor({ name, hash }: { name: string; hash?: string }) {
    this.name = name;
    this.#hash = hash;
  }

  get hash(): string | undefined {
    return this.#hash;
  }
}

const login = z.object({ name: z.string(), hash: z.string().optional() });
const named = ({ name }) => ({ name });

test('an output that is not plain data is refused, and a stored record of that schema is still read', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const stored = { name: 'a', hash: 's3cret' };
  await client.values('').put('old', stored);
  const outputs: [(fields: typeof stored) => { name: string }, RegExp][] = [
    [(fields) => new Login(fields), /it is an instance of Login/],
    [(fields) => instance(fields, named) as never, /it is an instance/],
    [(fields) => ({ ...fields, toJSON: () => named(fields) }), /it is an object with a toJSON/],
    [({ name, hash }) => ({ name, check: (given) => given === hash }), /"check" is a function/],
    [({ name, hash }) => Object.defineProperty({ name }, 'hash', { value: hash }), /not enumerable/],
    [({ name, hash }) => ({ name, [Symbol.for('hash')]: hash }), /symbol key/],
    [({ name }) => ({ name, url: new URL('http://a') }), /"url" is an instance of URL/],
    [({ name }) => ({ name, bytes: Buffer.from(name) }), /"bytes" is an instance of Buffer/],
    [({ name }) => ({ name, list: new (class Stack extends Array {})() }), /"list" is an instance of Stack/],
    [({ name }) => ({ name, at: new (class Zoned extends Date {})(0) }), /"at" is an instance of Zoned/],
    [({ name }) => ({ name, index: new Map() }), /"index" is a Map/],
    [({ name }) => ({ name, most: Infinity }), /"most" is Infinity/],
  ];
  for (const [make, message] of outputs) {
    const view = client.values('', login.transform(make as never) as StandardSchema);
    const refusal = { code: 'invalid-value', message, hint: /the schema without that step/ };
    for (const write of Object.values(writes))
      await assert.rejects(write(view, 'new', stored, client), refusal);
    await assert.rejects(view.update('old', assert.fail as never), refusal);
    assert.equal(((await view.get('old')) as Login).name, 'a');
  }
  assert.deepEqual(await client.values('').getMany(['old', 'new']), [stored, undefined]);
});

test('a given instance is refused if its JSON loses what the schema keeps, and the error shows no value', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const fields = { name: 'a', hash: 's3cret' };
  const cases: [StandardSchema, given: unknown, RegExp][] = [
    [login, instance(fields, named), /omits or changes "hash"/],
    [login, instance(fields, () => ({ name: 'a', hash: '***' })), /omits or changes "hash"/],
    [z.array(login), [new Login(fields)], /omits or changes "0\.hash"/],
    [v.object({ hash: v.optional(v.string(), 'none') }), new Login(fields), /omits or changes "hash"/],
    [z.object({ user: z.unknown() }), { user: new Login(fields) }, /"user" is an instance of Login/],
    [z.looseObject({}), { error: new Error('s3cret') }, /"error" is an instance of Error/],
    [
      login.extend({ at: z.string() }),
      instance({ ...fields, at: new Date(0) }, ({ name, at }) => ({ name, at })),
      /only its JSON fits/,
    ],
  ];
  for (const [schema, given, message] of cases) {
    for (const write of Object.values(writes)) {
      await assert.rejects(write(client.values('', schema), 'k', given, client), (error: Error) => {
        assert.match(error.message, message);
        assert.doesNotMatch(error.message, /s3cret/);
        return true;
      });
    }
  }
  assert.equal(await client.get('k'), null);
});

test('ordinary schemas store plain JSON, and a value that is read can be written back', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const [at, iso] = [new Date(5), '1970-01-01T00:00:00.005Z'];
  const inherited = JSON.parse('{"__proto__":{"isAdmin":true},"constructor":1,"toJSON":"a"}');
  const cases: [StandardSchema, given: unknown, stored: unknown][] = [
    [z.object({ a: z.string().optional(), b: z.string().nullish() }), { a: undefined, b: null }, { b: null }],
    [login.transform(({ name, hash }) => ({ name, hash })), { name: 'a' }, { name: 'a' }],
    [z.object({ at: z.iso.datetime() }), { at }, { at: iso }],
    [z.object({ at: isoToDate }), { at }, { at: iso }],
    [z.object({ at: isoToDate.nullable().catch(null) }), { at, stripped: at }, { at: iso }],
    [z.array(z.object({ at: isoToDate })).catch([]), [{ at, stripped: at }], [{ at: iso }]],
    [
      z
        .array(isoToDate)
        .transform((all) => all.toSorted((a, b) => +a - +b))
        .catch([]),
      [new Date(6), at],
      [iso, new Date(6).toJSON()],
    ],
    [z.object({ at: z.coerce.date().max(at).catch(at) }), { at: new Date(6) }, { at: iso }],
    [z.object({ at: z.coerce.date(), id: z.string().default('a') }), { at }, { at: iso, id: 'a' }],
    [z.coerce.date(), 5, iso],
    [v.pipe(v.string(), v.toDate()), at, iso],
    [z.string().trim().toLowerCase().pipe(z.email()).brand('Email'), ' A@B.org', 'a@b.org'],
    [v.pipe(v.string(), v.trim(), v.toLowerCase(), v.brand('Name'), v.readonly()), ' A', 'a'],
    [z.coerce.number(), '5', 5],
    [z.number().catch(0), 'five', 0],
    [z.number().transform((n) => Math.round(n)), -0.2, 0],
    [z.record(z.string(), z.array(z.string().trim()).readonly()).readonly(), { a: [' b'] }, { a: ['b'] }],
    [z.tuple([z.number(), z.string().default('x')]), [1], [1, 'x']],
    [z.array(z.string()).transform((all) => [...new Set(all)].sort()), ['b', 'a', 'b'], ['a', 'b']],
    [z.preprocess(({ old, name }) => ({ name: name ?? old }), login), { old: 'a' }, { name: 'a' }],
    [z.unknown(), inherited, inherited],
    [z.any().transform((all) => ({ ...all, n: 1 })), inherited, { ...inherited, n: 1 }],
    [login.transform((all) => Object.assign(Object.create(null), all)), { name: 'a', n: 1 }, { name: 'a' }],
    [z.any().transform(() => runInNewContext('({ all: [new Date(5)] })')), {}, { all: [iso] }],
    [login, Object.assign(Object.create(null), { name: 'a' }), { name: 'a' }],
    [login.pick({ name: true }), new Login({ name: 'a', hash: 's3cret' }), { name: 'a' }],
    [login.pick({ name: true }), instance({ name: 'a', hash: 's3cret' }, named), { name: 'a' }],
    [z.object({ url: z.url() }), { url: new URL('http://a') }, { url: 'http://a/' }],
  ];
  for (const [index, [schema, given, stored]] of cases.entries()) {
    const view = client.values(`${index}/`, schema);
    for (const [key, write] of Object.entries(writes)) {
      await write(view, key, given, client);
      const read = await view.get(key);
      await view.put(key, read);
      const updated = await view.update(key, (old) => old);
      assert.deepEqual(structuredClone(updated), structuredClone(read), `case ${index}`);
      assert.deepEqual(await client.values(`${index}/`).get(key), stored, `case ${index}`);
    }
  }
});

test('a given instance gets the defaults that the schema generates', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const view = cluster.client.values('', login.extend({ id: z.uuid().default(() => randomUUID()) }));
  const written = await view.update('k', () => new Login({ name: 'a' }));
  assert.deepEqual(await cluster.client.values('').get('k'), { name: 'a', id: written.id });
});

const renaming = z
  .object({ stock: z.number(), old: z.string().optional() })
  .transform(({ stock, old }) => ({ stock, name: old }));
const lamp = { stock: 9, old: 'lamp' };

test('a stored value that could not be written back is not replaced by an update or a transaction that has read it', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  await client.values('').put('k', lamp);
  const view = () => client.values('', renaming);
  const sell = (old) => ({ ...old, stock: 8 });
  for (const rewrite of [
    () => view().update('k', sell),
    () =>
      client.transact(async (tx) =>
        view()
          .in(tx)
          .put('k', sell(await view().in(tx).get('k'))),
      ),
    () =>
      client.transact(async (tx) => {
        for await (const { key, value } of view().in(tx).list()) void view().in(tx).put(key, sell(value));
      }),
  ])
    await assert.rejects(rewrite, { code: 'invalid-value', message: /stored value of "k".* changes "name"/ });
  assert.deepEqual(await client.values('').get('k'), lamp);
});

test('a transaction may read a record with one schema and write it with another, or repair an invalid one', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  await client.values('').put('a', lamp);
  await client.put('b', 'not JSON');
  const later = client.values('', z.object({ stock: z.number(), name: z.string() }));
  await client.transact(async (tx) => {
    const value = await client.values('', renaming).in(tx).get('a');
    await later.in(tx).put('a', value as never);
    await assert.rejects(later.in(tx).get('b'), { code: 'invalid-value' });
    await later.in(tx).put('b', value as never);
  });
  const migrated = { stock: 9, name: 'lamp' };
  assert.deepEqual(await later.getMany(['a', 'b']), [migrated, migrated]);
});

test('a put stores the value as it was at the call, also after a read in a transaction', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const view = cluster.client.values('', login);
  await view.put('k', { name: 'a' });
  await cluster.client.transact(async (tx) => {
    const value = (await view.in(tx).get('k')) ?? assert.fail();
    value.name = 'b';
    const put = view.in(tx).put('k', value);
    value.name = 'c';
    await put;
  });
  assert.deepEqual(await view.get('k'), { name: 'b' });
});

test('a view takes no options', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  assert.throws(() => cluster.client.values('', login, { store: 'output' }), {
    code: 'invalid-argument',
    message: 'values has no option store. It takes no options.',
  });
});

test('a schema may report a success with issues that are null', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const validate = (value) => ({ value, issues: null });
  const view = cluster.client.values('', { '~standard': { version: 1, vendor: 'own', validate } });
  await view.put('k', { a: 1 });
  assert.deepEqual(await view.get('k'), { a: 1 });
});
