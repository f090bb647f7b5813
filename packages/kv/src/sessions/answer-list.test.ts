import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { AnswerList } from './answer-list.ts';

test('answers are found and forgotten by their numbers, in whatever order they came', () => {
  const sequence = fc.nat(100);
  const step = fc.record({ sequence, isForgetting: fc.nat(9).map((number) => number === 0) });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
      const list = new AnswerList();
      let kept: number[] = [];
      for (const { sequence: number, isForgetting } of steps) {
        if (isForgetting) {
          const forgotten = kept.filter((each) => each < number);
          assert.deepEqual(
            list.takeBefore(number).map((answer) => answer.sequence),
            forgotten,
          );
          kept = kept.filter((each) => each >= number);
        } else if (!kept.includes(number)) {
          list.add({ sequence: number, nonce: number, outcome: null, dataBytes: 0 });
          kept = [...kept, number].toSorted((a, b) => a - b);
        }
        assert.equal(list.get(number)?.nonce, kept.includes(number) ? number : undefined);
        assert.deepEqual(
          list.all.map((answer) => answer.sequence),
          kept,
        );
      }
    }),
  );
});
