import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { CertificateAuthority } from '@quorate/certificates';
import type { BucketOptions } from './bucket-url.ts';
import { parseProfile } from './aws-file.ts';
import { keysOfProfile } from './s3-keys.ts';
import { readS3Settings, requestUrl } from './s3-settings.ts';

const environment = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'hunter2' };

function parseKeys(text: string, source: string, profile: string | undefined) {
  return keysOfProfile(parseProfile(text, source, profile), source);
}

async function urlOf(bucket: string, options: BucketOptions): Promise<string> {
  const settings = await readS3Settings(
    { kind: 's3', url: '', bucket, prefix: '' },
    { environment, ...options },
  );
  return requestUrl(settings, settings.region, 'a b/c+').href;
}

test('the address of an object follows the options, and then the variables', async () => {
  const key = 'a%20b/c%2B';
  const more = { ...environment, AWS_REGION: 'cn-north-1', AWS_ENDPOINT_URL: '' };
  assert.equal(await urlOf('b', {}), `https://b.s3.us-east-1.amazonaws.com/${key}`);
  assert.equal(
    await urlOf('b.c', { environment: more }),
    `https://s3.cn-north-1.amazonaws.com.cn/b.c/${key}`,
  );
  assert.equal(await urlOf('b', { endpoint: 'http://s3.test:9000/x/' }), `http://s3.test:9000/x/b/${key}`);
  assert.equal(await urlOf('b', { endpoint: 's3.test', addressing: 'host' }), `https://b.s3.test/${key}`);
});

test('wrong settings are named', async () => {
  const cases: [BucketOptions, RegExp][] = [
    [{ environment: {} }, /^S3 needs credentials/],
    [{ environment: { AWS_ACCESS_KEY_ID: 'id' } }, /has no AWS_SECRET_ACCESS_KEY/],
    [{ environment: { ...environment, AWS_REGION: 'a.test/' } }, /^AWS_REGION is not a region/],
    [{ endpoint: 'https://id:hunter2@s3.test' }, /^--backup-s3-endpoint has keys[^2]*$/],
    [{ endpoint: 'http://127.0.0.1', addressing: 'host' }, /not an IP address/],
    [{ credentialsFile: `${import.meta.filename}.none` }, /cannot be read: it does not exist/],
    [{ caFile: import.meta.filename }, /has no certificate/],
  ];
  for (const [options, message] of cases)
    await assert.rejects(urlOf('b', options), { code: 'denied', message });
});

test('a CA file is read like every PEM file, so a certificate that is commented out is not trusted', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-ca-'));
  context.after(async () => rm(directory, { recursive: true }));
  const caFile = join(directory, 'ca.pem');
  const read = async (text: string) => {
    await writeFile(caFile, text);
    const location = { kind: 's3', url: '', bucket: 'b', prefix: '' } as const;
    return (await readS3Settings(location, { environment, caFile })).ca;
  };
  const [first, second] = [1, 2].map(() => CertificateAuthority.create().certificate);
  for (const between of ['\r\n', '\n  ', ' ', ''])
    assert.deepEqual(await read(`\ufeff${first}${second}`.replaceAll('\n', between)), [first, second]);
  assert.deepEqual(await read(`${first.replaceAll(/^(?=.)/gm, '# ')}${second}`), [second]);
  await assert.rejects(read(first.replace(/-----END.*/, '')), {
    code: 'denied',
    message: /line 1 has no END/,
  });
  await assert.rejects(read(first.replace(/\n.*/, '')), { code: 'denied', message: /damaged certificate/ });
});

