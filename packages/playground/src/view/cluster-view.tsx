import type { JSX } from 'preact';
import { messageExplanations } from '../explanations/messages.ts';
import type { MemberPicture, MessagePicture, Picture } from '../picture/picture.ts';
import { Glyph, termClass } from './glyph.tsx';
import { roleText, standingText } from './member-text.ts';

type Point = { readonly x: number; readonly y: number };

const width = 560;
const center: Point = { x: width / 2, y: 222 };
const radius = 165;
const memberRadius = 30;
const ringRadius = 38;
/** What stands below the center of a member. */
const labelsHeight = 84;

type Props = {
  readonly picture: Picture;
  readonly selectedMember: number;
  readonly selectedMessage: number | null;
  readonly onMember: (number: number) => void;
  readonly onMessage: (number: number) => void;
  /** Null if links cannot be cut. */
  readonly onLink: ((between: readonly [number, number], isCut: boolean) => void) | null;
};

/** The members in a circle, and the messages between them. */
export function ClusterView(props: Props): JSX.Element {
  const { picture, selectedMember, selectedMessage, onMember, onMessage, onLink } = props;
  const { members, messages, cuts } = picture;
  const places = new Map(members.map(({ number }, position) => [number, placeOf(position, members.length)]));
  const place = (number: number): Point => places.get(number) ?? center;
  const height = Math.max(...[...places.values()].map(({ y }) => y)) + labelsHeight;
  return (
    <svg class="cluster" viewBox={`0 0 ${width} ${height.toFixed()}`} role="group" aria-label="The cluster">
      {members.flatMap((one, position) =>
        members.slice(position + 1).map((other) => {
          const isCut = cuts.some(([a, b]) => a === one.number && b === other.number);
          const between = [one.number, other.number] as const;
          return (
            <Link
              key={between.join()}
              from={place(one.number)}
              to={place(other.number)}
              name={`n${between.join(' – n')}`}
              isCut={isCut}
              onToggle={onLink === null ? null : () => onLink(between, isCut)}
            />
          );
        }),
      )}
      {members.map((member) => (
        <Member
          key={member.number}
          member={member}
          at={place(member.number)}
          isSelected={member.number === selectedMember}
          onSelect={() => onMember(member.number)}
        />
      ))}
      {messages.map((message) => (
        <Flying
          key={message.number}
          message={message}
          from={place(Number(message.message.from))}
          to={place(Number(message.message.to))}
          isSelected={message.number === selectedMessage}
          onSelect={() => onMessage(message.number)}
        />
      ))}
    </svg>
  );
}

function placeOf(position: number, count: number): Point {
  const angle = (position / count) * 2 * Math.PI - Math.PI / 2;
  return { x: center.x + radius * Math.cos(angle) * 1.15, y: center.y + radius * Math.sin(angle) };
}

function Link(props: {
  readonly from: Point;
  readonly to: Point;
  readonly name: string;
  readonly isCut: boolean;
  readonly onToggle: (() => void) | null;
}): JSX.Element {
  const { from, to, name, isCut, onToggle } = props;
  const line = { x1: from.x, y1: from.y, x2: to.x, y2: to.y };
  return (
    // The list of links beside the picture does the same by keyboard.
    <g class={isCut ? 'link cut' : 'link'} onClick={onToggle ?? undefined}>
      {onToggle !== null && (
        <title>
          {name}: click to {isCut ? 'mend' : 'cut'}
        </title>
      )}
      <line class="wide" {...line} />
      <line {...line} />
      {isCut && (
        <text x={(from.x + to.x) / 2} y={(from.y + to.y) / 2 + 6}>
          ✕
        </text>
      )}
    </g>
  );
}

function Member(props: {
  readonly member: MemberPicture;
  readonly at: Point;
  readonly isSelected: boolean;
  readonly onSelect: () => void;
}): JSX.Element {
  const { member, at, isSelected, onSelect } = props;
  const { number, condition, term, memory, standing } = member;
  const role = memory?.role ?? 'down';
  const length = 2 * Math.PI * ringRadius;
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key === 'Enter' || event.key === ' ') {
      event.preventDefault();
      onSelect();
    }
  };
  return (
    <g
      class={`member ${role} ${condition} ${standing} ${termClass(term)} ${isSelected ? 'selected' : ''}`}
      transform={`translate(${at.x} ${at.y})`}
      role="button"
      // Attributes of SVG are case-sensitive, so `tabIndex` would have no effect.
      tabindex={0}
      aria-pressed={isSelected}
      aria-label={`n${number}, ${roleText(member)}, term ${term}`}
      onClick={onSelect}
      onKeyDown={onKeyDown}
    >
      <circle class="halo" r={ringRadius + 6} />
      <circle class="track" r={ringRadius} />
      {memory !== null && (
        <circle
          class="timer"
          r={ringRadius}
          transform="rotate(-90)"
          stroke-dasharray={`${length * memory.timer} ${length}`}
        />
      )}
      <circle class="body" r={memberRadius} />
      <text class="name" y="0">
        n{number}
      </text>
      <text class="term" y="16">
        term {term}
      </text>
      <text class="role" y={ringRadius + 20}>
        {roleText(member)}
      </text>
      <text class="standing" y={ringRadius + 35}>
        {standingText(member)}
      </text>
    </g>
  );
}

function Flying(props: {
  readonly message: MessagePicture;
  readonly from: Point;
  readonly to: Point;
  readonly isSelected: boolean;
  readonly onSelect: () => void;
}): JSX.Element {
  const { message, from, to, isSelected, onSelect } = props;
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const distance = Math.hypot(dx, dy) || 1;
  // From the edge of one ring to that of the other, on the right-hand side of the link.
  const along = ringRadius + 8 + message.progress * (distance - 2 * ringRadius - 16);
  const x = from.x + (dx / distance) * along - (dy / distance) * 9;
  const y = from.y + (dy / distance) * along + (dx / distance) * 9;
  const { type, term } = message.message;
  return (
    <g
      class={`message ${termClass(term)} ${isSelected ? 'selected' : ''} ${message.isDoomed ? 'doomed' : ''}`}
      transform={`translate(${x.toFixed(1)} ${y.toFixed(1)})`}
      onClick={onSelect}
    >
      <title>{messageExplanations[type].name}</title>
      <circle class="target" r="14" />
      <Glyph message={message.message} />
    </g>
  );
}
