/** Plain HTTP from curl and from a browser, and etcd's clients for other languages, on one member. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { launchChromium, noBrowser } from './harness/chromium.ts';
import { missingCommand } from './harness/command.ts';
import { freePortRange } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const root = join(import.meta.dirname, '../..');
const cache = join(root, 'node_modules/.cache');
const missingClient = (name: string) =>
  !existsSync(join(cache, name)) && `${name} is missing: run tests/system/languages/install.sh`;
const skip = missingCommand('curl', 'curl') || missingCommand('jq', 'jq');

test('from any language', { skip }, async (context) => {
  await using directory = await TemporaryDirectory.create();
  const port = await freePortRange(2);
  const guide = new Guide('docs/guides/any-language.md', directory.path, { 2379: port });
  await using member = guide.start(`quorate up --members 1 --base-port ${port}`);
  await member.prints(/Ready: /);
  guide.useEndpoint(`127.0.0.1:${port}`);
  const keys = `http://127.0.0.1:${port}/kv`;

  await context.test('curl', async () => {
    const [basics, conditions, list, watch] = guide.blocks('?ttl', 'If-Match', '&limit', '&watch');
    assert.equal(await guide.succeeds(basics), 'blue5');
    assert.equal(await guide.succeeds(`${conditions}quorate get owner`), 'grace');
    assert.equal(await guide.succeeds(list), guide.block('"items"'));
    const putAndGet = basics.split('\n').slice(0, 2).join('\n');
    for (const version of ['--http1.1', '--http2-prior-knowledge']) {
      await using watching = guide.start(`${watch.trim()} -s ${version}`);
      await watching.prints(/"revision":2}\n/);
      assert(watching.output.startsWith(guide.block('event: progress')), watching.output);
      assert.equal(await guide.succeeds(putAndGet.replaceAll('curl', `curl ${version}`)), 'blue');
    }
    const leases = `curl 127.0.0.1:${port}/v3/lease/leases -d {} | jq '.leases | length'`;
    assert.equal(await guide.succeeds(`curl -X PUT '${keys}/alive/web1?ttl=1h' -d up; ${leases}`), '1\n');
  });

  const [python, go, java] = guide.blocks('import etcd3gw', 'package main', 'class Mode');
  for (const [file, code, command, missing] of [
    ['mode.py', python, `PYTHONPATH='${cache}/etcd3gw' python3`, missingClient('etcd3gw')],
    ['mode.go', go, `go -C '${root}/benchmarks/go' run`, missingCommand('go', 'golang')],
    ['Mode.java', java, `java -XX:TieredStopAtLevel=1 -cp '${cache}/jetcd/*'`, missingClient('jetcd')],
  ] as const) {
    await context.test(file, { skip: missing }, async () => {
      await writeFile(join(directory.path, file), code);
      assert.equal(await guide.succeeds(`${command} "$PWD/${file}"`), 'blue\n');
    });
  }

  await context.test('a stored value is never a page', { skip: noBrowser }, async () => browse(port));
  await context.test('a browser cannot read under a name that a foreign page may have', async () => {
    const get = `curl ${keys}/app/mode -H 'Host: other.example'`;
    assert.match(await guide.succeeds(`${get}; ${get} -H 'Accept-Language: en'`), /^blue.*--host-whitelist/);
  });

  await context.test('logins', async () => {
    const status = async (login: string, target = 'app/mode') =>
      guide.succeeds(`curl -o /dev/null -w '%{http_code} ' ${login} '${keys}/${target}'`);
    const etcd = async (path: string, body: object) =>
      guide.succeeds(`curl -f 127.0.0.1:${port}/v3/auth/${path} -d '${JSON.stringify(body)}'`);
    assert.equal(await status('-u root:wrong'), '200 ');
    for (const name of ['root', 'ada']) await etcd('user/add', { name, password: 'a:b' });
    await etcd('user/grant', { user: 'root', role: 'root' });
    await etcd('enable', {});
    assert.equal(await guide.succeeds(`PASSWORD=a:b\n${guide.block('Bearer')}`), 'blueblue');
    for (const login of ['', '-u root:wrong', '--oauth2-bearer x']) assert.equal(await status(login), '401 ');
    for (const target of ['a', 'a?prefix', 'a?watch'])
      assert.equal(await status('-u ada:a:b', target), '403 ');
    await using watching = guide.start(`curl -sN -u root:a:b '${keys}/a?watch'`);
    await watching.prints(/event: progress/);
    await guide.succeeds('quorate user passwd root --user root:a:b <<< new');
    await watching.prints(/event: error/);
    assert.deepEqual([await status('-u root:a:b'), await status('-u root:new')], ['401 ', '200 ']);
  });
});

async function browse(port: number): Promise<void> {
  const origin = `http://127.0.0.1:${port}`;
  const html = '<!doctype html><script>window.ran = true</script>';
  await fetch(`${origin}/kv/a.html`, { method: 'PUT', body: html, headers: { 'content-type': 'text/html' } });
  await fetch(`${origin}/kv/a.js`, { method: 'PUT', body: 'window.ran = true' });
  await using browser = await launchChromium();
  const page = await browser.newPage();
  page.setDefaultTimeout(300_000);
  const response = await page.goto(`${origin}/kv/a.html`);
  assert.equal(response?.headers()['cache-control'], 'no-store');
  assert.deepEqual(await page.evaluate('[document.body.textContent, window.ran, window.origin]'), [
    html,
    undefined,
    'null',
  ]);

  await page.goto(`${origin}/version`);
  await assert.rejects(page.addScriptTag({ url: '/kv/a.js' }));
  const event = `new Promise((resolve) => { new EventSource('/kv/a.js?watch&after=1').onmessage = (e) => resolve(e.data) })`;
  assert.match(await page.evaluate<string>(event), /"key":"a.js"/);

  // The same member under another name is another origin.
  await page.goto(`http://localhost:${port}/version`);
  await assert.rejects(page.evaluate(`fetch('${origin}/kv/a.js')`));
  await assert.rejects(page.evaluate(`fetch('${origin}/kv/n', { method: 'PUT' })`));
  await page.evaluate(
    `Promise.allSettled([fetch('${origin}/kv/n?increment=1', { method: 'POST', mode: 'no-cors' })])`,
  );
  assert.equal((await fetch(`${origin}/kv/n`)).status, 404);
}
