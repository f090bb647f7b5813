import { LessonProgress } from '../lessons/lesson-progress.ts';
import { lessons } from '../lessons/lessons.ts';
import { Run } from '../simulation/run.ts';
import { fromQuery, type Scenario, toQuery } from '../simulation/scenario.ts';
import { tellStory } from '../stories/telling.ts';
import { RunPlayback } from './run-playback.ts';
import { StoryPlayback } from './story-playback.ts';

/** The texts of the stories, by name. */
export type Stories = ReadonlyMap<string, string>;

/** What the page shows. The address of the page says it, so that people can share it. */
export type Show =
  | { readonly kind: 'free'; readonly scenario: Scenario; readonly playback: RunPlayback }
  | { readonly kind: 'lesson'; readonly progress: LessonProgress; readonly playback: RunPlayback }
  | { readonly kind: 'story'; readonly name: string; readonly playback: StoryPlayback };

export function openFreePlay(scenario: Scenario): Show {
  return { kind: 'free', scenario, playback: new RunPlayback(new Run(scenario)) };
}

/** Opens a lesson, or returns null if there is none with this name. */
export function openLesson(name: string): Show | null {
  const lesson = lessons.find((each) => each.name === name);
  if (lesson === undefined) {
    return null;
  }
  const progress = new LessonProgress(lesson);
  return { kind: 'lesson', progress, playback: new RunPlayback(progress.run, progress) };
}

/** Opens a story, or returns null if there is none with this name. */
export function openStory(stories: Stories, name: string): Show | null {
  const text = stories.get(name);
  return text === undefined ? null : { kind: 'story', name, playback: new StoryPlayback(tellStory(text)) };
}

/** The same show at its start, without what the person has done to it. */
export function reopen(show: Show): Show | null {
  switch (show.kind) {
    case 'free':
      return openFreePlay(show.scenario);
    case 'lesson':
      return openLesson(show.progress.lesson.name);
    case 'story':
      show.playback.goTo(0);
      return show;
  }
}

/** Opens what an address asks for, and the first lesson without a wish. `faults` says what made no sense. */
export function openAddress(
  query: URLSearchParams,
  stories: Stories,
): { readonly show: Show; readonly faults: readonly string[] } {
  const lesson = query.get('lesson');
  const story = query.get('story');
  const wanted = story !== null ? openStory(stories, story) : lesson !== null ? openLesson(lesson) : null;
  if (wanted !== null) {
    return { show: wanted, faults: [] };
  }
  const { scenario, faults } = fromQuery(query);
  const unknown = [
    ...(story === null ? [] : [`there is no story "${story}"`]),
    ...(lesson === null ? [] : [`there is no lesson "${lesson}"`]),
  ];
  const first = query.size === 0 ? openLesson(lessons[0]?.name ?? '') : null;
  return { show: first ?? openFreePlay(scenario), faults: [...unknown, ...faults] };
}

/** The address of a show, without the path. */
export function addressOf(show: Show): string {
  switch (show.kind) {
    case 'free':
      return `?${toQuery(show.scenario)}`;
    case 'lesson':
      return `?lesson=${show.progress.lesson.name}`;
    case 'story':
      return `?story=${show.name}`;
  }
}
