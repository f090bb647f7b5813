import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { Check } from '@quorate/admin/findings';
import { shellWord } from '@quorate/text';
import { alarmAdvice, silentAlarmAdvice } from '@quorate/text/findings';
import { diagnosisOf, examined } from '../testing/examined-members.ts';
import { addressCommands } from './offered-commands.ts';

const directory = resolve('/work dir');
const path = (name: string): string => shellWord(resolve(directory, name));

function completed(text: string, options, environment = {}, members = []): string {
  const found = [new Check('alarms').found('failure', text, text)];
  const [finding] = addressCommands(found, members, options, { directory, environment });
  assert.equal(finding.advice, finding.text);
  return finding.text;
}

test('each offered request names the directory, as one word of a shell', () => {
  const dataDir = `it's "$&" $(id)`;
  const target = `--data-dir ${path(dataDir)}`;
  assert.equal(
    completed(silentAlarmAdvice(`a "b's"`), { dataDir }).replace(/.*remove it /, ''),
    `("quorate member remove 'a "b'\\''s"' ${target}"), or run "quorate alarm disarm ${target}".`,
  );
  assert.equal(completed(alarmAdvice.NOSPACE, { dataDir }).split(target).length, 3);
  const local = '"quorate certs renew", "quorate help recover", "quorate snapshot restore FILE"';
  assert.equal(completed(local, { dataDir }), local);
});

test('an offered request names the endpoints unless they are the default, and the access without a password', () => {
  const of = (options, environment?) => completed('"quorate del"', options, environment).slice(12, -1);
  assert.equal(of({}), '');
  assert.equal(of({}, { QUORATE_ENDPOINTS: 'a:1,b:2' }), ' --endpoints a:1,b:2');
  assert.equal(
    of({ endpoints: '127.0.0.1:2379' }, { QUORATE_ENDPOINTS: 'a:1' }),
    ' --endpoints 127.0.0.1:2379',
  );
  assert.equal(
    of({ endpoints: 'unix://s' }),
    ` --endpoints ${shellWord(`unix://${resolve(directory, 's')}`)}`,
  );
  assert.equal(
    of({ endpoints: 'a:1', cacert: 'ca.pem', user: 'root:secret', timeout: '1s' }),
    ` --endpoints a:1 --cacert ${path('ca.pem')} --user root`,
  );
});

test('an offered listing names the backup and its server', () => {
  const settings = Object.entries({
    'backup-s3-endpoint': 'http://127.0.0.1:1',
    'backup-s3-region': '',
    'backup-retention': '1d',
  }).map(([name, argument]) => ({ name, argument }));
  const members = [
    examined(1),
    examined(2, { diagnosis: diagnosisOf({ backup: { url: 's3://b/a b' }, settings }) }),
  ];
  assert.equal(
    completed('"quorate backup list"', { dataDir: 'data' }, {}, members),
    `"quorate backup list 's3://b/a b' --backup-s3-endpoint http://127.0.0.1:1"`,
  );
});
