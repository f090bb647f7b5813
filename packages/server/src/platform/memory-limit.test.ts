import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ulimitBytes } from './memory-limit.ts';

const status = 'VmSize:\t    1200 kB\nRssAnon:\t      50 kB\nVmData:\t     600 kB\n';

function limits(data: number | 'unlimited', addresses: number | 'unlimited'): string {
  return `Max data size       ${data}      unlimited    bytes\nMax address space   ${addresses}    unlimited    bytes\n`;
}

test('what is reserved and not touched is missing from a limit of ulimit', () => {
  assert.equal(ulimitBytes(limits(1_000 * 1024, 'unlimited'), status), 450 * 1024);
  assert.equal(ulimitBytes(limits(1_000 * 1024, 1_300 * 1024), status), 150 * 1024);
  assert.equal(ulimitBytes(limits('unlimited', 'unlimited'), status), Infinity);
  assert.equal(ulimitBytes('', ''), Infinity);
});
