import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KeptCopies } from './kept-copies.ts';
import { type Holding, OneTimeline } from './one-timeline.ts';

function checkers(): { timelines: OneTimeline; copies: KeptCopies; found: string[] } {
  const found: string[] = [];
  const report = ({ explanation }: { explanation: string }): void => void found.push(explanation);
  const timelines = new OneTimeline(report);
  return { timelines, copies: new KeptCopies(report, 'v', timelines), found };
}

/** Each letter is a key. */
function holding(keys: string, historyId?: bigint, clusterId = 1n): Holding {
  return { who: 'n1', clusterId, historyId, keys: keys.split('') };
}

test('members may lag, and timelines may differ from their first write on', () => {
  const { timelines, found } = checkers();
  for (const each of [holding('abc', 1n), holding('a', 1n), holding('xy', 2n), holding('', 1n)])
    timelines.observe(each);
  assert.deepEqual(found, []);
});

test('a fork, a splice, and ids that disagree with the data are found', () => {
  const cases = [
    [holding('ad'), /has d where another member has b/],
    [holding('xb'), /has b, which follows a, after x/],
    [holding('x', 1n), /shows the id of what begins with a/],
    [holding('a', 2n), /shows another id/],
  ] as const;
  for (const [wrong, expected] of cases) {
    const { timelines, found } = checkers();
    timelines.observe(holding('ab', 1n));
    timelines.observe(wrong);
    assert.match(found.join(), expected);
  }
});

test('two restores share the restored keys and nothing else, and no member may lack those', () => {
  const { timelines, found } = checkers();
  timelines.observe(holding('abc'));
  timelines.restore(2n, ['a', 'b']);
  timelines.observe(holding('abx', 1n, 2n));
  timelines.observe(holding('aby', 2n, 2n));
  assert.deepEqual(found, []);
  timelines.observe(holding('x', 1n, 2n));
  assert.deepEqual(found, ['n1 lacks the restored key a']);
});

test('a read needs the writes of its own timeline that were acknowledged before it began', () => {
  const { timelines, found } = checkers();
  timelines.observe(holding('ab', 1n));
  for (const key of ['a', 'b']) timelines.acknowledge(key);
  timelines.observeRead(holding('a', 1n), 1);
  timelines.observeRead(holding('', 2n), 2);
  assert.deepEqual(found, []);
  timelines.observeRead(holding('a', 1n), 2);
  timelines.observeRead(holding('', 1n), 2);
  assert.match(found.join(), /without the acknowledged b.*without the acknowledged a/);
});

test('a volume may lose a write only if that is not acknowledged', () => {
  const losses: ((copies: KeptCopies) => void)[] = [
    (copies) => copies.append(5, new Map()),
    (copies) => copies.observe(5, []),
    (copies) => copies.replace(new Set(['x'])),
  ];
  for (const lose of losses) {
    for (const isAcknowledged of [false, true]) {
      const { timelines, copies, found } = checkers();
      copies.append(5, new Map([['a', { index: 5, term: 2 }]]));
      if (isAcknowledged) timelines.acknowledge('a');
      lose(copies);
      assert.equal(found.length, isAcknowledged ? 1 : 0);
    }
  }
});

test('a volume that is given up for its own timeline starts empty, and must get its writes again', () => {
  const { timelines, copies, found } = checkers();
  copies.append(5, new Map([['a', { index: 5, term: 2 }]]));
  timelines.acknowledge('a');
  copies.replace(new Set(['a']));
  copies.append(1, new Map());
  copies.observe(4, []);
  assert.deepEqual(found, []);
  copies.observe(5, []);
  assert.deepEqual(found, ['the volume v has lost a at index 5']);
});

test('the entry of a deposed leader is no copy of the write that was proposed again', () => {
  for (const [term, expected] of [
    [3, []],
    [2, ['the volume v overwrites a in its log']],
  ] as const) {
    const { timelines, copies, found } = checkers();
    copies.append(5, new Map([['a', { index: 5, term: 2 }]]));
    timelines.commit('a', { index: 5, term });
    timelines.acknowledge('a');
    copies.append(4, new Map());
    assert.deepEqual(found, expected);
  }
});
