import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { causeOf, changedSince, extraTopics } from './extra-topics.ts';

const root = join(import.meta.dirname, '../..');

test('a change calls for the topics that it can break', () => {
  for (const [path, names] of [
    ['release/stage.ts', ['packaging', 'Windows']],
    ['deploy/debian/build.ts', ['packaging']],
    ['packages/kv/package.json', ['packaging']],
    ['deploy/helm/quorate/.helmignore', ['Kubernetes']],
    ['tests/deploy/chart.long.test.ts', ['Kubernetes']],
    ['packages/grpc/src/index.ts', ['outside judges']],
    ['packages/grpc/src/index.test.ts', []],
    ['docs/.vitepress/navigation.ts', ['browser']],
    ['packages/raft/src/core.ts', ['model checkers']],
    ['packages/replica/src/driver/driver.ts', []],
  ]) {
    const due = extraTopics.filter((topic) => causeOf(topic, ['LICENSE', path]) === path);
    assert.deepEqual(
      due.map(({ name }) => name),
      names,
      path,
    );
  }
});

test('every pattern of the topics names a file', () => {
  const patterns = extraTopics.flatMap(({ tests, sources }) => [...tests, ...sources]);
  assert.deepEqual(
    patterns.filter((pattern) => globSync(pattern, { cwd: root }).length === 0),
    [],
  );
});

test('committed, uncommitted, new and renamed files count as changed', async () => {
  await using directory = await TemporaryDirectory.create();
  const settings = [
    '-c',
    'user.name=Test',
    '-c',
    'user.email=test@example.com',
    '-c',
    'commit.gpgsign=false',
  ];
  const git = (...args) =>
    execFileSync('git', [...settings, ...args], { cwd: directory.path, encoding: 'utf8' });
  const write = (name, text) => writeFileSync(join(directory.path, name), text);
  const commit = () =>
    [git('add', '--all'), git('commit', '--message=all'), git('rev-parse', 'HEAD')][2].trim();
  git('init', '--quiet');
  for (const name of ['same', 'committed', 'edited', 'moved']) write(name, name);
  const recorded = commit();
  write('committed', 'other');
  renameSync(join(directory.path, 'moved'), join(directory.path, 'renamed'));
  commit();
  write('edited', 'other');
  write('new', '');
  assert.deepEqual(changedSince(recorded, directory.path)?.sort(), [
    'committed',
    'edited',
    'moved',
    'new',
    'renamed',
  ]);
  assert.equal(changedSince('0'.repeat(40), directory.path), null);
});
