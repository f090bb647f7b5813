import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { cgroupLimitBytes, ulimitBytes } from './memory-limit.ts';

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

test('the lowest limit of a cgroup and its parents counts', (context) => {
  const mount = mkdtempSync(join(tmpdir(), 'quorate-cgroups-'));
  context.after(() => rmSync(mount, { recursive: true }));
  for (const [path, content] of Object.entries({
    'memory.max': 900,
    'a.slice/memory.max': 500,
    'a.slice/b.slice/memory.max': 'max',
    'a.slice/b.slice/own/memory.max': 700,
    'throttled/memory.high': 300,
    'memory/memory.stat': 'cache 1\nhierarchical_memory_limit 800\nhierarchical_memsw_limit 2',
    'memory/own/memory.stat': 'hierarchical_memory_limit 400',
  })) {
    mkdirSync(dirname(join(mount, path)), { recursive: true });
    writeFileSync(join(mount, path), `${content}\n`);
  }
  for (const [membership, limit] of [
    ['0::/a.slice/b.slice/own\n', 500],
    ['0::/throttled/own\n', 300],
    ['0::/\n', 900],
    ['0::/../other\n', Infinity],
    ['4:memory:/own\n0::/\n', 400],
    ['4:memory:/docker/not-mounted\n', 800],
    ['', Infinity],
  ] as const)
    assert.equal(cgroupLimitBytes(membership, mount), limit, membership);
});
