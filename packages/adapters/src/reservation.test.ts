import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { QuorateKeyv } from './keyv.ts';
import { startMember } from './testing/test-member.ts';

const client = await startMember();
const hourMs = 3_600_000;

/** Each resolves to the text that it leaves in the key. */
type Writes = Record<string, (key: string, text: string) => Promise<string | undefined>>;

async function assertLastWins(writes: Writes, read: (key: string) => Promise<unknown>): Promise<void> {
  for (const [one, first] of Object.entries(writes)) {
    for (const [other, second] of Object.entries(writes)) {
      const key = `${one}::${other}`;
      const left = await Promise.all([first(key, '1'), second(key, '2'), first(key, '3'), second(key, '4')]);
      assert.equal(await read(key), left[3], key);
    }
  }
}

for (const version of [5, 6]) {
  test(`the writes of a store of Keyv ${version} take effect in the order of the calls`, async () => {
    const store = new QuorateKeyv({ client, prefix: `keyv${version}/` });
    if (version === 6) assert.equal(store.capabilities, undefined);
    const writes: Writes = {
      set: (key, text) => store.set(key, text).then(() => text),
      expiring: (key, text) => store.set(key, text, hourMs).then(() => text),
      many: (key, value) => store.setMany([{ key, value, ttl: hourMs }]).then(() => value),
      delete: (key) => store.delete(key).then(() => undefined),
      clear: () => store.clear().then(() => undefined),
    };
    await assertLastWins(writes, (key) => store.get(key));
  });
}

test('typed values and chunked writes keep their position among the writes of the client', async () => {
  const validate = async (value: unknown) => nextTurn({ value });
  const values = client.values('', { '~standard': { version: 1, validate } });
  const filler = Array.from({ length: 128 }, (_, index) => [`filler${index}`, ''] as const);
  const writes: Writes = {
    typed: (key, text) => values.put(key, Number(text)).then(() => text),
    update: (key, text) => values.update(key, () => Number(text)).then(() => text),
    chunked: (key, text) => client.putMany([...filler, [key, text]], { chunked: true }).then(() => text),
    delete: (key) => values.delete(key).then(() => undefined),
  };
  await assertLastWins(writes, async (key) => (await client.get(key))?.text());
});

test('the function of an update may await a write to its own key', async () => {
  const values = client.values<number>('own/');
  const add = async (count?: number): Promise<number> => {
    if (count === undefined) await values.put('a', 10);
    return (count ?? 0) + 1;
  };
  const updates = [values.update('a', add).then(() => values.update('a', add)), values.update('a', add)];
  assert.deepEqual(await Promise.all(updates), [13, 12]);
});

const wrappers: Record<string, (put: typeof client.put) => typeof client.put> = {
  'awaits something first':
    (put) =>
    (...call) =>
      nextTurn().then(() => put(...call)),
  'writes another key first':
    (put) =>
    (...call) =>
      put('audit', '').then(() => put(...call)),
};

for (const [what, wrap] of Object.entries(wrappers)) {
  test(`typed values and adapters write through a put that ${what}`, async (context) => {
    const put = context.mock.method(client, 'put', wrap(client.put.bind(client)));
    const [values, store] = [client.values('wrapped/'), new QuorateKeyv({ client, prefix: 'wrapped/' })];
    await Promise.all([values.put('a', what), store.set('b', what, hourMs)]);
    assert.deepEqual([await values.get('a'), await store.get('b'), put.mock.callCount()], [what, what, 2]);
  });
}

test('writes to one key that are all refused each get their own error', async () => {
  const options = { ttlSeconds: 60, timeoutMs: 60_000 };
  const value = 'x'.repeat(1_600_000);
  const retries: unknown[] = [];
  const note = (message: unknown): void => void retries.push(message);
  subscribe('quorate:retry', note);
  const refused = Array.from({ length: 4 }, () =>
    assert.rejects(client.put('refused', value, options), { code: 'request-too-large' }),
  );
  await Promise.all(refused).finally(() => unsubscribe('quorate:retry', note));
  assert.deepEqual(retries, [], 'none has waited for the one before it, and been sent again');
});
