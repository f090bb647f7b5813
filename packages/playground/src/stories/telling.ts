import type { Message, RaftEvent } from '@quorate/raft';
import { readStory, Stage } from '@quorate/raft/testing';
import { drawCluster, type MessagePicture, type Picture } from '../picture/picture.ts';
import { AnsweredPeers } from '../simulation/answered-peers.ts';

/** One moment of a story: a picture, and how far the text has been told. */
export type Frame = {
  readonly picture: Picture;
  /** A message that flies to its receiver, or gets lost, before the next frame. */
  readonly flying: { readonly number: number; readonly isLost: boolean } | null;
  /** The index of the passage that is being told. */
  readonly passage: number;
};

/** A paragraph, or a command with its effects. */
export type Passage =
  | { readonly kind: 'prose'; readonly text: string }
  | { readonly kind: 'command'; readonly text: string; readonly effects: readonly string[] };

/** What a member did, and the index of the first frame that shows it. */
export type ToldEvent = { readonly member: number; readonly event: RaftEvent; readonly frame: number };

export type Telling = {
  readonly passages: readonly Passage[];
  readonly frames: readonly Frame[];
  readonly events: readonly ToldEvent[];
};

/** Performs a story on the stage that tests it, and keeps a picture of each moment. */
export function tellStory(story: string): Telling {
  const recorder = new Recorder();
  let isParagraphOpen = false;
  for (const { kind, text } of readStory(story)) {
    if (kind === 'command') {
      recorder.perform(text);
    } else if (kind === 'prose') {
      recorder.addProse(text, isParagraphOpen);
    }
    isParagraphOpen = kind === 'prose';
  }
  return recorder;
}

class Recorder implements Telling {
  readonly passages: Passage[] = [];
  readonly frames: Frame[] = [];
  readonly events: ToldEvent[] = [];
  readonly #stage = new Stage();
  readonly #answered = new AnsweredPeers();
  /** Events that no frame shows yet. */
  #news: Omit<ToldEvent, 'frame'>[] = [];
  readonly #numbers = new Map<Message, number>();

  addProse(text: string, continues: boolean): void {
    const last = this.passages.at(-1);
    if (continues && last?.kind === 'prose') {
      this.passages[this.passages.length - 1] = { kind: 'prose', text: `${last.text} ${text}` };
    } else {
      this.passages.push({ kind: 'prose', text });
      this.#repeat();
    }
  }

  perform(command: string): void {
    const passage = this.passages.push({ kind: 'command', text: command, effects: [] }) - 1;
    const effects = this.#stage.perform(command);
    this.passages[passage] = { kind: 'command', text: command, effects };
    // Deliveries are recorded as they happen. The cluster is new after the command `cluster`.
    this.#stage.cluster.onStep = (member, input, { events }) => {
      this.#answered.note(member, input);
      this.#news.push(...events.map((event) => ({ member: Number(member.id), event })));
    };
    this.#stage.cluster.onDelivery = (message, arrived) => this.#deliver(message, !arrived);
    this.#draw();
  }

  /** Prose is read while nothing moves. */
  #repeat(): void {
    const last = this.frames.at(-1);
    if (last !== undefined) {
      this.frames.push({ ...last, flying: null, passage: this.passages.length - 1 });
    }
  }

  #deliver(message: Message, isLost: boolean): void {
    const number = this.#numberOf(message);
    const last = this.frames.at(-1);
    if (last !== undefined) {
      const isShown = last.picture.messages.some((each) => each.number === number);
      const shown = isShown
        ? last.picture
        : { ...last.picture, messages: [...last.picture.messages, this.#pictureOf(message)] };
      this.frames.push({ picture: shown, flying: { number, isLost }, passage: this.passages.length - 1 });
    }
    this.#draw();
  }

  #draw(): void {
    const { cluster } = this.#stage;
    const picture = drawCluster(cluster, {
      messages: cluster.network.map((message) => this.#pictureOf(message)),
      answered: this.#answered,
      isPaused: () => false,
      tickShare: () => 0,
    });
    if (this.frames.length === 0) {
      // What is told before the first command is told in front of the first picture.
      const introduction = this.passages.slice(0, -1);
      this.frames.push(...introduction.map((_, passage) => ({ picture, flying: null, passage })));
    }
    const frame = this.frames.push({ picture, flying: null, passage: this.passages.length - 1 }) - 1;
    this.events.push(...this.#news.map((each) => ({ ...each, frame })));
    this.#news = [];
  }

  #pictureOf(message: Message): MessagePicture {
    return { number: this.#numberOf(message), message, progress: 0, isDoomed: false };
  }

  #numberOf(message: Message): number {
    const number = this.#numbers.get(message) ?? this.#numbers.size + 1;
    this.#numbers.set(message, number);
    return number;
  }
}
