/** Views with `store: 'output'`, with the schemas of four libraries. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import test from 'node:test';
import type { QuorateClient, StandardSchema, Values } from '@quorate/client';
import { warningsOf } from '@quorate/client/testing';
import { type } from 'arktype';
import { openTestCluster } from 'quorate/testing';
import * as v from 'valibot';
import { z } from 'zod';
import { z as z3 } from 'zod/v3';

const output = { store: 'output' } as const;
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
  asInput: (view, key, value) => view.update(key, () => value, { asInput: true }),
  transact: (view, key, value, client) => client.transact((tx) => view.in(tx).put(key, value)),
};

for (const [library, schemas] of Object.entries(libraries)) {
  test(`${library}: every write stores defaults and no stripped field, also in a namespace`, async () => {
    await using cluster = await openTestCluster({ members: 1 });
    const client = cluster.client.namespace('n/');
    const users = client.values('users/', schemas.user, output);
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
      const view = cluster.client.values('', schema, output);
      await view.delete('k');
      const written = await view.update('k', () => given);
      assert.deepEqual(Object.keys((await raw.get('k')) ?? {}).sort(), names);
      assert.deepEqual(await raw.get('k'), JSON.parse(JSON.stringify(written)));
      assert.deepEqual(await view.get('k'), written);
      assert.deepEqual(await view.update('k', (old) => ({ ...(old as object) })), written);
    }
    await cluster.client
      .values('', schemas.line, output)
      .update('k', (old) => ({ ...(old as object), count: 4 }));
    assert.deepEqual(await raw.get('k'), { price: 2, count: 4, total: 8 });
  });

  test(`${library}: every write is refused if its output would change or fail in a second parse`, async () => {
    await using cluster = await openTestCluster({ members: 1 });
    const { client } = cluster;
    for (const [schema, given, message] of [
      [schemas.cents, { items: [{ price: 12.5 }] }, /again changes "items\.0\.price"/],
      [schemas.length, { name: 'Ada' }, /again fails: name: /],
    ] as const) {
      const refusal = { code: 'invalid-value', key: 'p/k', message, hint: /Convert units in the program/ };
      for (const write of Object.values(writes))
        await assert.rejects(write(client.values('p/', schema, output), 'k', given, client), refusal);
    }
    assert.equal(await client.count({ prefix: '' }), 0);
  });

  test(`${library}: records that were stored as input are read, and an update stores their output or is refused`, async () => {
    await using cluster = await openTestCluster({ members: 1 });
    const { client } = cluster;
    await client.values('', schemas.user).put('user', { name: ' Ada ', isAdmin: true });
    const users = client.values('', schemas.user, output);
    assert.deepEqual(await users.get('user'), { name: 'Ada', currency: 'EUR' });
    await users.update('user', (old) => old);
    assert.deepEqual(await client.values('').get('user'), { name: 'Ada', currency: 'EUR' });

    await client.values('', schemas.cents).put('hold', { items: [{ price: 12.5 }] });
    const holds = client.values('', schemas.cents, output);
    await assert.rejects(
      holds.update('hold', (old) => ({ ...(old as object) })),
      { code: 'invalid-value' },
    );
    assert.deepEqual(await holds.get('hold'), { items: [{ price: 1_250 }] });
  });
}

test('a write runs the schema twice, and wraps no global', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const globals = [Date, Math.random];
  const seen: unknown[] = [];
  const schema = z
    .object({ role: z.string().default('user'), at: z.number().default(() => Date.now()) })
    .refine(() => seen.push([Date, Math.random]));
  for (const [key, write] of Object.entries(writes)) {
    await write(cluster.client.values('', schema, output), key, {}, cluster.client);
    assert.deepEqual(seen.splice(0), [globals, globals], key);
  }
});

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
    const view = cluster.client.values('', z.object({ field }), output);
    await assert.rejects(view.put('k', {}), { code: 'invalid-value', message: /field/ });
  }
  const nothing = cluster.client.values(
    '',
    z.null().transform(() => undefined),
    output,
  );
  await assert.rejects(nothing.put('k', null), { code: 'invalid-value', message: /its type is undefined/ });
  assert.equal(await cluster.client.get('k'), null);
});

test('undefined fields, methods and instances that the schema rebuilds count as unchanged', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const schema = z
    .object({
      url: z.string().transform((text) => new URL(text)),
      note: z.string().optional(),
      n: z.number(),
    })
    .transform((page) => ({ ...page, note: page.note, n: -page.n, host: () => page.url.host }));
  await cluster.client.values('', schema, output).put('k', { url: 'HTTP://a', n: 0 });
  assert.deepEqual(await cluster.client.values('').get('k'), { url: 'http://a/', n: 0 });
});

test('a misspelt mode and unrelated options give a warning, and the view stores the input', async (t) => {
  await using cluster = await openTestCluster({ members: 1 });
  const warn = t.mock.method(process, 'emitWarning', () => {});
  const open = (options: unknown) => cluster.client.values('', libraries['zod 4']?.user, options as never);
  assert.throws(() => open('output'), { code: 'invalid-argument' });
  for (const options of [
    null,
    false,
    {},
    { store: undefined },
    { store: 'input' },
    { store: new Map() },
    { stores: 2 },
    { directory: 'output' },
    { store: 'ouput' },
    { store: 'redis' },
    { mode: 'output' },
  ]) {
    await open(options).put('k', { name: 'Ada' });
    assert.deepEqual(await cluster.client.values('').get('k'), { name: 'Ada' });
  }
  assert.equal(warn.mock.callCount(), 6);
});

test('an output whose state is in private fields is refused, because JSON would lose it', async () => {
  class Count {
    #value;
    constructor(value) {
      this.#value = value;
    }
    get value() {
      return this.#value;
    }
  }
  await using cluster = await openTestCluster({ members: 1, seed: 1 });
  const schema = z.object({ value: z.number().default(0) }).transform(({ value }) => new Count(value));
  await assert.rejects(cluster.client.values('', schema, output).put('a', { value: 5 }), {
    code: 'invalid-value',
  });
});

test('a field that only the second parse adds is refused', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const schema = z
    .object({ isSeen: z.boolean().optional() })
    .transform(({ isSeen }) => (isSeen ? { isSeen, isRepeated: true } : { isSeen: true }));
  await assert.rejects(cluster.client.values('', schema, output).put('k', {}), {
    code: 'invalid-value',
    message: /again changes "isRepeated"/,
  });
});

test('every write refuses an invalid Date at any depth, but a view that stores the input does not', async () => {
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
    [z.object({ at: z.any().transform((at) => at ?? undefined) }), { at }],
    [z.preprocess(({ old, at }) => ({ at: at ?? old }), nullable), { old: at }],
  ] as [StandardSchema, unknown][]) {
    for (const write of Object.values(writes)) {
      await assert.rejects(write(client.values('', schema, output), 'k', given, client), {
        code: 'invalid-value',
        message: /is an invalid Date/,
      });
    }
  }
  assert.equal(await client.get('k'), null);
  await client.values('', nullable).put('k', { at });
  assert.deepEqual(await client.values('').get('k'), { at: null });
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
    const view = cluster.client.values('', schema, output);
    assert.deepEqual(await warningsOf(() => view.put('k', given)), []);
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

test('a field that toJSON hides or masks is named in one warning, without its value', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const loose = z.looseObject({});
  const making = (show: (fields: never) => unknown) => loose.transform((fields) => instance(fields, show));
  const named = ({ name }) => ({ name });
  const masked = z.string().transform((text) => instance({ text }, () => '***'));
  const cases: [name: string, StandardSchema, given: object][] = [
    ['hash', making(named), { name: 'a', hash: 's3cret' }],
    ['_salt', making(named), { name: 'a', _salt: 's3cret' }],
    ['codes', making(named), { name: 'a', codes: ['s3cret'] }],
    ['card', making(() => ({ card: '****' })), { card: 's3cret' }],
    ['login.pin', making(({ login }) => ({ login: named(login) })), { login: { name: 'a', pin: 's3cret' } }],
    [
      'users.0.otp',
      z.object({ users: z.array(making(named)) }),
      { users: [{ otp: 's3cret' }, { otp: 's3cret' }] },
    ],
    ['token.text', z.object({ token: masked }), { token: 's3cret' }],
    // Here the field is lost before the schema sees it.
    ['given', making(named), instance({ name: 'a', given: 's3cret' }, named)],
    ['born', loose, instance({ name: 'a', born: new Date(0) }, named)],
    ['key.raw', loose, { key: instance({ raw: 's3cret' }, () => '***') }],
  ];
  for (const [name, schema, given] of cases) {
    const view = cluster.client.values('', schema, output);
    const warnings = await warningsOf(async () => {
      for (const key of ['first', 'second']) await view.put(`${name} ${key}`, given);
    });
    assert.equal(warnings.length, 1, name);
    assert.ok(warnings[0].includes(`without "${name}",`), warnings[0]);
    assert.doesNotMatch(warnings[0], /s3cret/);
    assert.notEqual(await view.get(`${name} second`), undefined);
  }
});

test('dates, URLs, decimals, bytes and fields that the schema rebuilds cause no warning', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const decimal = (source: string) =>
    instance({ source, digits: [Number(source)] }, ({ digits }) => String(digits[0]));
  const day = (source: string) =>
    instance({ _source: source, at: new Date(source) }, ({ at }) => at.toJSON());
  const tree = ({ name }: { name: string }) => {
    const node = instance({ name, size: BigInt(name.length), index: new Map([[name, 1]]), run() {} }, () => ({
      name,
    }));
    Object.defineProperty(node, 'lazy', { enumerable: true, get: () => assert.fail('a getter ran') });
    return Object.assign(node, { root: node });
  };
  const schema = z.object({
    at: z.coerce.date(),
    url: z.string().transform((text) => new URL(text)),
    price: z.string().transform(decimal),
    day: z.string().transform(day),
    bytes: z.any().transform(({ data }) => Buffer.from(data)),
    tree: z.object({ name: z.string() }).transform(tree),
    plain: z.object({ name: z.string().trim(), at: z.string(), url: z.string(), price: z.string() }),
  });
  const [at, url] = [new Date(5), new URL('http://a')];
  const plain = instance({ _name: ' a ', at, url, price: decimal('1.50') }, ({ _name, ...rest }) => ({
    ...rest,
    name: _name,
  }));
  const given = {
    at,
    url,
    price: '1.50',
    day: '2030-01-01',
    bytes: Buffer.from('a'),
    tree: { name: 'a' },
    plain,
  };
  const view = cluster.client.values('', schema, output);
  const warnings = await warningsOf(async () => {
    await view.put('k', given as never);
    await view.update('k', (old) => old as never);
  });
  assert.deepEqual(warnings, []);
});
