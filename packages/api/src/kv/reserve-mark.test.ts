import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TxnRequest } from '@quorate/protocol';
import { normalizeReserveMark } from './reserve-mark.ts';

/** A transaction with this mark, and with marks in the nested transactions of both branches. */
function marked(reserveLevel: number | undefined, nestedLevel: number | undefined): TxnRequest {
  const nest = (success) => [
    {
      request: { $case: 'requestTxn', requestTxn: TxnRequest.create({ reserveLevel: nestedLevel, success }) },
    },
  ];
  return TxnRequest.create({ reserveLevel, success: nest([]), failure: nest(nest([])) });
}

test('the log gets only the outermost mark, at most 2, and none below cluster version 7', () => {
  for (const [current, sent, logged] of [
    [6, 2, undefined],
    [6, 0, undefined],
    [7, undefined, undefined],
    [7, 0, undefined],
    [7, 1, 1],
    [7, 2 ** 32 - 1, 2],
  ]) {
    const request = marked(sent, 2);
    normalizeReserveMark({ clusterVersion: { current } }, request);
    assert.deepEqual(
      TxnRequest.encode(request).finish(),
      TxnRequest.encode(marked(logged, undefined)).finish(),
    );
  }
});
