/** What a view stores for an array that lacks its last items, or ends in `undefined`. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import type { StandardSchema } from '@quorate/client';
import { type } from 'arktype';
import { openTestCluster } from 'quorate/testing';
import * as v from 'valibot';
import { z } from 'zod';

const cluster = await openTestCluster({ members: 1 });
after(() => cluster[Symbol.asyncDispose]());
const { client } = cluster;

const [number, optional] = [v.number(), v.optional(v.number())];
const pair = v.tuple([number, optional]);
const nullish = v.tuple([number, v.nullish(number)]);
const none = undefined;

test('absent items survive a put, an update, a transaction and a watch', async () => {
  const cases: [StandardSchema, given: unknown, stored: string, read: unknown][] = [
    [pair, [1], '[1]', [1, none]],
    [pair, [1, none], '[1]', [1, none]],
    [pair, [1, 2], '[1,2]', [1, 2]],
    [v.tuple([optional, optional]), [], '[]', [none, none]],
    [v.strictTuple([number, optional, optional]), [1, 2], '[1,2]', [1, 2, none]],
    [v.tupleWithRest([number, optional], v.string()), [1], '[1]', [1, none]],
    [v.tuple([pair, v.optional(pair)]), [[1]], '[[1]]', [[1, none], none]],
    [
      v.object({ path: v.array(pair) }),
      { path: [[1], [2, 3]] },
      '{"path":[[1],[2,3]]}',
      {
        path: [
          [1, none],
          [2, 3],
        ],
      },
    ],
    [nullish, [1], '[1]', [1, none]],
    [nullish, [1, null], '[1,null]', [1, null]],
    [v.tuple([number, v.fallback(optional, 0)]), [1], '[1]', [1, none]],
    [v.tuple([number, v.optional(number, 7), optional]), [1, none], '[1,7]', [1, 7, none]],
    [
      v.tuple([v.pipe(v.string(), v.toDate()), optional]),
      [new Date(0)],
      '["1970-01-01T00:00:00.000Z"]',
      [new Date(0), none],
    ],
    [v.tuple([pair, v.array(v.nullable(number))]), [[1, none], [none]], '[[1],[null]]', [[1, none], [null]]],
    [z.tuple([z.number(), z.number().optional()]), [1], '[1]', [1]],
    [type(['number', 'number?']), [1], '[1]', [1]],
  ];
  for (const [index, [schema, given, stored, read]] of cases.entries()) {
    const view = client.values(`${index}/`, schema);
    await using live = await view.live('k');
    await view.put('k', given);
    assert.deepEqual(await view.update('k', (value) => value), read);
    await client.transact(async (tx) => view.in(tx).put('k', await view.in(tx).get('k')));
    assert.deepEqual([(await client.get(`${index}/k`)).text(), await view.get('k')], [stored, read]);
    while (live.current === undefined) await new Promise(setImmediate);
    assert.deepEqual(live.current, read);
  }
});

test('an undefined that the schema does not put back is stored as null', async () => {
  const nullable = z.number().nullable();
  const schemas = [undefined, z.any(), v.array(v.nullish(number)), z.tuple([nullable, nullable])];
  for (const schema of [...schemas, z.tuple([nullable, nullable]).catch([0, 0])]) {
    await client.values('plain/', schema).put('k', [1, none]);
    assert.equal((await client.get('plain/k')).text(), '[1,null]');
  }
});

test('an array that would read back shorter, or has a gap, is refused', async () => {
  const cases: [StandardSchema, given: unknown, message: RegExp][] = [
    [v.array(number), [1, none], /schema: 1: /],
    [z.array(z.number().optional()), [1, none], /schema: 1: /],
    [v.tuple([optional, optional]), [none, 1], /schema: 0: /],
    [pair, ['one', none], /schema: 0: [^;]*$/],
  ];
  for (const [schema, given, message] of cases)
    await assert.rejects(client.values('refused/', schema).put('k', given), {
      code: 'invalid-value',
      message,
    });
  assert.equal(await client.get('refused/k'), null);
});
