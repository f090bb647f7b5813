import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { listen, SteppedClock } from '../testing/loopback.ts';
import { readS3Settings } from './s3-settings.ts';

const location = { kind: 's3', url: 's3://b', bucket: 'b', prefix: '' } as const;
const hourMs = 3_600_000;
const roles = {
  pod: {
    variables: (url: string, file: string) => ({
      AWS_ROLE_ARN: 'arn:aws:iam::1:role/r',
      AWS_WEB_IDENTITY_TOKEN_FILE: file,
      AWS_ENDPOINT_URL_STS: url,
    }),
    tokenOf: async (request: IncomingMessage) =>
      new URLSearchParams(await text(request)).get('WebIdentityToken'),
    answer: (id: string, end: string) =>
      `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
        <AccessKeyId>${id}</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>${end}</Expiration>
      </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`,
  },
  container: {
    variables: (url: string, file: string) => ({
      AWS_CONTAINER_CREDENTIALS_FULL_URI: url,
      AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: file,
    }),
    tokenOf: async (request: IncomingMessage) => request.headers.authorization,
    answer: (id: string, end: string) =>
      JSON.stringify({ AccessKeyId: id, SecretAccessKey: 's', Token: 't', Expiration: end }),
  },
};

for (const [kind, { variables, tokenOf, answer }] of Object.entries(roles)) {
  test(`the keys of a ${kind}'s role are renewed, and outlast an outage of their issuer`, async (context) => {
    const directory = await mkdtemp(join(tmpdir(), 'quorate-role-'));
    context.after(async () => rm(directory, { recursive: true }));
    const file = join(directory, 'token');
    const issuer = { requests: 0, status: 200, lifeMs: hourMs };
    const server = createServer((request, response) => {
      const end = new Date(Date.now() + issuer.lifeMs).toISOString();
      void tokenOf(request).then((token) =>
        response.writeHead(issuer.status).end(answer(`${token}${++issuer.requests}`, end)),
      );
    });
    const endpoint = `http://${await listen(context, server)}`;
    const clock = new SteppedClock();
    const { keySource } = await readS3Settings(
      location,
      { endpoint, environment: variables(endpoint, file) },
      clock,
    );
    const id = async (): Promise<string> => (await keySource.current(undefined)).accessKeyId;
    await writeFile(file, 'a\n');
    assert.deepEqual([await id(), await id()], ['a1', 'a1']);
    await writeFile(file, 'b');
    clock.advance(hourMs / 2);
    assert.equal(await id(), 'b2');
    issuer.status = 500;
    clock.advance(hourMs / 2);
    assert.deepEqual([await id(), await id(), issuer.requests], ['b2', 'b2', 3]);
    const keys = await keySource.current(undefined);
    assert.equal(keys.sessionToken, 't');
    assert.equal(await keySource.replace(keys, 'AccessDenied'), false);
    assert.equal(await keySource.replace(keys, 'ExpiredToken'), true);
    await assert.rejects(id(), { code: 'unavailable', message: /^cannot get the keys of the/ });
    // This host's clock is ahead.
    Object.assign(issuer, { status: 200, lifeMs: -hourMs });
    assert.deepEqual([await id(), await id(), clock.timers.size], ['b5', 'b5', 0]);
  });
}

test('a role for another server than Amazon needs its own issuer', async () => {
  const options = { endpoint: 'http://127.0.0.1:1', environment: roles.pod.variables('', 'token') };
  await assert.rejects(readS3Settings(location, options), /needs AWS_ENDPOINT_URL_STS/);
});
