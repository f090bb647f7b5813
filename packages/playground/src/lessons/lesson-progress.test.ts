import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { replication } from './basics.ts';
import { LessonProgress } from './lesson-progress.ts';
import { lessons } from './lessons.ts';
import { leaderOf } from './situation.ts';

/** Presses the button of the current step, and lets time run until the step is done. */
function takeStep(progress: LessonProgress): void {
  const before = progress.position;
  progress.begin();
  assert(progress.isStepBegun);
  assert(progress.advance(progress.run.nowMs + 60_000), `step ${before + 1} comes to its end`);
  assert.equal(progress.position, before + 1);
}

describe('the lesson', () => {
  for (const lesson of lessons) {
    test(`"${lesson.title}" runs to its end`, () => {
      const progress = new LessonProgress(lesson);
      for (const { text } of lesson.steps) {
        assert.equal(progress.step?.text, text);
        takeStep(progress);
      }
      assert.equal(progress.step, null);
      // The texts speak of the first candidate that wins, and would be wrong after a split vote.
      const lost = progress.run.record.filter(
        (each) =>
          each.kind === 'event' && each.event.type === 'role-changed' && each.event.reason.startsWith('lost'),
      );
      assert.deepEqual(lost, []);
    });
  }
});

test('a lesson goes back with its run', () => {
  const [lesson] = lessons;
  assert(lesson !== undefined);
  const progress = new LessonProgress(lesson);
  takeStep(progress);
  const firstMs = progress.run.nowMs;
  takeStep(progress);
  progress.run.goTo(firstMs);
  assert.equal(progress.position, 1);
  assert.equal(progress.isStepBegun, true);
  progress.run.goTo(firstMs - 1);
  assert.equal(progress.position, 0);
  assert(progress.advance(firstMs + 60_000), 'it stops where the step was done before');
  assert.equal(progress.run.nowMs, firstMs);
  takeStep(progress);
});

test('time that passes takes the current step, so no text outlives its picture', () => {
  for (const lesson of lessons) {
    const [clicked, played] = [new LessonProgress(lesson), new LessonProgress(lesson)];
    const startMs = played.run.nowMs;
    if (startMs > 0) {
      played.run.goTo(0);
      assert.equal(played.canBegin, false);
      assert(played.advance(60_000));
      assert.equal(played.run.nowMs, startMs);
    }
    while (clicked.step !== null) {
      takeStep(clicked);
      assert(played.advance(60_000));
    }
    assert.deepEqual(played.run.record, clicked.run.record);
    assert.equal(played.isLeft, false);
  }
});

test('a lesson knows that its run was changed, and waits for a leader that its step needs', () => {
  const progress = new LessonProgress(replication);
  progress.act({ type: 'kill', member: leaderOf(progress.run.simulation) });
  progress.begin();
  assert.deepEqual([progress.isLeft, progress.canBegin, progress.isStepBegun], [true, false, false]);
  progress.advance(progress.run.nowMs + 5000);
  assert.deepEqual([progress.canBegin, progress.isStepBegun], [true, false]);
});

test('a step goes on when the leader that it watches is killed', () => {
  const progress = new LessonProgress(replication);
  takeStep(progress);
  progress.begin();
  progress.act({ type: 'kill', member: leaderOf(progress.run.simulation) });
  assert(progress.advance(60_000));
});
