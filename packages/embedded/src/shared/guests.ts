import type { Socket } from 'node:net';
import { deservesHandover, rankSuccessors } from './decide-hosting.ts';
import { type HostState, type Introduction, parseIntroduction } from './shared-state.ts';

const lineMaxBytes = 4_096;

/** Another process that is connected to the host's socket. */
export type Guest = {
  readonly socket: Socket;
  /** Null until the process has introduced itself. One that only checks whether a host listens never does. */
  introduction: Introduction | null;
  /** The state that it got last. */
  sentLine: string;
};

export interface GuestObserver {
  /** A process has connected, or has introduced itself. */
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
    for (const { mayHost, pid, release = '1.x' } of this.introductions) {
      if (mayHost && release.localeCompare(own, 'en', { numeric: true }) < 0)
        return `${release} in process ${pid}`;
    }
    return null;
  }

  accept(socket: Socket): void {
    const guest: Guest = { socket, introduction: null, sentLine: '' };
    this.#all.add(guest);
    socket.on('error', () => socket.destroy());
    // The other guests keep their order, so their new ranks can wait for the next heartbeat.
    socket.once('close', () => this.#all.delete(guest));
    let rest = '';
    socket.setEncoding('utf8').on('data', (text: string) => {
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      if (rest.length > lineMaxBytes) socket.destroy();
      for (const line of lines) this.#receive(guest, line);
    });
    this.#observer.guestsChanged();
  }

  /** Sends each process the state, or an empty line if it has that state already. With `isRanked`, each also gets its rank. */
  publish(state: HostState, isRanked: boolean): void {
    const ranks = isRanked ? this.#ranks() : null;
    for (const guest of this.#all) {
      // A process that does not read gets the newest state when it reads again.
      if (guest.socket.writableLength > 0) continue;
      const isChosen = guest === this.chosen;
      const line = JSON.stringify({ ...state, rank: ranks?.get(guest), ...(isChosen && { isChosen }) });
      guest.socket.write(line === guest.sentLine ? '\n' : `${line}\n`);
      guest.sentLine = line;
    }
  }

  disconnect(): void {
    for (const { socket } of this.#all) socket.destroy();
  }

  #receive(guest: Guest, line: string): void {
    const introduction = parseIntroduction(line);
    // A later release may send lines of other kinds.
    if (introduction === null) return;
    const isFirst = guest.introduction === null;
    guest.introduction = introduction;
    if (isFirst) this.#observer.guestsChanged();
    if (introduction.asksForHandover && deservesHandover(introduction.capabilities, this.#capabilities))
      this.#observer.askedForHandover(guest);
  }

  #ranks(): ReadonlyMap<Guest, number> {
    const candidates = [...this.#all].flatMap((guest) =>
      guest.introduction?.mayHost === true ? [{ ...guest.introduction, guest }] : [],
    );
    return new Map(rankSuccessors(candidates, this.#capabilities).map(({ guest }, rank) => [guest, rank]));
  }
}
