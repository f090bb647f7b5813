import assert from 'node:assert/strict';
import test from 'node:test';
import { parseMemberUrl } from './start-arguments.ts';

test('the URL of a member may spell its IPv6 address in any way', () => {
  for (const host of ['[::1]', '[::0001]', '[0:0:0:0:0:0:0:1]'])
    assert.equal(parseMemberUrl(`https://${host}:2380`)?.origin, 'https://[::1]:2380');
  for (const text of ['https://[::0001]', 'https://[::0001]:2380/path', 'https://[::g]:2380'])
    assert.equal(parseMemberUrl(text), null);
});
