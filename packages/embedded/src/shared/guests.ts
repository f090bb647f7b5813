import type { Socket } from 'node:net';
import { deservesHandover, rankSuccessors } from './decide-hosting.ts';
import { type HostState, type Introduction, parseIntroduction, refusalOfOutdated } from './shared-state.ts';

const lineMaxBytes = 4_096;
/**
 * A process gets the state only after its first message, so that an outdated one is refused before it has opened the member. The
 * command of 2.0.0 sends none, and gets the state after so many heartbeats.
 */
const silentBeatsMax = 5;

/** Another process that is connected to the host's socket. */
export type Guest = {
  readonly socket: Socket;
  /** Null until the process has introduced itself. One that only checks whether a host listens never does. */
  introduction: Introduction | null;
  /** Whether it runs a release before 2.0.0. It then has no introduction, so it never gets a rank or a handover. */
  isOutdated: boolean;
  /** The heartbeats that remain until it gets the state without having sent a message. */
  beatsToWait: number;
  /** The state that it got last. */
  sentLine: string;
};

export interface GuestObserver {
  /** A process has connected, or has sent its first message. */
  guestsChanged(): void;
  /** A process that deserves a handover asks for one. It asks again at each heartbeat. */
  askedForHandover(guest: Guest): void;
}

/** The host's side of the connections to its socket. */
export class Guests {
  /** The process to which the host hands over. */
  chosen: Guest | null = null;
  readonly #all = new Set<Guest>();
  readonly #capabilities: readonly string[];
  readonly #observer: GuestObserver;

  constructor(capabilities: readonly string[], observer: GuestObserver) {
    this.#capabilities = capabilities;
    this.#observer = observer;
  }

  get count(): number {
    return this.#all.size;
  }

  get introductions(): readonly Introduction[] {
    return [...this.#all].flatMap(({ introduction }) => introduction ?? []);
  }

  /** The release and the id of a process that may host and is older than the release `own`, or null. */
  olderSuccessor(own: string): string | null {
    for (const { mayHost, pid, release } of this.introductions) {
      if (mayHost && release.localeCompare(own, 'en', { numeric: true }) < 0)
        return `${release} in process ${pid}`;
    }
    return null;
  }

  accept(socket: Socket): void {
    const guest: Guest = {
      socket,
      introduction: null,
      isOutdated: false,
      beatsToWait: silentBeatsMax,
      sentLine: '',
    };
    this.#all.add(guest);
    socket.on('error', () => socket.destroy());
    // The other guests keep their order, so their new ranks can wait for the next heartbeat.
    socket.once('close', () => this.#all.delete(guest));
    let rest = '';
    socket.setEncoding('utf8').on('data', (text: string) => {
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      if (rest.length > lineMaxBytes) socket.destroy();
      for (const line of lines) if (line !== '') this.#receive(guest, line);
    });
    this.#observer.guestsChanged();
  }

  /** Call it at each heartbeat. Beats are counted, not timed, so that a pause of the host does not count. */
  beat(): void {
    for (const guest of this.#all) guest.beatsToWait -= 1;
  }

  /** Sends each process the state, or an empty line if it has that state already. With `isRanked`, each also gets its rank. */
  publish(state: HostState, isRanked: boolean): void {
    const ranks = isRanked ? this.#ranks() : null;
    for (const guest of this.#all) {
      // A process that does not read gets the newest state when it reads again.
      if (guest.socket.writableLength > 0) continue;
      const isChosen = guest === this.chosen;
      const own = guest.isOutdated
        ? refusalOfOutdated(state)
        : { ...state, rank: ranks?.get(guest), ...(isChosen && { isChosen }) };
      const line = guest.beatsToWait > 0 ? '' : JSON.stringify(own);
      guest.socket.write(line === guest.sentLine ? '\n' : `${line}\n`);
      guest.sentLine = line;
    }
  }

  disconnect(): void {
    for (const { socket } of this.#all) socket.destroy();
  }

  #receive(guest: Guest, line: string): void {
    const message = parseIntroduction(line);
    const introduction = message === 'outdated' ? null : message;
    const isFirst = guest.introduction === null;
    guest.beatsToWait = 0;
    guest.isOutdated ||= message === 'outdated';
    // The command does not introduce itself, and a later release may send lines of other kinds.
    if (introduction !== null) guest.introduction = introduction;
    if (isFirst) this.#observer.guestsChanged();
    if (
      introduction?.asksForHandover === true &&
      deservesHandover(introduction.capabilities, this.#capabilities)
    )
      this.#observer.askedForHandover(guest);
  }

  #ranks(): ReadonlyMap<Guest, number> {
    const candidates = [...this.#all].flatMap((guest) =>
      guest.introduction?.mayHost === true ? [{ ...guest.introduction, guest }] : [],
    );
    return new Map(rankSuccessors(candidates, this.#capabilities).map(({ guest }, rank) => [guest, rank]));
  }
}
