import type { JSX } from 'preact';
import { useEffect, useMemo, useReducer, useState } from 'preact/hooks';
import { lessons } from '../lessons/lessons.ts';
import type { MemberPicture, Picture } from '../picture/picture.ts';
import { Player } from '../playback/player.ts';
import {
  addressOf,
  openAddress,
  openFreePlay,
  openLesson,
  openStory,
  reopen,
  type Show,
  type Stories,
} from '../playback/show.ts';
import type { Action } from '../simulation/action.ts';
import { runMaxMs } from '../simulation/run.ts';
import { Chooser } from './chooser.tsx';
import { ClusterView } from './cluster-view.tsx';
import { LessonCard, StoryCard } from './guide.tsx';
import { Legend } from './legend.tsx';
import { LogsView } from './logs-view.tsx';
import { MemberPanel } from './member-panel.tsx';
import { MembersForm } from './members-form.tsx';
import { MessagePanel } from './message-panel.tsx';
import { RecordView } from './record-view.tsx';
import { ScenarioForm } from './scenario-form.tsx';
import { TimeControls } from './time-controls.tsx';

const wantsNoMotion = matchMedia('(prefers-reduced-motion: reduce)');
const runEndText = `A run ends after ${runMaxMs / 1000} simulated seconds. Go back in time, or play again from the start.`;
/** The documentation site has this page beside the playground, and `serve.ts` answers at the same address. */
const nilextGuide = '../guides/one-round-trip-writes.html';

/** The whole page. Everything on it follows from the show and its current time. */
export function App({ stories }: { readonly stories: Stories }): JSX.Element {
  const [, redraw] = useReducer((count: number) => count + 1, 0);
  const opened = useMemo(() => openAddress(new URLSearchParams(location.search), stories), []);
  const [show, setShow] = useState(opened.show);
  const [faults, setFaults] = useState(opened.faults);
  const player = useMemo(
    () =>
      new Player(
        opened.show.playback,
        () => wantsNoMotion.matches,
        () => redraw(null),
      ),
    [],
  );
  useKeys(player);
  const open = (next: Show | null): void => {
    if (next !== null) {
      player.replace(next.playback);
      history.replaceState(null, '', addressOf(next));
      setShow(next);
      setFaults([]);
    }
  };
  return (
    <>
      <header>
        <h1>Raft to play with</h1>
        <p>
          These members run the consensus core of Quorate, unchanged, in your browser. They have no{' '}
          <a href={nilextGuide} target="_blank">
            nilext mode
          </a>
          , in which a write takes one round trip.
        </p>
        <Chooser
          show={show}
          stories={stories}
          onLesson={(name) => open(openLesson(name))}
          onStory={(name) => open(openStory(stories, name))}
          onFreePlay={(scenario) => open(openFreePlay(scenario))}
        />
      </header>
      {faults.length > 0 && (
        <p class="fault" role="alert">
          The address of this page is wrong: {faults.join('; ')}.
        </p>
      )}
      <Stage key={addressOf(show)} show={show} player={player} onOpen={open} />
      <footer>
        “Raft” is <cite>In Search of an Understandable Consensus Algorithm</cite> (extended version) by Diego
        Ongaro and John Ousterhout. “Dissertation” is <cite>Consensus: Bridging Theory and Practice</cite> by
        Diego Ongaro.
      </footer>
    </>
  );
}

type StageProps = {
  readonly show: Show;
  readonly player: Player;
  readonly onOpen: (show: Show | null) => void;
};

/** The picture, and everything around it. */
function Stage({ show, player, onOpen }: StageProps): JSX.Element {
  const [chosenMember, chooseMember] = useState<number | null>(null);
  const [chosenMessage, chooseMessage] = useState<number | null>(null);
  const { playback } = show;
  const picture = playback.picture();
  const member = memberToShow(picture, chosenMember);
  const message = picture.messages.find(({ number }) => number === chosenMessage) ?? null;
  const act =
    show.kind === 'story' ? null : (action: Action) => player.change(() => show.playback.act(action));
  const selectMessage = (number: number): void => {
    player.pause();
    chooseMessage(number);
  };
  return (
    <main class={show.kind}>
      <div class="left">
        <Guide show={show} player={player} onOpen={onOpen} />
        <MessagePanel
          messages={picture.messages}
          selected={message}
          isPlaying={player.isPlaying}
          onSelect={selectMessage}
          act={act}
        />
        {act !== null && <MembersForm picture={picture} act={act} />}
      </div>
      <div class="middle">
        <ClusterView
          picture={picture}
          selectedMember={member?.number ?? 0}
          selectedMessage={chosenMessage}
          onMember={chooseMember}
          onMessage={selectMessage}
          onLink={act === null ? null : (between, isCut) => act({ type: isCut ? 'mend' : 'cut', between })}
        />
        <TimeControls
          player={player}
          endText={show.kind === 'story' ? 'The story has ended.' : runEndText}
          onAgain={() => {
            onOpen(reopen(show));
            player.play();
          }}
        />
        <LogsView picture={picture} />
        <Legend />
      </div>
      <div class="right">
        {member !== null && <MemberPanel picture={picture} member={member} act={act} />}
        <RecordView
          record={playback.record}
          nowMs={playback.nowMs}
          onGoTo={(atMs) => player.stopAnd(() => playback.goTo(atMs))}
        />
      </div>
    </main>
  );
}

function Guide({ show, player, onOpen }: StageProps): JSX.Element {
  switch (show.kind) {
    case 'free':
      return (
        <ScenarioForm scenario={show.scenario} onChange={(scenario) => onOpen(openFreePlay(scenario))} />
      );
    case 'lesson': {
      const { progress } = show;
      const next = lessons[lessons.indexOf(progress.lesson) + 1];
      return (
        <LessonCard
          progress={progress}
          isPlaying={player.isPlaying}
          onBegin={() => {
            progress.begin();
            player.play();
          }}
          onAgain={() => onOpen(reopen(show))}
          onNext={next === undefined ? null : () => onOpen(openLesson(next.name))}
        />
      );
    }
    case 'story':
      return (
        <StoryCard
          playback={show.playback}
          onPassage={(passage) => player.stopAnd(() => show.playback.goToPassage(passage))}
        />
      );
  }
}

/** The member that was clicked on; otherwise the leader, or the first one. */
function memberToShow({ members }: Picture, chosen: number | null): MemberPicture | null {
  const leaders = members.filter(({ memory }) => memory?.role === 'leader');
  const newest = leaders.sort((one, other) => other.term - one.term)[0];
  return members.find(({ number }) => number === chosen) ?? newest ?? members[0] ?? null;
}

/** Space plays and stops. The arrows step, unless a field needs them. */
function useKeys(player: Player): void {
  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent): void => {
      const target = event.target instanceof Element ? event.target : document.body;
      if (
        event.altKey ||
        event.ctrlKey ||
        event.metaKey ||
        target.closest('input, select, textarea') !== null
      ) {
        return;
      }
      if (event.key === ' ' && target.closest('button, summary, [role=button]') === null) {
        event.preventDefault();
        if (player.isPlaying) {
          player.pause();
        } else {
          player.play();
        }
      } else if (event.key === 'ArrowRight') {
        player.stopAnd((playback) => void playback.stepForward());
      } else if (event.key === 'ArrowLeft') {
        player.stopAnd((playback) => playback.stepBack());
      }
    };
    addEventListener('keydown', onKeyDown);
    return () => removeEventListener('keydown', onKeyDown);
  }, [player]);
}
