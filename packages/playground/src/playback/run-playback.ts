import type { LessonProgress } from '../lessons/lesson-progress.ts';
import type { Picture } from '../picture/picture.ts';
import { drawSimulation } from '../picture/run-picture.ts';
import type { Action } from '../simulation/action.ts';
import type { Happening } from '../simulation/happening.ts';
import { type Run, runMaxMs } from '../simulation/run.ts';
import type { Playback } from './playback.ts';

/** Plays a run, with or without a lesson around it. */
export class RunPlayback implements Playback {
  readonly run: Run;
  readonly progress: LessonProgress | null;
  /** Simulated time is whole milliseconds. The rest waits here. */
  #restMs = 0;

  constructor(run: Run, progress: LessonProgress | null = null) {
    this.run = run;
    this.progress = progress;
  }

  get nowMs(): number {
    return this.run.nowMs;
  }

  get endMs(): number {
    return this.run.endMs;
  }

  get isOver(): boolean {
    return this.nowMs >= runMaxMs;
  }

  get record(): readonly Happening[] {
    return this.run.record;
  }

  picture(): Picture {
    return drawSimulation(this.run.simulation);
  }

  advance(ms: number): boolean {
    const pace = this.progress?.isStepBegun === true ? (this.progress.step?.pace ?? 1) : 1;
    this.#restMs += ms * pace;
    const wholeMs = Math.floor(this.#restMs);
    this.#restMs -= wholeMs;
    return this.#advance(this.nowMs + wholeMs, () => false);
  }

  goTo(atMs: number): void {
    this.run.goTo(Math.round(atMs));
  }

  stepForward(): boolean {
    const before = this.run.visibleChanges;
    return this.#advance(runMaxMs, () => this.run.visibleChanges !== before);
  }

  stepBack(): void {
    this.run.stepBack();
  }

  act(action: Action): void {
    if (this.progress === null) {
      this.run.act(action);
    } else {
      this.progress.act(action);
    }
  }

  #advance(untilMs: number, isEnough: () => boolean): boolean {
    if (this.progress !== null) {
      return this.progress.advance(untilMs, isEnough);
    }
    this.run.advance(untilMs, isEnough);
    return false;
  }
}
