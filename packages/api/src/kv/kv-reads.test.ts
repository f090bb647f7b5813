import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kvService, PutRequest, RangeRequest, RangeResponse } from '@quorate/protocol';
import { ManualClock } from '@quorate/replica/testing';
import { soloApi } from '../testing/solo-api.ts';
import { SoloMember } from '../testing/solo-member.ts';

test('a range has the same response decoded, encoded and in parts, and only a plain list comes in parts', async () => {
  const member = new SoloMember(new ManualClock());
  member.historyId = 77n;
  for (let number = 100; number < 140; number += 1) {
    const put = PutRequest.create({ key: Buffer.from(`k/${number}`), value: Buffer.alloc(number, number) });
    await member.propose({ $case: 'put', put }, { deadlineMs: 1_000 });
  }
  const range = soloApi(member).methods.get(kvService.methods.range.path);
  const call = {
    timeoutMs: null,
    signal: new AbortController().signal,
    connection: {},
    metadata: (name) => (name.includes('history') ? '' : null),
  };
  const plain = [
    {},
    { limit: 3 },
    { revision: 5 },
    { revision: 1 },
    { sortOrder: 1 },
    { sortOrder: 2, limit: 3 },
    { rangeEnd: Buffer.from('a') },
  ];
  const others = [
    { keysOnly: true },
    { countOnly: true },
    { sortOrder: 2, sortTarget: 1 },
    { minModRevision: 9 },
    { rangeEnd: Buffer.of() },
  ];
  for (const options of [...plain, ...others]) {
    const request = RangeRequest.create({
      key: Buffer.from('k/110'),
      rangeEnd: Buffer.from('k0'),
      ...options,
    });
    const bytes = RangeRequest.encode(request).finish();
    const decoded = await range.call(request, call);
    assert.equal(decoded.header.historyId, 77n);
    const expected = RangeResponse.encode(decoded).finish();
    // This also compares the prototypes: an embedded client would pass a Buffer on to its program.
    assert.deepEqual(await range.invoke(bytes, call), expected);
    const parts = await range.invokeInParts(bytes, call);
    assert.equal(Array.isArray(parts), plain.includes(options));
    assert(Buffer.concat([parts].flat()).equals(expected));
  }
});