test('keys are read as people save them', () => {
  const lines = 'aws_access_key_id = id\naws_secret_access_key = a/b+c=\n';
  for (const text of [
    lines,
    `[other]\naws_access_key_id = x\n\n[default] # mine\n; comment\nregion = a\n${lines}`,
    `[profile only]\n${lines}`,
    'export AWS_ACCESS_KEY_ID="id"\nexport AWS_SECRET_ACCESS_KEY=\'a/b+c=\' # comment',
    '$Env:AWS_ACCESS_KEY_ID="id"\n$Env:AWS_SECRET_ACCESS_KEY="a/b+c="',
    'Access key ID,Secret access key\nid,a/b+c=\n',
  ]) {
    assert.deepEqual(
      parseKeys(text, 'file', undefined),
      { accessKeyId: 'id', secretAccessKey: 'a/b+c=' },
      text,
    );
  }
  const two = `[a]\n${lines}[b]\n${lines}aws_session_token = token`;
  assert.equal(parseKeys(two, 'file', 'b').sessionToken, 'token');
  assert.throws(() => parseKeys('Access key ID,Secret access key\ni\td,a', 'file', undefined), /more values/);
  assert.throws(() => parseKeys(two, 'file', undefined), /set AWS_PROFILE to one of: a, b/);
  assert.throws(
    () => parseKeys(`${lines}aws_access_key_id = x`, 'file', undefined),
    /second aws_access_key_id in line 3/,
  );
  assert.throws(() => parseKeys('aws_access_key_id = “id”', 'file', undefined), /not printable ASCII/);
});

test('a heading names the profile that botocore reads from it', () => {
  for (const [heading, name] of [
    ['[b]# remark', 'b'],
    ['[b];remark', 'b'],
    ['[b] remark', 'b'],
    ['[b #1]', 'b #1'],
    ['[b[1]]', 'b[1]'],
    ['[profile\tb]#', 'b'],
    ['[profile "b"]', 'b'],
    ["[profile 'b  c']", 'b  c'],
    ['[profile b\\ c]', 'b c'],
    [`[profile 'b'"'"'s']`, "b's"],
    // botocore would take the comment's bracket for the end of the name, and so lose the profile.
    ['[b] # was [c]', 'b'],
  ]) {
    const text = `[default]\nregion = own\n${heading}\nregion = other\n`;
    const regionOf = (wanted: string) => parseProfile(text, 'f', wanted, 'configuration').get('AWS_REGION');
    assert.deepEqual([regionOf('default'), regionOf(name)], ['own', 'other'], heading);
  }
  assert.equal(parseProfile('[DEFAULT]\nregion = all\n[b]\n', 'f', 'b').get('AWS_REGION'), 'all');
});

test('in a configuration, only the settings of the chosen profile can be refused', () => {
  const text = '[default]\nregion = own\n[x]\nendpoint_url = a\n[profile x]\nendpoint_url = b\n';
  assert.equal(parseProfile(text, 'f', undefined, 'configuration').get('AWS_REGION'), 'own');
  assert.throws(() => parseProfile(text, 'f', 'x', 'configuration'), /second endpoint_url in line 6/);
});

test("another service's endpoint is not that of S3", () => {
  const services = ['s3_control', 'sso_oidc', 's3'].map((name) => `${name} =\n  endpoint_url = ${name}\n`);
  const profile = parseProfile(`[b]\nservices = a\n[services "a"]#\n${services.join('')}`, 'f', 'b');
  assert.deepEqual([profile.get('AWS_ENDPOINT_URL'), profile.get('AWS_ENDPOINT_URL_S3')], [undefined, 's3']);
});

test('a line that begins with [ and is no heading is refused in every file, and is not quoted', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-heading-'));
  context.after(async () => rm(directory, { recursive: true }));
  const file = join(directory, 'aws');
  for (const line of [
    '[hunter2',
    '[b # hunter2',
    '[]',
    '[ ]',
    '[b] key = hunter2',
    '[ -f hunter2 ] && . x',
  ]) {
    await writeFile(file, `[default]\n${line}\nendpoint_url = http://127.0.0.1:1\n`);
    for (const options of [
      { credentialsFile: file },
      { environment: { ...environment, AWS_CONFIG_FILE: file } },
      { environment: { ...environment, AWS_SHARED_CREDENTIALS_FILE: file } },
    ]) {
      const message = /^(?!.*hunter2)line 2 of the \w+ file .*aws begins with \[ and is no heading/;
      await assert.rejects(urlOf('b', options), { code: 'denied', message }, line);
    }
  }
});

