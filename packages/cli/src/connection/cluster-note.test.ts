import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { noteCluster } from './cluster-note.ts';
import { endpointsOf } from './connection.ts';
import type { Context } from '../context.ts';

const root = mkdtempSync(join(tmpdir(), 'quorate-note-'));
test.after(() => rmSync(root, { recursive: true }));

const at = (directory: string, variables = {}) =>
  ({ directory: join(root, directory), environment: { HOME: root, ...variables } }) as unknown as Context;
const data = join(root, 'project/quorate-data');
const { pid } = process;

test('a cluster with the default port is found from every directory, while it runs', () => {
  {
    using _note = noteCluster({ pid, clientPorts: [2379, 22379], tls: false }, data, at('project'));
    assert.equal(endpointsOf({}, at('elsewhere')), '127.0.0.1:2379,127.0.0.1:22379');
    assert.equal(endpointsOf({}, at('project', { QUORATE_ENDPOINTS: 'a:1' })), 'a:1');
    assert.equal(endpointsOf({ endpoints: 'b:1' }, at('project')), 'b:1');
  }
  assert.equal(endpointsOf({}, at('elsewhere')), '127.0.0.1:2379');
  assert.equal(endpointsOf({}, at('project')), '127.0.0.1:2379');
});

test('a cluster with other ports is found only beside its data', () => {
  using _note = noteCluster({ pid, clientPorts: [4000, 4002], tls: true }, data, at('project'));
  assert.equal(endpointsOf({}, at('project')), 'https://127.0.0.1:4000,https://127.0.0.1:4002');
  assert.equal(endpointsOf({}, at('elsewhere')), '127.0.0.1:2379');
});

test('a note is void if its process has ended, if it is cut, or if it names a host', () => {
  const ended = spawnSync(process.execPath, ['--version']).pid;
  const notes = [
    JSON.stringify({ pid: ended, clientPorts: [4000], tls: false }),
    JSON.stringify({ pid, clientPorts: ['1,example.invalid:2379'], tls: false }),
    '{"pid":',
  ];
  mkdirSync(data, { recursive: true });
  for (const note of notes) {
    writeFileSync(join(data, 'running.json'), note);
    assert.equal(endpointsOf({}, at('project')), '127.0.0.1:2379', note);
  }
});
