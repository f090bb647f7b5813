import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseConfiguration } from '@quorate/server/configuration';
import { Guide } from '../system/harness/guide.ts';

const read = (file: string): string => readFileSync(join(import.meta.dirname, '../..', file), 'utf8');

function assertSecure(environment: Readonly<Record<string, string>>, file = ''): void {
  const { configuration } = parseConfiguration({ flags: [], environment, readFile: () => Buffer.from(file) });
  const { listenClientUrls, listenPeerUrls, advertiseClientUrls, initialAdvertisePeerUrls } = configuration;
  for (const urls of [listenClientUrls, listenPeerUrls, advertiseClientUrls, initialAdvertisePeerUrls])
    assert.match(urls.join(' '), /^https:\S+$/);
  assert.notEqual(configuration.clusterSecret, undefined);
  assert.equal(configuration.initialClusterState, 'auto');
}

test('the members of the secure Compose file keep no plain URL of the image', () => {
  const [shared, ...members] = read('deploy/compose/compose.yaml').split(/^ {2}n\d:\n(?= {4})/m);
  assert.equal(members.length, 5);
  for (const member of members) {
    assertSecure(variablesOf(`${read('Dockerfile')}${shared}${member}`));
  }
});

function variablesOf(text: string): Record<string, string> {
  return Object.fromEntries(
    text.matchAll(/(QUORATE_\w+)(?:=|: )"?([^\s"]+)/g).map((match) => match.slice(1)),
  );
}

function plaintextUrlsOf(environment: Readonly<Record<string, string>>): readonly string[] | undefined {
  return parseConfiguration({ flags: [], environment, readFile: assert.fail }).configuration.plaintextUrls;
}

test('the image alone does not start, and its error names the variables for both ways to go on', () => {
  assert.throws(() => plaintextUrlsOf(variablesOf(read('Dockerfile'))), {
    message:
      /^[^\n]*use https:\/\/ with QUORATE_CLUSTER_SECRET_FILE .* or set QUORATE_ALLOW_PLAINTEXT=true [^\n]*$/,
  });
});

test("the image starts with the guide's command, and in the Compose file without TLS", () => {
  const [shared, ...members] = read('compose.yaml').split(/^ {2}n\d:\n(?= {4})/m);
  const command = new Guide('docs/operating/containers.md').block('docker run');
  for (const text of [command, ...members.map((member) => `${shared}${member}`)]) {
    const urls = plaintextUrlsOf(variablesOf(`${read('Dockerfile')}${text}`));
    assert.deepEqual(urls, ['http://[::]:2379', 'http://[::]:2380']);
  }
});

test('the configuration of the Debian guide fits every host', () => {
  const file = new Guide('docs/getting-started/install.md').block('cluster-secret-file');
  for (const name of ['n1', 'n2', 'n3'])
    assertSecure({ QUORATE_CONFIG_FILE: 'quorate.yaml', QUORATE_NAME: name }, file);
});

test('no container listens on IPv4 alone', () => {
  const files = globSync('deploy/{compose,helm,kubernetes}/**/*.{yaml,tpl}', {
    cwd: join(import.meta.dirname, '../..'),
  });
  assert.ok(files.length > 0);
  for (const file of ['Dockerfile', 'compose.yaml', ...files])
    assert.ok(!read(file).includes('0.0.0.0'), file);
});
