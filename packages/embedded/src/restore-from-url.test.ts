import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { timeOf } from './moment-time.ts';
import { restoreMemberAt } from './open-member.ts';

test('the library reads times as the command does', () => {
  const date = new Date('2020-12-06T13:05:30Z');
  for (const at of [date, String(date), 'Sun Dec  6 14:05:30 CET 2020'])
    assert.equal(timeOf(at), date.getTime());
});

test('a wrong moment is refused in the words of the library', async () => {
  const url = 'file:///no/backup';
  for (const [moment, message] of [
    [undefined, /needs a second argument/],
    [{}, /needs a second argument/],
    [{ url: 'http://127.0.0.1:1' }, /^url: .* settings\['backup-s3-endpoint'\]/],
    [{ url, at: '2020-10-25 02:30 Europe/Berlin' }, /^at ".*" occurred twice.*\+02:00 or \+01:00/],
    [{ url, at: new Date('2999-01-01') }, /^at .* is in the future/],
    [{ url, at: new Date(Number.NaN) }, /got Invalid Date/],
    [{ url, at: 7 }, /^at must be a Date/],
    [
      { url, bumpRevision: Number.MAX_SAFE_INTEGER },
      /^bumpRevision must be a non-negative integer of at most/,
    ],
    [{ url, revision: '60' }, /^revision must be a non-negative integer, got the string "60"$/],
    [{ url, cluster: 12 }, /^cluster must be a string with an id in hexadecimal, got 12$/],
  ] as const) {
    await assert.rejects(restoreMemberAt({ dataDir: 'd' }, moment as never), {
      name: 'ConfigurationError',
      message,
    });
  }
});

test('the error of an empty backup keeps its path and names no flag', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'quorate--chain-'));
  const url = pathToFileURL(folder.path);
  await assert.rejects(restoreMemberAt({ dataDir: join(folder.path, 'd') }, { url }), {
    code: 'unusable-backup',
    message: /quorate--chain-\S+ has no backup.* backupUrl$/,
  });
});
