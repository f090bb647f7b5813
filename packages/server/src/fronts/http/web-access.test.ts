import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingMessage, request as httpRequest, ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { thisMember } from '@quorate/kv';
import { type AuthChange, AuthUserAddRequest } from '@quorate/protocol';
import { SystemClock } from '../../platform/system-clock.ts';
import { TestFrontend } from '../../testing/test-frontend.ts';
import { WebAccess } from './web-access.ts';

type Sent = { readonly method?: string; readonly path?: string; readonly headers?: Record<string, string> };

/** `fetch` would not let a test choose these headers. */
async function send(frontend: TestFrontend, { method = 'POST', path = '/v3/kv/deleterange', headers }: Sent) {
  const request = httpRequest(frontend.url + path, { method, headers: { ...headers } });
  request.end(method === 'POST' ? '{"key":"YQ=="}' : undefined);
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  return { status: response.statusCode, headers: response.headers, text: await text(response) };
}

test('a web page of another origin cannot change anything', async () => {
  await using frontend = await TestFrontend.open();
  const port = new URL(frontend.url).port;
  const pages: Record<string, string>[] = [
    { origin: 'https://evil.example', 'content-type': 'text/plain' },
    { origin: 'https://evil.example', 'content-type': 'application/x-www-form-urlencoded' },
    { origin: 'https://evil.example', 'content-type': 'application/json' },
    { origin: 'null' },
    // A host name of the page's owner that resolves to this member. The browser takes both for the same origin.
    {
      origin: `http://evil.example:${port}`,
      host: `evil.example:${port}`,
      'content-type': 'application/json',
    },
    { 'sec-fetch-site': 'cross-site' },
    { 'sec-fetch-site': 'same-site', 'content-type': 'text/plain' },
    // Forms in old browsers, with and without a referrer.
    { 'content-type': 'text/plain', referer: 'https://evil.example/' },
    { 'content-type': 'text/plain', 'user-agent': 'Mozilla/5.0 Firefox/60.0', accept: 'text/html,*/*;q=0.8' },
  ];
  for (const headers of pages) {
    const { status } = await send(frontend, { headers });
    assert.equal(status, 403, JSON.stringify(headers));
  }
  assert.equal(frontend.member.proposals.length, 0);
  const asked = await send(frontend, { method: 'OPTIONS', headers: { origin: 'https://evil.example' } });
  assert.equal(asked.headers['access-control-allow-origin'], undefined);
  const { text } = await send(frontend, { headers: { origin: 'https://evil.example' } });
  assert.match(text, /pages of the origin https:\/\/evil\.example may not call this member; .*--cors/);
});

test('a page of an allowed origin can send requests and read the responses', async () => {
  const webAccess = { allowedOrigins: ['https://ui.example'], allowedHosts: ['*'] };
  await using frontend = await TestFrontend.open(new SystemClock(), webAccess);
  const headers = { origin: 'https://ui.example', 'content-type': 'application/json' };
  const asked = await send(frontend, { method: 'OPTIONS', headers });
  assert.equal(asked.status, 200);
  assert.match(asked.headers['access-control-allow-headers'] ?? '', /content-type/);
  const called = await send(frontend, { headers });
  assert.equal(called.status, 200);
  assert.equal(called.headers['access-control-allow-origin'], 'https://ui.example');
  const read = await send(frontend, { method: 'GET', path: '/version', headers });
  assert.equal(read.headers['access-control-allow-origin'], 'https://ui.example');
  assert.equal((await send(frontend, { headers: { origin: 'https://other.example' } })).status, 403);
});

test('a program that looks like a browser is judged by its credentials, if the member checks them', async () => {
  await using frontend = await TestFrontend.open();
  const behindCaddy = { Host: 'db.example', 'User-Agent': 'node', 'Accept-Language': '*' };
  const get = async (path: string, login = {}) =>
    send(frontend, { method: 'GET', path, headers: { ...behindCaddy, ...login } });
  assert.equal((await get('/kv/a', { Authorization: 'Bearer made-up' })).status, 403);
  const changes: AuthChange['change'][] = [
    { $case: 'userAdd', userAdd: AuthUserAddRequest.create({ name: 'root' }) },
    { $case: 'userGrantRole', userGrantRole: { user: 'root', role: 'root' } },
    { $case: 'enable', enable: {} },
  ];
  for (const change of changes) {
    const call = { deadlineMs: frontend.clock.monotonicMs() + 600_000, author: thisMember };
    await frontend.member.propose({ $case: 'authChange', authChange: { change } }, call);
  }
  for (const path of ['/kv/a', '/kv-list', '/kv-watch']) {
    assert.equal((await get(path, { Authorization: 'Bearer made-up' })).status, 401, path);
    assert.match((await get(path)).text, /behind a proxy.*--host-whitelist='\*,db\.example'/);
  }
});

