// Makes the page and serves it on this machine. The first argument is the port; 0 takes a free one.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { extname } from 'node:path';
import { makePageFiles } from './page-files.ts';

const defaultPort = 4300;
const types: ReadonlyMap<string, string> = new Map([
  ['.html', 'text/html; charset=utf-8'],
  ['.css', 'text/css; charset=utf-8'],
  ['.js', 'text/javascript; charset=utf-8'],
  ['.json', 'application/json'],
]);

const port = Number(process.argv[2] ?? defaultPort);
if (!Number.isInteger(port) || port < 0 || port > 65_535) {
  fail(`The port must be a number from 0 to 65535, not "${process.argv[2]}".`);
}

const files = await makePageFiles();
// The page links to this guide of the documentation site. No site runs here, so its source is shown as text.
const guide = readFileSync(new URL('../../docs/guides/one-round-trip-writes.md', import.meta.url));
const server = createServer((request, response) => {
  const path = (request.url ?? '/').replace(/\?.*$/, '');
  if (path === '/guides/one-round-trip-writes.html') {
    response.writeHead(200, { 'content-type': 'text/plain; charset=utf-8' }).end(guide);
    return;
  }
  const name = path === '/' ? 'index.html' : path.slice(1);
  const content = files.get(name);
  if (content === undefined) {
    response.writeHead(404).end('There is no such page.');
    return;
  }
  const type = types.get(extname(name)) ?? 'application/octet-stream';
  response.writeHead(200, { 'content-type': type, 'cache-control': 'no-cache' }).end(content);
});
server.on('error', ({ message }) => {
  fail(`Cannot listen on port ${port}: ${message}. Choose another: npm run playground -- ${defaultPort + 1}`);
});
server.listen(port, '127.0.0.1', () => {
  const address = server.address();
  const actual = typeof address === 'object' ? address?.port : port;
  process.stdout.write(`Raft to play with: http://127.0.0.1:${actual}/ (Ctrl+C stops it)\n`);
});

function fail(message: string): never {
  process.stderr.write(`${message}\n`);
  process.exit(1);
}
