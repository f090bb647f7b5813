import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LockoutError } from '@quorate/backup/etcd-export';
import { silentLogger } from '@quorate/replica/testing';
import { streamEtcdDatabase } from './export-stream.ts';

test('an export that would lock everybody out is a failed precondition', async () => {
  const content = (): never => {
    throw new LockoutError(['root']);
  };
  await assert.rejects(streamEtcdDatabase(content, silentLogger).next(), { status: 'failed-precondition' });
});
