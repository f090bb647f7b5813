import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { CertificateAuthority } from '@quorate/certificates';
import { listen, SteppedClock } from '../testing/loopback.ts';
import { HttpExchange } from './http-exchange.ts';
import { proxyFor } from './http-proxy.ts';

const put = {
  method: 'PUT',
  headers: {},
  body: Buffer.alloc(128 * 1024),
  silenceMaxMs: 2000,
  signal: undefined,
};

test('the variables choose the proxy', () => {
  const chosen = (url: string, variables: Record<string, string>) =>
    proxyFor(new URL(url), (name) => variables[name])?.host;
  assert.equal(chosen('https://s3.test', { HTTP_PROXY: 'a', HTTPS_PROXY: 'b', https_proxy: 'c:1' }), 'c:1');
  assert.equal(chosen('http://s3.test', { HTTPS_PROXY: 'b' }), undefined);
  for (const host of ['localhost:9000', '127.0.0.2', '[::1]'])
    assert.equal(chosen(`http://${host}`, { HTTP_PROXY: 'a' }), undefined);
  const cases: [string, string[], string[]][] = [
    ['b.s3.test', ['*', 'a, S3.test', '.s3.test', '*.test', 's3.test:443'], ['', '3.test', 's3.test:80']],
    ['127.0.0.1', ['127.0.0.1', '127.0.0.0/8'], ['0.1', '127.1.0.0/16', '127.0.0.0/99', '::/0']],
    ['[::1]', ['::1', '[::1]:443', '::/64'], ['::2']],
  ];
  for (const [host, direct, proxied] of cases) {
    for (const entry of [...direct, ...proxied]) {
      assert.equal(
        chosen(`https://${host}`, { HTTPS_PROXY: 'localhost', NO_PROXY: entry }),
        direct.includes(entry) ? undefined : 'localhost',
        entry,
      );
    }
  }
});

test('a proxy gets its login, and TLS to the server is checked through one tunnel', async (context) => {
  const authority = CertificateAuthority.create();
  const { certificate: cert, key } = authority.issueMember({ name: 's3', peerUrl: 'https://127.0.0.1:1' });
  const server = createSecureServer({ cert, key }, (request, response) =>
    request.resume().on('end', () => response.end(request.headers['proxy-authorization'] ?? 'no login')),
  );
  const proxy = createServer((request, response) =>
    request.resume().on('end', () => response.end(request.url)),
  );
  let tunnels = 0;
  proxy.on('connect', ({ headers }, socket) => {
    if (headers['proxy-authorization'] !== `Basic ${btoa('me:p@ss')}`)
      return void socket.end('HTTP/1.1 407 No\r\n\r\n');
    tunnels++;
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    server.emit('connection', socket);
  });
  const [target, address] = [await listen(context, server), await listen(context, proxy)];
  const through = (login: string, ca: string[] | null) => {
    const exchange = new HttpExchange(new SteppedClock(), {
      ca,
      proxyFor: () => new URL(`http://${login}@${address}`),
    });
    return async (scheme: string) =>
      text((await exchange.send({ ...put, url: new URL(`${scheme}://${target}/a`) })).body);
  };
  const send = through('me:p%40ss', [authority.certificate]);
  assert.deepEqual(
    [await send('https'), await send('http'), await send('https'), tunnels],
    ['no login', `http://${target}/a`, 'no login', 1],
  );
  await assert.rejects(through('me:p%40ss', null)('https'), /certificate/);
  await assert.rejects(through('me:wrong', null)('https'), /refuses the connection with HTTP 407/);
});

test('silence counts from when a slow link would have carried the body', async (context) => {
  const clock = new SteppedClock();
  const server = createServer((request) => request.resume().on('end', () => server.emit('taken')));
  const url = new URL(`http://${await listen(context, server)}`);
  let reports = 0;
  const sent = new HttpExchange(clock, { ca: null, proxyFor: () => null }).send({
    ...put,
    url,
    progressed: () => reports++,
  });
  await once(server, 'taken');
  await turn();
  for (let second = 0; second < 5; second++) clock.advance(1000);
  assert.deepEqual([reports, clock.timers.size], [6, 1]);
  clock.advance(1000);
  await assert.rejects(sent, { code: 'ETIMEDOUT' });
});
