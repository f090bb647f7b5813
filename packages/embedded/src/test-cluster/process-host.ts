import { type Kernel, Life, type SimulatedMember, type Trace } from '@quorate/simulator/cluster';

/** What runs the simulated process of a client. */
export interface ProcessHost {
  readonly name: string;
  /** The number of the host in the simulated network. */
  readonly number: number;
  readonly isLeader: boolean;
  /** Starts the process, which must not run. */
  start(): Life;
  kill(): void;
}

/** A process in which a member is embedded. */
export class MemberHost implements ProcessHost {
  readonly name: string;
  readonly number: number;
  readonly #member: SimulatedMember;

  constructor(member: SimulatedMember) {
    this.name = member.identity.name;
    this.number = member.identity.host;
    this.#member = member;
  }

  get isLeader(): boolean {
    return this.#member.replica?.status().role === 'leader';
  }

  start(): Life {
    this.#member.start();
    const { life } = this.#member;
    if (life === null) throw new Error(`${this.name} did not start`);
    return life;
  }

  kill(): void {
    this.#member.kill(false);
  }
}

/** A process without a member. */
export class PlainHost implements ProcessHost {
  readonly name: string;
  readonly number: number;
  readonly isLeader = false;
  readonly #kernel: Kernel;
  readonly #trace: Trace;
  #life: Life | null = null;

  constructor(name: string, number: number, kernel: Kernel, trace: Trace) {
    this.name = name;
    this.number = number;
    this.#kernel = kernel;
    this.#trace = trace;
  }

  start(): Life {
    this.#trace.story(this.name, this.#life === null ? 'starts' : 'starts again');
    this.#life = new Life(this.#kernel);
    return this.#life;
  }

  kill(): void {
    this.#life?.kill();
    this.#trace.story(this.name, 'crashes');
  }
}
