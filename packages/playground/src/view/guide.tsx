import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import type { LessonProgress } from '../lessons/lesson-progress.ts';
import type { StoryPlayback } from '../playback/story-playback.ts';
import { runMaxMs } from '../simulation/run.ts';
import type { Passage } from '../stories/telling.ts';

type LessonProps = {
  readonly progress: LessonProgress;
  readonly isPlaying: boolean;
  readonly onBegin: () => void;
  readonly onAgain: () => void;
  /** Null in the last lesson. */
  readonly onNext: (() => void) | null;
};

/** What a lesson says about the picture, and the button that goes on. */
export function LessonCard({ progress, isPlaying, onBegin, onAgain, onNext }: LessonProps): JSX.Element {
  const { lesson, position, step, isStepBegun, isLeft } = progress;
  const isBlocked = progress.run.nowMs >= runMaxMs || (isStepBegun ? isPlaying : !progress.canBegin);
  return (
    <section class="panel guide" aria-label="Lesson">
      <p class="quiet">
        Lesson, {step === null ? 'the end' : `step ${position + 1} of ${lesson.steps.length}`}
      </p>
      <h2>{lesson.title}</h2>
      <p class="text" aria-live="polite">
        {step?.text ?? lesson.end}
      </p>
      {isLeft && <p class="quiet">You have changed the run, so the picture may differ from this text.</p>}
      {!isStepBegun && !progress.canBegin && <p class="quiet">This step cannot begin yet. Press Play.</p>}
      <p class="buttons">
        {step !== null && (
          <button type="button" class="strong next" disabled={isBlocked} onClick={onBegin}>
            {isStepBegun ? (isPlaying ? 'Watch the picture …' : 'Go on') : step.button}
          </button>
        )}
        {step === null && onNext !== null && (
          <button type="button" class="strong" onClick={onNext}>
            Next lesson
          </button>
        )}
        <button type="button" onClick={onAgain}>
          Start again
        </button>
      </p>
    </section>
  );
}

/** The text of a story, which its playback follows. */
export function StoryCard({
  playback,
  onPassage,
}: {
  readonly playback: StoryPlayback;
  readonly onPassage: (passage: number) => void;
}): JSX.Element {
  const current = useRef<HTMLLIElement>(null);
  const { passage: position } = playback;
  useEffect(() => {
    const line = current.current;
    line?.parentElement?.scrollTo({ top: line.offsetTop - 80 });
  }, [position]);
  return (
    <section class="panel guide story" aria-label="Story">
      <p class="quiet">A story that the tests of the store check. Play it, or click on a line.</p>
      <ol>
        {playback.passages.map((passage, index) => (
          <li
            key={index}
            ref={index === position ? current : null}
            class={index === position ? 'current' : ''}
          >
            <button type="button" aria-current={index === position} onClick={() => onPassage(index)}>
              <PassageText passage={passage} isTold={index <= position} />
            </button>
          </li>
        ))}
      </ol>
    </section>
  );
}

function PassageText({
  passage,
  isTold,
}: {
  readonly passage: Passage;
  readonly isTold: boolean;
}): JSX.Element {
  if (passage.kind === 'prose') {
    return <span>{passage.text}</span>;
  }
  return (
    <>
      <code>{passage.text}</code>
      {isTold && passage.effects.length > 0 && <code class="effects">{passage.effects.join('\n')}</code>}
    </>
  );
}
