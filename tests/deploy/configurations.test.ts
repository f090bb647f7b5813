import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseConfiguration } from '@quorate/server';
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
    const variables = `${read('Dockerfile')}${shared}${member}`.matchAll(/(QUORATE_\w+)(?:=|: )(\S+)/g);
    assertSecure(Object.fromEntries(variables.map((match) => match.slice(1))));
  }
});

test('the configuration of the Debian guide fits every host', () => {
  const file = new Guide('docs/getting-started/install.md').block('cluster-secret-file');
  for (const name of ['n1', 'n2', 'n3'])
    assertSecure({ QUORATE_CONFIG_FILE: 'quorate.yaml', QUORATE_NAME: name }, file);
});
