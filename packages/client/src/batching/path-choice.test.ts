import assert from 'node:assert/strict';
import test from 'node:test';
import { ManualClock } from '../testing/manual-clock.ts';
import { type Path, PathChoice, Sample } from './path-choice.ts';

type Write = { readonly atMs: number; readonly path: Path };

/** A program that writes one value after the other. */
class Program {
  readonly clock = new ManualClock();
  readonly #choice = new PathChoice(this.clock);

  run(forMs: number, durationMs: (path: Path) => number, pauseMs = 0): Write[] {
    const writes: Write[] = [];
    for (const endMs = this.clock.nowMs() + forMs; this.clock.nowMs() < endMs; ) {
      const next = this.#choice.next();
      const sample = next instanceof Sample ? next : null;
      const path = next instanceof Sample ? next.path : next;
      writes.push({ atMs: this.clock.nowMs(), path });
      const ms = durationMs(path);
      sample?.begin();
      sample?.end(ms);
      this.clock.advance(ms + pauseMs);
    }
    return writes;
  }
}

const taking = (voters: number, leader: number) => (path: Path) => ({ voters, leader })[path];
const shareOf = (path: Path, writes: Write[]) =>
  writes.filter((each) => each.path === path).length / writes.length;
/** The paths outside of trials, which begin every four seconds. */
const chosenIn = (writes: Write[]) => [
  ...new Set(writes.flatMap(({ path, atMs }) => (atMs % 4_000 < 300 ? [] : path))),
];

test('a client takes the quicker path, tries the other rarely, and follows when they change places', () => {
  const program = new Program();
  for (const [quicker, durations] of [
    ['voters', taking(10, 20)],
    ['leader', taking(12, 8)],
    ['voters', taking(10, 20)],
  ] as const) {
    program.run(9_000, durations);
    const share = shareOf(quicker, program.run(20_000, durations));
    assert.ok(share > 0.97 && share < 1, `${share} of the writes go to the ${quicker}`);
  }
});

test('a client that writes rarely tries the slower path with few of its writes', () => {
  const share = shareOf('leader', new Program().run(1_000_000, taking(10, 20), 1_000));
  assert.ok(share > 0 && share < 0.04, String(share));
});

test('a client stays on its path while both are about equally quick', () => {
  for (const [path, before] of [
    ['voters', taking(8, 10)],
    ['leader', taking(11, 10)],
  ] as const) {
    const program = new Program();
    program.run(6_000, before);
    const writes = [8.3, 9.7, 8.3, 9.7, 8.3, 9.7].flatMap((ms) => program.run(4_000, taking(ms, 10)));
    assert.deepEqual(chosenIn(writes), [path]);
  }
});

test('a trial does not blame a path for the work that the other has left', () => {
  const program = new Program();
  let lastToVotersMs = 0;
  const durationMs = (path: Path): number => {
    if (path === 'leader') return program.clock.nowMs() - lastToVotersMs < 40 ? 40 : 10;
    lastToVotersMs = program.clock.nowMs();
    return 11;
  };
  program.run(6_000, durationMs);
  assert.deepEqual(chosenIn(program.run(8_000, durationMs)), ['leader']);
});

test('clients that began at different times make their trials together', () => {
  const trialsOf = (beganMs: number): number[] => {
    const program = new Program();
    program.clock.advance(beganMs);
    program.run(10_000 - beganMs, taking(10, 20));
    const writes = program.run(12_000, taking(10, 20));
    return writes.flatMap(({ atMs, path }) => (path === 'leader' ? atMs : []));
  };
  assert.equal(trialsOf(0).length, 18);
  assert.deepEqual(trialsOf(1_370), trialsOf(0));
});
