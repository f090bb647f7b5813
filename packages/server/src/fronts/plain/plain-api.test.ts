import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TestFrontend } from '../../testing/test-frontend.ts';

type Fields = Record<string, string>;
type Page = { items: object[]; next: string | null };

async function open() {
  const frontend = await TestFrontend.open();
  const send = async (
    line: string,
    body: string | Uint8Array<ArrayBuffer> | null = null,
    headers: Fields = {},
  ) => {
    const [method = '', target] = line.split(' ');
    return fetch(`${frontend.url}/kv/${target}`, { method, body, headers });
  };
  /** Status, ETag and body. */
  const ask = async (...request: Parameters<typeof send>) => {
    const response = await send(...request);
    return `${response.status} ${response.headers.get('etag') ?? '-'} ${await response.text()}`.trim();
  };
  const list = async (target: string) => (await (await send(`GET ${target}`)).json()) as Page;
  const etcd = async (path: string, body: object) => {
    assert((await fetch(`${frontend.url}/v3/kv/${path}`, { method: 'POST', body: JSON.stringify(body) })).ok);
  };
  return {
    frontend,
    send,
    ask,
    list,
    etcd,
    [Symbol.asyncDispose]: async () => frontend[Symbol.asyncDispose](),
  };
}

test('a key is a resource with its revision as the ETag', async () => {
  await using front = await open();
  const { ask } = front;
  assert.match(await ask('GET a'), /^404/);
  assert.match(await ask('PUT a', 'x', { 'if-match': '*' }), /^412/);
  assert.equal(await ask('PUT a', 'b=c+%20', { 'if-none-match': '*' }), '204 "2"');
  assert.match(await ask('PUT a', 'x', { 'if-none-match': '*' }), /^412/);
  assert.equal(await ask('GET a'), '200 "2" b=c+%20');
  assert.equal(await ask('HEAD a'), '200 "2"');
  assert.equal(await ask('GET a', null, { 'if-none-match': 'W/"2"' }), '304 "2"');
  assert.match(await ask('POST a?increment=1'), /^409/);
  assert.equal(await ask('PUT a', '5', { 'if-match': '"2"' }), '204 "3"');
  assert.equal(await ask('POST a?increment=-7'), '200 "4" -2');
  assert.match(await ask('DELETE a', null, { 'if-match': '3' }), /^412/);
  assert.equal(await ask('DELETE a', null, { 'if-match': '4' }), '204 -');
  assert.match(await ask('DELETE a'), /^404/);
  assert.equal(front.frontend.audited.length, 13);
});

test('bad requests and pages of other origins change nothing', async () => {
  await using front = await open();
  const { ask } = front;
  assert.match(await ask('PUT a?tll=5', 'x'), /^400.*did you mean ttl\?/);
  assert.match(await ask('POST a', 'x'), /^400.*-X PUT/);
  assert.match(await ask('POST a?increment=1', '5'), /^400/);
  assert.match(await ask('PUT a', 'x', { 'if-match': '' }), /^400/);
  assert.match(await ask('PUT a', 'x'.repeat(2 * 1024 * 1024 + 1)), /^413/);
  assert.match(await ask('PATCH a'), /^405/);
  for (const line of [
    'PUT ',
    'PUT 5%',
    'PUT a?ttl=',
    'PUT a?ttl=0',
    'PUT a?ttl=5&ttl=6',
    'DELETE a?prefix',
    'GET ?prefix=a',
    'GET b?prefix&page=1.YQ',
  ])
    assert.match(await ask(line), /^400/, line);
  for (const line of ['GET a', 'PUT a', 'DELETE a', 'POST a?increment=1'])
    assert.match(await ask(line, null, { origin: 'http://other.example' }), /^403/, line);
  assert.deepEqual(await front.list('?prefix'), { revision: 1, items: [], next: null });
});

test('the pages of a prefix show one revision, and any bytes', async () => {
  await using front = await open();
  await front.ask('PUT /a%2F..%2Fb+', 'é');
  await front.ask('PUT /%ff', Uint8Array.of(0x80));
  await front.ask('PUT 0', 'outside');
  const { items, next } = await front.list('/?prefix&limit=1');
  assert.deepEqual(items, [{ key: '/a/../b+', value: 'é', revision: 2 }]);
  await front.ask('DELETE /%ff');
  assert.deepEqual(await front.list(`/?prefix&page=${next}`), {
    revision: 4,
    items: [{ keyBase64: 'L/8=', valueBase64: 'gA==', revision: 3 }],
    next: null,
  });
});

test('large values end a page early', async () => {
  await using front = await open();
  for (const key of 'abc') await front.ask(`PUT ${key}`, 'x'.repeat(600_000));
  const { items, next } = await front.list('?prefix');
  assert.deepEqual([items.length, (await front.list(`?prefix&page=${next}`)).items.length], [2, 1]);
});

test('events resume after an id, which never skips the rest of a revision', async () => {
  await using front = await open();
  for (const key of 'ab') await front.ask(`PUT ${key}`, '\n\n');
  const { body } = await front.send('GET ?prefix&watch&after=1', null, { 'last-event-id': '2' });
  await front.etcd('deleterange', { key: 'AA==', range_end: 'AA==' });
  let text = '';
  for await (const chunk of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text += chunk;
    if (/id: 4\n.*\n\n/.test(text)) break;
  }
  assert.deepEqual(text.match(/^id: .*\ndata: {"type.*/gm), [
    'id: 3\ndata: {"type":"put","key":"b","value":"\\n\\n","revision":3}',
    'id: 3\ndata: {"type":"delete","key":"a","revision":4}',
    'id: 4\ndata: {"type":"delete","key":"b","revision":4}',
  ]);
  await front.etcd('compaction', { revision: 4 });
  for (const after of [2, 5]) assert.match(await front.ask(`GET a?watch&after=${after}`), /^410/);
});

test('the events of a reader that stops reading wait in the store, not in memory', async () => {
  await using front = await open();
  const stalled = await front.send('GET a?watch');
  const writes = 64;
  for (let count = 0; count < writes; count += 1) await front.ask('PUT a', 'x'.repeat(1_000_000));
  // Only what was buffered survives this.
  await front.etcd('compaction', { revision: writes + 1 });
  const text = await stalled.text();
  const ids = Array.from(text.matchAll(/^id: (\d+)/gm), ([, id]) => Number(id));
  assert(ids.length < writes / 2, `${ids.length} events were buffered`);
  assert.deepEqual(
    ids,
    Array.from(ids.keys(), (at) => at + 1),
  );
  assert.match(text.slice(-200), /event: error\ndata: .*compacted/);
});
