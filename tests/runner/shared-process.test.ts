import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { fileTimes, timesSoFar } from './file-times.ts';
import { writeGroups } from './shared-process.ts';

test('a group fails if one of its files exits early, also with 0', async () => {
  await using directory = await TemporaryDirectory.create();
  const [passes = '', exits = ''] = ['', 'process.exit(0)'].map((end, index) => {
    const file = join(directory.path, `${index}.mjs`);
    const body = `await new Promise((resolve) => setTimeout(resolve, 20)); ${end}`;
    writeFileSync(file, `import { test } from 'node:test'; test('it', async () => { ${body} });`);
    return file;
  });
  const groups = writeGroups([[passes], [exits, passes], [passes, exits]], join(directory.path, 'groups'));
  assert.deepEqual(
    groups.map((group) => spawnSync(process.execPath, [group]).status),
    [0, 1, 1],
  );
});

test("a failed test reports the logs of its members, and not an earlier test's", async () => {
  await using directory = await TemporaryDirectory.create();
  const file = join(directory.path, 'members.mjs');
  writeFileSync(
    file,
    `import { rmSync, writeFileSync } from 'node:fs';
    import { test } from 'node:test';
    import { followLog } from ${JSON.stringify(import.meta.resolve('../system/harness/member-logs.ts'))};
    for (const end of ['passes', 'fails']) {
      test(end, () => {
        const log = import.meta.dirname + '/' + end + '.log';
        writeFileSync(log, 'the member of a test that ' + end);
        followLog(log)();
        rmSync(log);
        if (end === 'fails') throw new Error('wrong');
      });
    }`,
  );
  const groups = join(directory.path, 'groups');
  const [group = ''] = writeGroups([[file]], groups);
  const env = { ...process.env, NODE_TEST_CONTEXT: '' };
  const { stdout } = spawnSync(process.execPath, [group], { env, encoding: 'utf8' });
  assert.match(stdout, /the member of a test that fails/);
  assert.doesNotMatch(stdout, /the member of a test that passes/);
  assert.match(fileTimes(groups).join('\n'), /^ +[\d.]+ s of CPU +[\d.]+ s {2}.*members\.mjs$/);
});

test('a property gets the same cases in every run, unless a variable names another seed', async () => {
  await using directory = await TemporaryDirectory.create();
  const file = join(directory.path, 'property.mjs');
  writeFileSync(
    file,
    `import fc from ${JSON.stringify(import.meta.resolve('fast-check'))};
    const cases = [];
    fc.assert(fc.property(fc.nat(), (number) => void cases.push(number)));
    console.error(cases.join());`,
  );
  const [group = ''] = writeGroups([[file]], join(directory.path, 'groups'));
  const casesWith = (seed?: string): string => {
    const env = { ...process.env, QUORATE_PROPERTY_SEED: seed };
    return spawnSync(process.execPath, [group], { env, encoding: 'utf8' }).stderr;
  };
  const cases = casesWith();
  assert.match(cases, /^(\d+,){99}\d+$/m);
  assert.equal(casesWith(), cases);
  assert.notEqual(casesWith('2'), cases);
  assert.match(casesWith(''), /QUORATE_PROPERTY_SEED must be an integer/);
});

test('the CPU time includes that of child processes', { skip: process.platform !== 'linux' }, () => {
  const [before, own] = [timesSoFar(), process.cpuUsage()];
  spawnSync(process.execPath, ['--eval', 'while (process.cpuUsage().user < 100_000);']);
  const { user, system } = process.cpuUsage(own);
  assert(timesSoFar().cpuMs - before.cpuMs - (user + system) / 1000 >= 80);
});
