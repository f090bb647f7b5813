import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkMember } from './member-checks.ts';
import { diagnosisOf, examined } from '../testing/examined-members.ts';
import { configure } from '@quorate/embedded/member-configuration';
import { backupConcerns } from '@quorate/embedded/backup-concerns';

const [url, folder] = ['backupUrl', "settings['backup-dir']"];
const [continuous, periodic] = [{ backupUrl: 's3://bucket/a' }, { settings: { 'backup-dir': '/snapshots' } }];

/** What `quorate doctor` says about the backup of a host with these options. */
function found(host, ...guests): string {
  const introductions = guests.map((guest, at) => ({ pid: at + 1, displacedBackups: [], ...guest }));
  const concerns = backupConcerns(configure({ dataDir: 'data', ...host }), introductions);
  return checkMember(examined(1, { diagnosis: diagnosisOf({ concerns }) }), String)
    .filter(({ check }) => check === 'backup')
    .map(({ severity, text }) => `${severity}: ${text}`)
    .join('\n');
}

test('doctor fails if the host lacks a backup that another process has', () => {
  for (const [host, option] of [
    [{}, url],
    [{}, folder],
    [periodic, url],
    [continuous, folder],
  ])
    assert.match(found(host, { backups: [] }, { backups: [option] }), /^failure: process 2 has .* lacks the/);
});

test('doctor fails if a process reports that the host has another backupUrl', () => {
  assert.match(
    found(continuous, { backups: [url], displacedBackups: [url] }),
    /^failure: process 1 has backupUrl, .* has another value/,
  );
});

test('doctor passes a host that runs all backups', () => {
  assert.equal(found({ ...continuous, ...periodic }, { backups: [url] }, { backups: [folder] }), '');
});
