import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TestFrontend } from '../../testing/test-frontend.ts';

test('a browser gets the console, with a policy that lets it load and call nothing else', async () => {
  await using frontend = await TestFrontend.open();
  const page = await fetch(`${frontend.url}/console/`);
  assert.equal(page.status, 200);
  assert.equal(page.headers.get('content-type'), 'text/html; charset=utf-8');
  assert.match(page.headers.get('content-security-policy') ?? '', /^default-src 'none'; script-src 'self';/);
  assert.equal(page.headers.get('referrer-policy'), 'no-referrer');
  assert.equal(page.headers.get('x-content-type-options'), 'nosniff');
  const html = await page.text();
  const references = Array.from(html.matchAll(/(?:src|href)="([^"]+)"/g), ([, reference = '']) => reference);
  const files = references.filter((reference) => !reference.startsWith('data:'));
  assert.deepEqual(files.sort(), ['console.css', 'console.js']);
  for (const file of files) {
    const headers = { 'accept-encoding': 'gzip, br' };
    const response = await fetch(`${frontend.url}/console/${file}`, { headers });
    assert.equal(response.status, 200, file);
    assert.equal(response.headers.get('content-encoding'), 'br', file);
    assert.ok((await response.text()).length > 1000, file);
  }
});

test('an unchanged file is not sent again, and a client without compression gets it, too', async () => {
  await using frontend = await TestFrontend.open();
  const url = `${frontend.url}/console/console.css`;
  const first = await fetch(url, { headers: { 'accept-encoding': 'identity' } });
  assert.equal(first.headers.get('content-encoding'), null);
  const again = await fetch(url, { headers: { 'if-none-match': first.headers.get('etag') ?? '' } });
  assert.equal(again.status, 304);
  assert.equal(await again.text(), '');
});

test('browsers are led to the console, and other clients are not', async () => {
  await using frontend = await TestFrontend.open();
  const lead = async (path: string, accept: string): Promise<string | null> => {
    const response = await fetch(frontend.url + path, { headers: { accept }, redirect: 'manual' });
    return response.headers.get('location');
  };
  // Relative, so that it also holds behind a proxy that serves the member under another path.
  assert.equal(await lead('/', 'text/html,*/*'), 'console/');
  assert.equal(await lead('/console', 'text/html'), 'console/');
  assert.equal(await lead('/', '*/*'), null);
  assert.equal((await fetch(`${frontend.url}/console/../../secret`)).status, 404);
  assert.equal((await fetch(`${frontend.url}/console/x`)).status, 404);
  assert.equal((await fetch(`${frontend.url}/console/`, { method: 'POST' })).status, 405);
});
