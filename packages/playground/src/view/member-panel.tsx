import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { MemberPicture, MemoryPicture, Picture } from '../picture/picture.ts';
import type { Action } from '../simulation/action.ts';
import { roleText } from './member-text.ts';

type Props = {
  readonly picture: Picture;
  readonly member: MemberPicture;
  /** Null while a story is told: nobody may interfere. */
  readonly act: ((action: Action) => void) | null;
};

/** The state of one member in the words of the paper's figure 2, and what can be done to it. */
export function MemberPanel({ picture, member, act }: Props): JSX.Element {
  const { number, term, vote, log, memory } = member;
  const last = log.at(-1);
  return (
    <section class="panel member-panel" aria-label={`Member n${number}`}>
      <h2>
        n{number} <span class="quiet">{roleText(member)}</span>
      </h2>
      {act !== null && <Controls member={member} act={act} />}
      <dl>
        <Fact name="currentTerm">{term}</Fact>
        <Fact name="votedFor">{vote === null ? 'nobody' : `n${vote}`}</Fact>
        <Fact name="log[]">
          {last === undefined ? 'empty' : `ends at ${last.index}, of term ${last.term}`}
        </Fact>
        {memory !== null && <Fact name="commitIndex">{memory.status.commit}</Fact>}
        {memory !== null && <Fact name="lastApplied">{memory.status.applied}</Fact>}
      </dl>
      {memory === null && <p class="quiet">The first three are on its disk. Everything else is lost.</p>}
      {memory?.role === 'leader' && <Peers memory={memory} />}
      {act !== null && <Links picture={picture} number={number} act={act} />}
    </section>
  );
}

function Fact({
  name,
  children,
}: {
  readonly name: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}

function Peers({ memory }: { readonly memory: MemoryPicture }): JSX.Element {
  return (
    <table class="peers">
      <thead>
        <tr>
          <th scope="col">peer</th>
          <th scope="col">nextIndex</th>
          <th scope="col">matchIndex</th>
          <th scope="col">in flight</th>
          <th
            scope="col"
            title="Whether it has answered the leader since the election and the last quorum check"
          >
            heard
          </th>
        </tr>
      </thead>
      <tbody>
        {memory.status.peers.map((peer) => (
          <tr key={String(peer.id)}>
            <th scope="row">n{String(peer.id)}</th>
            <td>{peer.next}</td>
            <td>{peer.match}</td>
            <td>{peer.state === 'replicate' ? peer.inflightMessages : peer.state}</td>
            <td>{memory.heard.includes(Number(peer.id)) ? 'yes' : 'no'}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function Controls({
  member,
  act,
}: {
  readonly member: MemberPicture;
  readonly act: (action: Action) => void;
}): JSX.Element {
  const { number, condition, memory } = member;
  const button = (label: string, title: string, action: Action): JSX.Element => (
    <button type="button" title={title} onClick={() => act(action)}>
      {label}
    </button>
  );
  if (condition === 'down') {
    return (
      <p class="buttons">
        {button('Start again', 'It starts with what is on its disk', { type: 'restart', member: number })}
      </p>
    );
  }
  if (condition === 'paused') {
    return (
      <p class="buttons">
        {button('Go on', 'It handles everything that has arrived', { type: 'resume', member: number })}
      </p>
    );
  }
  return (
    <>
      <Write number={number} act={act} />
      <p class="buttons">
        {button('Kill', 'The process ends, and the others notice at once', { type: 'kill', member: number })}
        {button('Cut power', 'The host vanishes, and nobody is told', { type: 'cut-power', member: number })}
        {button('Pause', 'The process stands still, as in a long garbage collection', {
          type: 'pause',
          member: number,
        })}
        {memory?.role === 'leader'
          ? button('Compact log', 'A snapshot replaces the entries', { type: 'compact', member: number })
          : button('Campaign', 'Its election timer runs out now', { type: 'time-out', member: number })}
        {memory?.role !== 'leader' &&
          button('Make leader', 'The leader hands over to it', { type: 'transfer', to: number })}
      </p>
    </>
  );
}

/** Offers x=1, x=2 and so on, unless somebody types something else. */
function Write({
  number,
  act,
}: {
  readonly number: number;
  readonly act: (action: Action) => void;
}): JSX.Element {
  const [count, setCount] = useState(1);
  const [text, setText] = useState('');
  const write = (event: Event): void => {
    event.preventDefault();
    act({ type: 'write', member: number, text: text === '' ? `x=${count}` : text });
    setCount(text === '' ? count + 1 : count);
    setText('');
  };
  return (
    <form class="buttons" onSubmit={write}>
      <input
        aria-label="Value to write"
        placeholder={`x=${count}`}
        value={text}
        maxLength={20}
        onInput={(event) => setText(event.currentTarget.value)}
      />
      <button type="submit" class="strong">
        Write
      </button>
      <button type="button" onClick={() => act({ type: 'read', member: number })}>
        Read
      </button>
    </form>
  );
}

function Links({
  picture,
  number,
  act,
}: {
  readonly picture: Picture;
  readonly number: number;
  readonly act: (action: Action) => void;
}): JSX.Element {
  const others = picture.members.filter((member) => member.number !== number);
  const isCut = (other: number): boolean =>
    picture.cuts.some((pair) => pair.includes(number) && pair.includes(other));
  return (
    <p class="buttons links">
      Links to
      {others.map((other) => (
        <button
          key={other.number}
          type="button"
          aria-pressed={!isCut(other.number)}
          title={isCut(other.number) ? 'Heal this link' : 'Cut this link'}
          onClick={() => act({ type: isCut(other.number) ? 'mend' : 'cut', between: [number, other.number] })}
        >
          n{other.number}
        </button>
      ))}
    </p>
  );
}
