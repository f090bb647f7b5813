import type { Input, Output } from '@quorate/raft';
import type { Feature } from './feature.ts';

type FrequentHook = Exclude<
  keyof Feature,
  'answers' | 'connected' | 'observed' | 'refused' | 'ticked' | 'stop' | 'close'
>;

/** The features of a member, in the order in which their hooks are called. */
export class FeatureSet {
  readonly all: Feature[] = [];
  /**
   * For each hook on the hot path, the features that implement it. Even skipping the other features would cost time.
   */
  readonly with: Record<FrequentHook, Feature[]> = {
    prepares: [],
    wallTimeOf: [],
    admit: [],
    orders: [],
    holds: [],
    queued: [],
    delays: [],
    settles: [],
    drops: [],
    stamps: [],
    received: [],
    stepped: [],
    turn: [],
    applied: [],
  };

  add(feature: Feature): void {
    this.all.push(feature);
    for (const [hook, features] of Object.entries(this.with)) {
      if (hook in feature) features.push(feature);
    }
  }

  /** Calls the hooks that follow a step of the core. */
  stepped(input: Input, output: Output): void {
    if (input.type === 'message') {
      for (const feature of this.with.received) feature.received?.(input.message, output);
    } else if (input.type === 'peer-connected') {
      for (const feature of this.all) feature.connected?.(input.peer);
    }
    for (const event of output.events) {
      if (event.type !== 'committed') for (const feature of this.all) feature.observed?.(event);
    }
    for (const feature of this.with.stepped) feature.stepped?.(input, output);
  }
}
