import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { dueness, recordPassed } from './extra-records.ts';
import { causeOf, changedSince, extraTopics, testFilesOf } from './extra-topics.ts';
import { groupsOf } from './groups.ts';

const root = join(import.meta.dirname, '../..');

test('a change calls for the topics that it can break', () => {
  for (const [path, names] of [
    ['release/stage.ts', ['packaging', 'first-page', 'neighbours', 'windows']],
    ['packages/protocol/src/runtime/start-worker.ts', ['packaging', 'neighbours']],
    ['packages/kv/src/engine/read-thread.ts', ['neighbours']],
    ['deploy/debian/build.ts', ['packaging']],
    ['packages/kv/package.json', ['packaging']],
    ['deploy/helm/quorate/.helmignore', ['kubernetes']],
    ['tests/deploy/chart.long.test.ts', ['kubernetes']],
    ['examples/nestjs-service/package.json', ['frameworks']],
    ['packages/adapters/src/bullmq/runner/commit.ts', ['frameworks']],
    ['packages/grpc/src/index.ts', ['judges']],
    ['packages/grpc/src/index.test.ts', []],
    ['docs/.vitepress/navigation.ts', ['browser']],
    ['packages/raft/src/core.ts', ['model-checkers']],
    ['packages/simulator/src/checkers/access-decisions.ts', ['simulator']],
    ['packages/replica/src/membership/admission.ts', ['kubernetes']],
    ['packages/cli/src/doctor/agreement-checks.ts', ['kubernetes']],
    ['packages/kv/src/apply/command-answer.ts', ['judges']],
    ['packages/api/src/watch/bookmark-timer.ts', ['judges']],
    ['packages/server/src/fronts/gateway/answer-writer.ts', ['browser']],
    ['packages/admin/src/findings/settings.ts', ['browser']],
    ['packages/text/src/advice-terms.ts', ['browser']],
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

test('each file of a topic has a process of its own, so that its failure spoils no other record', () => {
  const groups = groupsOf(extraTopics.flatMap((topic) => testFilesOf(topic, root)));
  assert.deepEqual(
    groups.filter((files) => files.length > 1),
    [],
  );
});

/** Makes a git repository in the directory. `commit` commits every file, and returns the hash. */
function repositoryIn(path) {
  const settings = ['user.name=Test', 'user.email=test@example.com', 'commit.gpgsign=false'];
  const git = (...args) =>
    execFileSync('git', [...settings.flatMap((setting) => ['-c', setting]), ...args], {
      cwd: path,
      encoding: 'utf8',
    });
  git('init', '--quiet');
  return {
    write: (name, text) => writeFileSync(join(path, name), text),
    commit: () => [git('add', '--all'), git('commit', '--message=all'), git('rev-parse', 'HEAD')][2].trim(),
  };
}

test('committed, uncommitted, new and renamed files count as changed', async () => {
  await using directory = await TemporaryDirectory.create();
  const { write, commit } = repositoryIn(directory.path);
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

test('a topic is recorded if all its files have passed on a commit, and is due again when its source changes', async () => {
  await using directory = await TemporaryDirectory.create();
  const { write, commit } = repositoryIn(directory.path);
  const topics = ['a', 'b'].map((name) => ({ name, tests: [`${name}?.test.ts`], sources: [`${name}.ts`] }));
  const due = () => topics.filter((topic) => dueness(topic, directory.path).isDue).map(({ name }) => name);
  const record = (hash, ...files) => recordPassed(topics, files, hash, directory.path);
  for (const name of ['a.ts', 'a1.test.ts', 'b.ts', 'b1.test.ts', 'b2.test.ts']) write(name, '');
  const first = commit();
  assert.deepEqual(due(), ['a', 'b']);

  record(first, 'a1.test.ts', 'b1.test.ts');
  assert.deepEqual(due(), ['b']);
  record(first, 'b1.test.ts', 'b2.test.ts');
  assert.deepEqual(due(), []);

  write('a.ts', 'changed');
  const second = commit();
  assert.deepEqual(due(), ['a']);
  write('uncommitted', '');
  assert.match(record(second, 'a1.test.ts'), /the checkout differs/);
  assert.deepEqual(due(), ['a']);

  write('.ci/passed/b', '0'.repeat(40));
  assert.deepEqual(due(), ['a', 'b']);
});
