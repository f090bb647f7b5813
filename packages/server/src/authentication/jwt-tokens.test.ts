import assert from 'node:assert/strict';
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { savedForms } from '@quorate/text/testing';
import { ManualClock } from '@quorate/replica/testing';
import { type JWTPayload, SignJWT } from 'jose';
import { authToken } from '../configuration/auth-token.ts';
import { readJwtKeys } from './jwt-keys.ts';
import { JwtTokens } from './jwt-tokens.ts';

const claims = { user: 'alice', revision: 7 };
const clock = new ManualClock();
const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 });

describe('JSON Web Tokens', () => {
  let directory: string;

  before(async () => {
    directory = await mkdtemp(path.join(tmpdir(), 'quorate-jwt-'));
    const pairs = {
      rsa,
      p256: generateKeyPairSync('ec', { namedCurve: 'P-256' }),
      p384: generateKeyPairSync('ec', { namedCurve: 'P-384' }),
      p521: generateKeyPairSync('ec', { namedCurve: 'P-521' }),
      ed: generateKeyPairSync('ed25519'),
    };
    for (const [name, { privateKey, publicKey }] of Object.entries(pairs)) {
      await save(`${name}.key`, privateKey.export({ type: 'pkcs8', format: 'pem' }));
      await save(`${name}.pub`, publicKey.export({ type: 'spki', format: 'pem' }));
    }
    await save('rsa.pkcs1', rsa.privateKey.export({ type: 'pkcs1', format: 'pem' }));
    await save('secret', 'a secret of the members\n');
    await save('empty', '');
  });

  after(() => rm(directory, { recursive: true }));

  const save = (name: string, content: string | Buffer) => writeFile(path.join(directory, name), content);

  /** Opens tokens with a setting in which `@` stands for the directory of the keys. */
  const open = async (text: string): Promise<JwtTokens> => {
    const setting = authToken.parseText(`jwt,${text.replaceAll('@', `${directory}/`)}`);
    assert(setting.kind === 'jwt');
    return JwtTokens.open(setting, clock);
  };

  test('keys mean the same however an editor saves them', async () => {
    const token = await (await open('sign-method=RS256,priv-key=@rsa.key')).issue(claims);
    const publicForms = savedForms(rsa.publicKey.export({ type: 'spki', format: 'pem' }));
    for (const [form, bytes] of savedForms(rsa.privateKey.export({ type: 'pkcs1', format: 'pem' }))) {
      await save('saved.key', bytes);
      await save('saved.pub', publicForms.get(form) ?? '');
      const tokens = await open('sign-method=RS256,priv-key=@saved.key,pub-key=@saved.pub');
      assert.equal(await tokens.issue(claims), token, form);
    }
  });

  test('a secret stays bytes, however an editor saves it', async () => {
    for (const [form, bytes] of savedForms('a secret\n')) {
      await save('saved', bytes);
      const setting = authToken.parseText(`jwt,sign-method=HS256,priv-key=${directory}/saved`);
      assert(setting.kind === 'jwt');
      assert.deepEqual((await readJwtKeys(setting)).signing, bytes, form);
    }
  });

  test('every method signs, and another member verifies', async () => {
    const pairs = {
      rsa: ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'],
      p256: ['ES256'],
      p384: ['ES384'],
      p521: ['ES512'],
      ed: ['EdDSA'],
    };
    for (const [pair, methods] of Object.entries(pairs)) {
      for (const method of methods) {
        const issuer = await open(`sign-method=${method},priv-key=@${pair}.key`);
        const verifier = await open(`sign-method=${method},pub-key=@${pair}.pub`);
        const token = await issuer.issue(claims);
        assert.deepEqual(await verifier.verify(token), claims, method);
        await assert.rejects(verifier.issue(claims), { code: 'verify-only' });
      }
    }
    for (const method of ['HS256', 'HS384', 'HS512']) {
      const member = await open(`sign-method=${method},priv-key=@secret`);
      assert.deepEqual(await member.verify(await member.issue(claims)), claims, method);
    }
  });

  test('a token that etcd 3.4 has issued is valid', async () => {
    await save('etcd', 'very secret\n');
    const member = await open('sign-method=HS256,priv-key=@etcd');
    const payload = 'eyJleHAiOjE3OTc5NzY0NjEsInJldmlzaW9uIjo0LCJ1c2VybmFtZSI6InJvb3QifQ';
    const token = `eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.${payload}.vxf3UW6y_eZVjol5KAteeElTLPfU6uld8RM_SIVXnOA`;
    assert.deepEqual(await member.verify(token), { user: 'root', revision: 4 });
  });

  test('a known token is verified at once, until it ends', async () => {
    const member = await open('sign-method=RS256,priv-key=@rsa.pkcs1,pub-key=@rsa.pub,ttl=1m');
    const token = await member.issue(claims);
    assert(member.verify(token) instanceof Promise);
    await member.verify(token);
    assert.deepEqual(member.verify(token), claims);
    await clock.advance(59_000);
    assert.deepEqual(member.verify(token), claims);
    await clock.advance(2_000);
    assert.equal(member.verify(token), null);
    const outsider = await open('sign-method=RS256,pub-key=@rsa.pub');
    assert.equal(await outsider.verify(token), null);
  });

  test('tokens with another method, without a claim or with a strange one are refused', async () => {
    const member = await open('sign-method=RS256,pub-key=@rsa.pub');
    const exp = Math.ceil(clock.wallMs() / 1000) + 60;
    const payload = { username: 'alice', revision: 7, exp };
    assert.deepEqual(await member.verify(await signed(payload, 'RS256', rsa.privateKey)), claims);
    const { username: _, ...nobody } = payload;
    const { revision: __, ...timeless } = payload;
    const { exp: ___, ...endless } = payload;
    const refused = [
      ...[nobody, timeless, endless, { ...payload, username: 5 }, { ...payload, username: '' }],
      ...[
        { ...payload, revision: '7' },
        { ...payload, revision: -1 },
        { ...payload, revision: 0.5 },
      ],
      { ...payload, exp: exp - 61 },
    ];
    for (const each of refused) {
      const token = await signed(each, 'RS256', rsa.privateKey);
      assert.equal(await member.verify(token), null, JSON.stringify(each));
    }
    assert.equal(await member.verify(await signed(payload, 'RS512', rsa.privateKey)), null);
    // The public key is no secret: a token that is signed with it as one must not be accepted.
    const publicText = Buffer.from(rsa.publicKey.export({ type: 'spki', format: 'pem' }));
    assert.equal(await member.verify(await signed(payload, 'HS256', publicText)), null);
    const unsigned = [{ alg: 'none' }, payload].map((part) =>
      Buffer.from(JSON.stringify(part)).toString('base64url'),
    );
    assert.equal(await member.verify(`${unsigned.join('.')}.`), null);
  });

  test('keys that cannot be used are refused at the start', async () => {
    const refused = {
      'sign-method=RS256,priv-key=@absent': /absent cannot be read: ENOENT/,
      'sign-method=RS256,priv-key=@rsa.pub': /rsa\.pub has no such key; it must be a PEM file/,
      'sign-method=RS256,priv-key=@p256.key': /they are not for RS256/,
      'sign-method=RS256,pub-key=@p256.pub': /they are not for RS256/,
      'sign-method=ES256,pub-key=@p384.pub': /they are not for ES256/,
      'sign-method=EdDSA,priv-key=@ed.key,pub-key=@rsa.pub': /they are not for EdDSA/,
      'sign-method=HS256,priv-key=@empty': /empty is empty; put a random secret into it/,
    };
    for (const [text, message] of Object.entries(refused)) {
      await assert.rejects(open(text), { code: 'unusable-token-key', message }, text);
    }
    const outsider = generateKeyPairSync('ed25519').publicKey;
    await save('outsider.pub', outsider.export({ type: 'spki', format: 'pem' }));
    await assert.rejects(open('sign-method=EdDSA,priv-key=@ed.key,pub-key=@outsider.pub'), {
      message: /do not belong together/,
    });
  });
});

async function signed(payload: JWTPayload, alg: string, key: KeyObject | Uint8Array): Promise<string> {
  return new SignJWT(payload).setProtectedHeader({ alg }).sign(key);
}
