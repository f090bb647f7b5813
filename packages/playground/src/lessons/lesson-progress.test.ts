import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { LessonProgress } from './lesson-progress.ts';
import { lessons } from './lessons.ts';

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
