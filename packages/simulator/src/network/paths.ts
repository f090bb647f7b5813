import type { RandomStream } from '@quorate/raft/testing';
import type { Kernel } from '../kernel/kernel.ts';
import { Wander } from './wander.ts';

/** The longest delay of a message, even on a slow path. */
const delayMaxUs = 3_000_000;

/** The constant faults of the network. Partitions and similar faults are injected one by one. */
export type NetworkProfile = {
  /** The mean one-way delay between two hosts. The delay of each direction is drawn around this value. */
  readonly delayMeanUs: number;
  /** How often the mean of each direction changes, by up to half. Default: never. */
  readonly wanderEveryUs?: number | undefined;
  /** The probability that a message is sent again, which delays it and all later ones by `retransmitUs`. */
  readonly retransmitChance: number;
  readonly retransmitUs: number;
  /** The probability that a message gets lost. */
  readonly lossChance: number;
  /** The probability that a message arrives twice. */
  readonly duplicateChance: number;
  /** The probability that a message changes places with another one. */
  readonly reorderChance: number;
  /** The probability that the connection breaks while a message is in flight. */
  readonly resetChance: number;
};

/** For each direction between two hosts, whether it is blocked and how slow it is. Hosts are numbered from 0. */
export class Paths {
  #retransmitChance: number;
  readonly #retransmitUs: number;
  readonly #random: RandomStream;
  readonly #hostCount: number;
  readonly #kernel: Kernel;
  readonly #wanders: Wander[] = [];
  readonly #meanUs: number[] = [];
  readonly #extraUs: number[] = [];
  readonly #blocks: number[] = [];

  constructor(hostCount: number, profile: NetworkProfile, random: RandomStream, kernel: Kernel) {
    this.#kernel = kernel;
    this.#hostCount = hostCount;
    this.#retransmitChance = profile.retransmitChance;
    this.#retransmitUs = profile.retransmitUs;
    this.#random = random;
    for (let path = 0; path < hostCount * hostCount; path += 1) {
      this.#meanUs.push(profile.delayMeanUs * (0.5 + random.fraction()));
      if (profile.wanderEveryUs !== undefined) this.#wanders.push(new Wander(profile.wanderEveryUs, random));
      this.#extraUs.push(0);
      this.#blocks.push(0);
    }
  }

  /** Blocks a direction. Several faults may block the same one, which opens when all of them have ended. */
  block(from: number, to: number): void {
    this.#changeBlocks(from, to, 1);
  }

  unblock(from: number, to: number): void {
    this.#changeBlocks(from, to, -1);
  }

  isBlocked(from: number, to: number): boolean {
    return (this.#blocks[this.#pathOf(from, to)] ?? 0) > 0;
  }

  /** Delays all messages in this direction by about `extraUs`. 0 ends the delay. */
  slowDown(from: number, to: number, extraUs: number): void {
    this.#extraUs[this.#pathOf(from, to)] = extraUs;
  }

  /** Draws the delay of a message that is sent now. */
  delayUs(from: number, to: number): number {
    const path = this.#pathOf(from, to);
    const factor = this.#wanders[path]?.factorAt(this.#kernel.nowUs) ?? 1;
    const meanUs = (this.#meanUs[path] ?? 0) * factor + (this.#extraUs[path] ?? 0);
    const lateUs = this.#random.chance(this.#retransmitChance) ? this.#retransmitUs : 0;
    return Math.min(meanUs * 0.5 + this.#random.exponential(meanUs * 0.5) + lateUs, delayMaxUs);
  }

  /** Opens all directions, and ends all delays and retransmissions. */
  heal(): void {
    this.#retransmitChance = 0;
    this.#blocks.fill(0);
    this.#extraUs.fill(0);
  }

  #changeBlocks(from: number, to: number, change: number): void {
    const path = this.#pathOf(from, to);
    this.#blocks[path] = Math.max(0, (this.#blocks[path] ?? 0) + change);
  }

  #pathOf(from: number, to: number): number {
    return from * this.#hostCount + to;
  }
}
