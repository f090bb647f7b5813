import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ulimitBytes } from './memory-limit.ts';

const mib = 1024 * 1024;
const status = 'VmSize:\t    1228800 kB\nRssAnon:\t      51200 kB\nVmData:\t     614400 kB\n';

function limits(data: number | 'unlimited', addresses: number | 'unlimited'): string {
  return `Max data size       ${data}      unlimited    bytes\nMax address space   ${addresses}    unlimited    bytes\n`;
}

test('what is reserved and not touched is missing from a limit of ulimit', () => {
  assert.equal(ulimitBytes(limits(1_000 * mib, 'unlimited'), status), 386 * mib);
  assert.equal(ulimitBytes(limits(1_000 * mib, 1_300 * mib), status), 86 * mib);
  assert.equal(ulimitBytes(limits('unlimited', 'unlimited'), status), Infinity);
  assert.equal(ulimitBytes('', ''), Infinity);
});
