import type { JSX } from 'preact';
import { lessons } from '../lessons/lessons.ts';
import type { Show, Stories } from '../playback/show.ts';
import { defaultScenario, type Scenario } from '../simulation/scenario.ts';

type ChooserProps = {
  readonly show: Show;
  readonly stories: Stories;
  readonly onLesson: (name: string) => void;
  readonly onStory: (name: string) => void;
  readonly onFreePlay: (scenario: Scenario) => void;
};

/** Chooses between lessons, stories and a cluster of one's own. */
export function Chooser({ show, stories, onLesson, onStory, onFreePlay }: ChooserProps): JSX.Element {
  const value =
    show.kind === 'lesson'
      ? `lesson ${show.progress.lesson.name}`
      : show.kind === 'story'
        ? `story ${show.name}`
        : 'free';
  const choose = (choice: string): void => {
    const [kind = '', name = ''] = choice.split(' ');
    if (kind === 'lesson') {
      onLesson(name);
    } else if (kind === 'story') {
      onStory(name);
    } else {
      onFreePlay(defaultScenario);
    }
  };
  return (
    <label class="chooser">
      <span>Show</span>
      <select value={value} onChange={(event) => choose(event.currentTarget.value)}>
        <option value="free">A cluster of your own</option>
        <optgroup label="Lessons">
          {lessons.map(({ name, title }, position) => (
            <option key={name} value={`lesson ${name}`}>
              {position + 1}. {title}
            </option>
          ))}
        </optgroup>
        <optgroup label="Stories from the tests">
          {[...stories.keys()].map((name) => (
            <option key={name} value={`story ${name}`}>
              {titleOf(name)}
            </option>
          ))}
        </optgroup>
      </select>
    </label>
  );
}

/** `leader-dies` -> `Leader dies` */
function titleOf(name: string): string {
  return name.charAt(0).toUpperCase() + name.slice(1).replaceAll('-', ' ');
}
