import type { JSX } from 'preact';
import type { Playback } from '../playback/playback.ts';
import { type Player, speeds } from '../playback/player.ts';

type Props = {
  readonly player: Player;
  /** Why time cannot go on at the end. */
  readonly endText: string;
  readonly onAgain: () => void;
};

/** Plays, steps, and goes back. */
export function TimeControls({ player, endText, onAgain }: Props): JSX.Element {
  const { playback, isPlaying, factor } = player;
  const step = (move: (playback: Playback) => void) => () => player.stopAnd(move);
  return (
    <div class="time" role="group" aria-label="Time">
      <button
        type="button"
        title="Back to the event before (left arrow)"
        aria-label="Step back"
        onClick={step((each) => each.stepBack())}
      >
        <Icon path="M13 3v10L6 8z M4 3h2v10H4z" />
      </button>
      <button
        type="button"
        class="strong play"
        title="Space"
        onClick={() => (playback.isOver ? onAgain() : isPlaying ? player.pause() : player.play())}
      >
        <Icon path={isPlaying ? 'M4 3h3v10H4z M9 3h3v10H9z' : 'M4 2.5v11l9-5.5z'} />
        {playback.isOver ? 'Play again' : isPlaying ? 'Stop' : 'Play'}
      </button>
      <button
        type="button"
        title="On to the next change (right arrow)"
        aria-label="Step"
        onClick={step((each) => void each.stepForward())}
      >
        <Icon path="M3 3v10l7-5z M10 3h2v10h-2z" />
      </button>
      <input
        type="range"
        aria-label="Moment"
        min={0}
        max={Math.max(1, Math.ceil(playback.endMs))}
        value={Math.round(playback.nowMs)}
        onInput={(event) => {
          const atMs = Number(event.currentTarget.value);
          player.stopAnd((each) => each.goTo(atMs));
        }}
      />
      <output title="Simulated time">{(playback.nowMs / 1000).toFixed(2)} s</output>
      <label>
        <span>Speed</span>{' '}
        <select
          value={String(factor)}
          onChange={(event) => (player.factor = Number(event.currentTarget.value))}
        >
          {speeds.map((speed) => (
            <option key={speed.label} value={String(speed.factor)}>
              {speed.label}
            </option>
          ))}
        </select>
      </label>
      {playback.isOver && <p role="status">{endText}</p>}
    </div>
  );
}

function Icon({ path }: { readonly path: string }): JSX.Element {
  return (
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={path} />
    </svg>
  );
}
