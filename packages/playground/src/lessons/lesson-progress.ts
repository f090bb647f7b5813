import type { Action } from '../simulation/action.ts';
import { Run, runMaxMs } from '../simulation/run.ts';
import type { Lesson, LessonStep } from './lesson.ts';

/** A lesson that is being taken. Where it stands depends on the current time of its run, so it can go back. */
export class LessonProgress {
  readonly lesson: Lesson;
  readonly run: Run;
  /** When each step was begun by its button, and when it was done. */
  #begun: number[] = [];
  #done: number[] = [];
  readonly #startMs: number;
  /** When the person first did something of their own. */
  #leftMs = Infinity;

  constructor(lesson: Lesson) {
    this.lesson = lesson;
    this.run = new Run(lesson.scenario);
    if (!lesson.beginsWhen(this.run.simulation)) {
      this.run.advance(runMaxMs, () => lesson.beginsWhen(this.run.simulation));
    }
    this.#startMs = this.run.nowMs;
  }

  /** How many steps are done. */
  get position(): number {
    return this.#done.filter((atMs) => atMs <= this.run.nowMs).length;
  }

  /** The current step, or null at the end. */
  get step(): LessonStep | null {
    return this.lesson.steps[this.position] ?? null;
  }

  /** Whether the button of the current step was pressed. */
  get isStepBegun(): boolean {
    return this.#begun.filter((atMs) => atMs <= this.run.nowMs).length > this.position;
  }

  /** Whether the texts may no longer fit the picture, because the person has changed the run. */
  get isLeft(): boolean {
    return this.#leftMs <= this.run.nowMs;
  }

  /** Whether the current step can begin now. It cannot before the lesson's start, or if it needs a leader and nobody leads. */
  get canBegin(): boolean {
    const actions = this.step?.actions(this.run.simulation) ?? [];
    return this.run.nowMs >= this.#startMs && !actions.some((each) => 'member' in each && each.member === 0);
  }

  /** Does what the button of the current step says. */
  begin(): void {
    const { step } = this;
    if (step !== null && !this.isStepBegun && this.canBegin) {
      const actions = step.actions(this.run.simulation);
      this.#forgetFuture();
      this.#begun.push(this.run.nowMs);
      actions.forEach((action) => this.run.act(action));
    }
  }

  /** Does something of one's own. */
  act(action: Action): void {
    this.#forgetFuture();
    this.#leftMs = Math.min(this.#leftMs, this.run.nowMs);
    this.run.act(action);
  }

  /** Lets time pass up to `untilMs` or until `isEnough`, but not beyond the end of the step. Returns whether it is done. */
  advance(untilMs: number, isEnough: () => boolean = () => false): boolean {
    if (this.run.nowMs < this.#startMs && !this.isLeft) {
      this.run.advance(Math.min(untilMs, this.#startMs), isEnough);
      return this.run.nowMs >= this.#startMs;
    }
    if (!this.isLeft) {
      // The texts hold only if no time passes between two steps.
      this.begin();
    }
    const { position, step } = this;
    if (step === null || !this.isStepBegun) {
      this.run.advance(untilMs, isEnough);
      return false;
    }
    const knownMs = this.#done[position];
    if (knownMs !== undefined) {
      this.run.advance(Math.min(untilMs, knownMs), isEnough);
      return this.run.nowMs >= knownMs;
    }
    let isDone = false;
    this.run.advance(untilMs, () => {
      isDone = step.until(this.run.simulation);
      return isDone || isEnough();
    });
    if (isDone) {
      this.#done.push(this.run.nowMs);
    }
    return isDone;
  }

  #forgetFuture(): void {
    const { nowMs } = this.run;
    this.#begun = this.#begun.filter((atMs) => atMs <= nowMs);
    this.#done = this.#done.filter((atMs) => atMs <= nowMs);
    this.#leftMs = this.isLeft ? this.#leftMs : Infinity;
  }
}