test('a member with a host list refuses other host names', async () => {
  const webAccess = { allowedOrigins: ['*'], allowedHosts: ['db.example', '::1'] };
  await using frontend = await TestFrontend.open(new SystemClock(), webAccess);
  const call = async (host: string): Promise<number | undefined> => {
    return (await send(frontend, { method: 'GET', path: '/version', headers: { host } })).status;
  };
  assert.equal(await call('DB.example:2379'), 200);
  assert.equal(await call('[::1]:2379'), 200);
  assert.equal(await call('evil.example:2379'), 421);
});

test('a host list does not shut out addresses, localhost, or health checks without a host', async () => {
  const webAccess = { allowedOrigins: [], allowedHosts: ['db.example'] };
  await using frontend = await TestFrontend.open(new SystemClock(), webAccess);
  for (const [host, status] of [
    ['10.0.0.1:2379', 200],
    ['[fd00::1]:2379', 200],
    ['localhost', 200],
    ['10.0.0.1.evil.example', 421],
    ['localhost.evil.example', 421],
  ] as const) {
    const answer = await send(frontend, { method: 'GET', path: '/version', headers: { host } });
    assert.equal(answer.status, status, host);
  }
  const socket = connect(Number(new URL(frontend.url).port), '127.0.0.1');
  socket.write('GET /version HTTP/1.0\r\n\r\n');
  assert.match(await text(socket), /^HTTP\/1\.1 200/);
});

test('a browser reaches keys by a name after the advice of the refusal is followed', async () => {
  const browser = { host: 'db.example:2379', 'user-agent': 'Mozilla/5.0 Gecko/20100101 Firefox/140.0' };
  const requests: Sent[] = [
    { method: 'GET', path: '/kv/?prefix', headers: browser },
    { method: 'GET', path: '/kv-list', headers: browser },
    { headers: { ...browser, origin: 'http://db.example:2379' } },
  ];
  await using frontend = await TestFrontend.open();
  for (const request of [...requests, { method: 'GET', path: '/kv-watch', headers: browser }]) {
    const refused = await send(frontend, request);
    assert.equal(refused.status, 403);
    assert.match(refused.text, /--host-whitelist='\*,db\.example'/);
  }
  const webAccess = { allowedOrigins: [], allowedHosts: ['*', 'db.example'] };
  await using advised = await TestFrontend.open(new SystemClock(), webAccess);
  for (const request of requests) assert.equal((await send(advised, request)).status, 200);
  assert.equal((await send(advised, { headers: { host: 'other.example' } })).status, 200);
});

test('the pages of the member itself can call it, and foreign pages that look alike cannot', async () => {
  await using frontend = await TestFrontend.open();
  const { host, port } = new URL(frontend.url);
  const statusOf = async (headers: Record<string, string>): Promise<number | undefined> =>
    (await send(frontend, { headers })).status;
  assert.equal(await statusOf({ origin: `http://${host}`, host }), 200);
  // Behind a proxy the member sees another host name than the browser.
  const behindProxy = { origin: 'https://ops.example', 'sec-fetch-site': 'same-origin', host };
  assert.equal(await statusOf(behindProxy), 200);
  assert.equal(await statusOf({ ...behindProxy, 'sec-fetch-site': 'same-site' }), 403);
  assert.equal(await statusOf({ ...behindProxy, 'sec-fetch-site': 'cross-site' }), 403);
  assert.equal(await statusOf({ origin: 'http://127.0.0.1:1', host }), 403);
  // Browsers say nothing about the site if a name leads here without TLS. The operator can vouch for the name.
  const named = { origin: `http://db.example:${port}`, host: `db.example:${port}` };
  assert.equal(await statusOf(named), 403);
  const webAccess = { allowedOrigins: [], allowedHosts: ['db.example'] };
  await using stated = await TestFrontend.open(new SystemClock(), webAccess);
  assert.equal((await send(stated, { headers: named })).status, 200);
});

test("the console of another member may call, unless its origin can be somebody else's", () => {
  const members = [
    'http://10.0.0.2:2379',
    'https://m3:2379',
    'http://m4:2379',
    'http://m5:2379',
    'http://127.0.0.1:2479',
  ];
  const access = new WebAccess({ allowedOrigins: [], allowedHosts: ['*', 'm5'] }, () => members);
  const mayCall = (origin: string, host = '10.0.0.1:2379', socket = {}): boolean => {
    const request = { method: 'POST', headers: { origin, host }, socket } as IncomingMessage;
    return access.check(request, new ServerResponse(request)) === null;
  };
  assert.deepEqual(
    members.map((origin) => mayCall(origin)),
    [true, true, false, true, false],
  );
  assert.equal(mayCall('http://10.0.0.2:8080'), false);
  assert.equal(mayCall('http://127.0.0.1:2479', '127.0.0.1:2379'), true);
  assert.equal(mayCall('http://127.0.0.1:2479', '127.example:2379'), false);
  assert.equal(mayCall('http://10.0.0.2:2379', '10.0.0.1:2379', { encrypted: true }), false);
  assert.equal(mayCall('https://m3:2379', '10.0.0.1:2379', { encrypted: true }), true);
  members.shift();
  assert.equal(mayCall('http://10.0.0.2:2379'), false, 'a removed member');
});