test('no setting of a credentials file is dropped silently', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-keys-'));
  context.after(async () => rm(directory, { recursive: true }));
  const credentialsFile = join(directory, 'credentials');
  const read = async (lines: string, options: BucketOptions = { credentialsFile }) => {
    await writeFile(credentialsFile, `[default]\naws_access_key_id=a\naws_secret_access_key=b\n${lines}`);
    return readS3Settings({ kind: 's3', url: '', bucket: 'b', prefix: '' }, options);
  };
  const own = 'http://127.0.0.1:1';
  for (const lines of [
    `export AWS_ENDPOINT_URL="${own}"`,
    `QUORATE_BACKUP_S3_ENDPOINT=${own}`,
    `endpoint = ${own}\noutput = json`,
    `s3 =\n  endpoint_url = ${own}\n  addressing_style = path`,
    `services = mine\n[services mine]\ns3 =\n  endpoint_url = ${own}`,
  ]) {
    for (const options of [
      { credentialsFile },
      { environment: { ...environment, AWS_CONFIG_FILE: credentialsFile } },
    ]) {
      const { endpoint, region, warnings } = await read(`region = here\n${lines}`, options);
      assert.deepEqual([endpoint?.origin, region, warnings], [own, 'here', []], lines);
    }
  }
  assert.match((await read('endpoint_url =')).warnings.join(), /AWS_ENDPOINT_URL .* is empty/);
  const shared = await read(
    `endpoint_url=${own}\nregion=a\nregion=b\naddressing_style=virtual\nALL_PROXY=socks5://me:hunter2@127.0.0.1:2`,
  );
  assert.deepEqual([shared.region, shared.addressing, shared.proxyFor(new URL(own))], ['b', 'path', null]);
  assert.match(shared.warnings.join(), /^ALL_PROXY is not the URL of an HTTP proxy(?!.*hunter2)/);
  for (const lines of ['services = absent', `MINIO_ENDPOINT=${own}`]) {
    await assert.rejects(read(lines), /would go to Amazon/, lines);
  }
  const { warnings, keySource } = await read('endpoint_url = 127.0.0.1:2\nrole_arn = r', {
    credentialsFile,
    endpoint: own,
  });
  assert.match(warnings.join(), /^AWS_ENDPOINT_URL .* overridden .*,AWS_ROLE_ARN .* not supported/);
  await read(`endpoint_url = ${own}`);
  await assert.rejects(keySource.replace(await keySource.current(undefined), ''), /another endpoint now/);
});

test("a region leads to the domain of its partition, whose STS takes a pod's token", async () => {
  const role = { AWS_ROLE_ARN: 'arn', AWS_WEB_IDENTITY_TOKEN_FILE: 'token' };
  for (const [region, domain] of [
    ['eu-central-1', 'amazonaws.com'],
    ['us-gov-west-1', 'amazonaws.com'],
    ['eusc-de-east-1', 'amazonaws.eu'],
    ['eu-isoe-west-1', 'cloud.adc-e.uk'],
    ['us-iso-east-1', 'c2s.ic.gov'],
    ['us-isob-east-1', 'sc2s.sgov.gov'],
    ['us-isof-south-1', 'csp.hci.ic.gov'],
  ] as const) {
    const host = `s3.${region}.${domain}`;
    assert.equal(new URL(await urlOf('b', { region })).host, `b.${host}`);
    assert.equal(new URL(await urlOf('b', { region, endpoint: host, environment: role })).host, host);
  }
});

test('a variable may name a file below ~/', async (context) => {
  const home = await mkdtemp(join(tmpdir(), 'quorate-home-'));
  context.after(async () => rm(home, { recursive: true }));
  const name = process.platform === 'win32' ? 'USERPROFILE' : 'HOME';
  const before = process.env[name];
  context.after(() => (before === undefined ? delete process.env[name] : (process.env[name] = before)));
  process.env[name] = home;
  await writeFile(join(home, 'config'), '[default]\nendpoint_url = http://127.0.0.1:1');
  await writeFile(join(home, 'keys'), '[default]\naws_access_key_id = id\naws_secret_access_key = hunter2');
  const files = { AWS_CONFIG_FILE: '~/config', AWS_SHARED_CREDENTIALS_FILE: '~/keys' };
  assert.equal(new URL(await urlOf('b', { environment: files })).host, '127.0.0.1:1');
  await assert.rejects(
    urlOf('b', { environment: { ...files, AWS_CA_BUNDLE: '~/keys' } }),
    /has no certificate/,
  );
});
