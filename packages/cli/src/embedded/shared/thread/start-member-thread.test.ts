import assert from 'node:assert/strict';
import { test } from 'node:test';
import { memberFlags } from './start-member-thread.ts';

test("the thread gets the flags that find the member's code, and no preloads", () => {
  const words =
    '--import ./agent.js -r dotenv -C a --conditions b --conditions=c --watch --max-old-space-size=99 --tls-min-v1.3';
  assert.deepEqual(memberFlags(words.split(' ')), [
    '--conditions=a',
    '--conditions=b',
    '--conditions=c',
    '--tls-min-v1.3',
  ]);
});
