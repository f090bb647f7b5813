import { noOptions, OptionNames, QuorateError } from '@quorate/client';
import { adapterNames, type AdapterOptions, adapterSpellings } from './key-space.ts';
import { callListener, isAfter, MessageChannel, type Position } from './message-channel.ts';

/** Nothing awaits a listener. What it throws is an uncaught exception, and what it rejects with an unhandled rejection. */
export type PubSubListener = (message: string, channel: string) => unknown;

/** `start` is null until a call of `subscribe` has succeeded. `calls` counts those that have not failed. */
type Subscription = { start: Position | null; calls: number };
/** The listeners of each channel, or of each pattern. */
type Subscriptions = Map<string, Map<PubSubListener, Subscription>>;

const pubSubOptions = new OptionNames<AdapterOptions>(adapterNames, { spellings: adapterSpellings });

/**
 * Publish and subscribe with the calls of node-redis: `new QuoratePubSub({ client })`. `prefix` defaults to `pubsub/`.
 *
 * All subscribers see one order. The messages of one instance keep the order of its calls, also across channels. Every
 * message is written to the disks of a majority, and every subscribing instance reads all channels of its prefix.
 */
export class QuoratePubSub {
  readonly #messages: MessageChannel;
  readonly #channels: Subscriptions = new Map();
  readonly #patterns: Subscriptions = new Map();
  #isClosed = false;

  constructor(options: AdapterOptions) {
    pubSubOptions.check('QuoratePubSub', options, arguments[1]);
    this.#messages = new MessageChannel(options.client, options.prefix ?? 'pubsub/', 'QuoratePubSub');
  }

  /**
   * Resolves when a majority has the message, without a count of receivers. Rejects with `client-overloaded` if more than
   * 16 MiB of messages would wait. After a rejection in an outage, the message may still arrive, and out of order.
   */
  async publish(channel: string, message: string): Promise<void> {
    noOptions.check('publish', arguments[2], arguments[3]);
    this.#checkOpen();
    await this.#messages.enqueue([checkText('channel', channel), checkText('message', message)]);
  }

  /**
   * Once this has resolved, the listener gets every later message, also across a failover. A loss by a compaction or a
   * restore gives a process warning. A listener counts once for each channel. If the call rejects, it has changed nothing.
   */
  async subscribe(channels: string | readonly string[], listener: PubSubListener): Promise<void> {
    await this.#add(this.#channels, toList('channel', channels), listener, arguments[2]);
  }

  /** Like `subscribe`. In a pattern, `*` matches any text, and every other character only itself. */
  async pSubscribe(patterns: string | readonly string[], listener: PubSubListener): Promise<void> {
    await this.#add(this.#patterns, toList('pattern', patterns), listener, arguments[2]);
  }

  /** Removes at once the listener of these channels, or else all their listeners, or else those of all channels. */
  async unsubscribe(channels?: string | readonly string[], listener?: PubSubListener): Promise<void> {
    remove(this.#channels, channels === undefined ? null : toList('channel', channels), listener);
    await this.#leaveIfUnused();
  }

  /** Like `unsubscribe`, for the patterns of `pSubscribe`. */
  async pUnsubscribe(patterns?: string | readonly string[], listener?: PubSubListener): Promise<void> {
    remove(this.#patterns, patterns === undefined ? null : toList('pattern', patterns), listener);
    await this.#leaveIfUnused();
  }

  /**
   * Ends all subscriptions, and waits until earlier messages are written or have failed. Publishing and subscribing then
   * reject with `client-closed`. The client stays open.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([this.unsubscribe(), this.pUnsubscribe()]);
  }

  async #add(
    all: Subscriptions,
    names: string[],
    listener: PubSubListener,
    bufferMode: unknown,
  ): Promise<void> {
    this.#checkOpen();
    if (typeof listener !== 'function') throw new TypeError('the listener must be a function');
    if (bufferMode) throw new TypeError('QuoratePubSub has no bufferMode: a listener gets text');
    // Register before the first wait, so that an `unsubscribe` meanwhile takes effect.
    const added = names.map((name) => {
      const listeners = all.get(name) ?? new Map<PubSubListener, Subscription>();
      const subscription = listeners.get(listener) ?? { start: null, calls: 0 };
      subscription.calls += 1;
      all.set(name, listeners.set(listener, subscription));
      return { name, subscription };
    });
    const remaining = (): typeof added =>
      added.filter(({ name, subscription }) => all.get(name)?.get(listener) === subscription);
    try {
      const start = await this.#messages.position();
      this.#checkOpen();
      for (const { subscription } of remaining()) {
        subscription.start ??= start;
        this.#messages.follow(this.#receive, start);
      }
    } catch (error) {
      for (const { name, subscription } of remaining()) {
        subscription.calls -= 1;
        if (subscription.calls === 0) remove(all, [name], listener);
      }
      await this.#leaveIfUnused();
      throw error;
    }
  }

  async #leaveIfUnused(): Promise<void> {
    if (this.#channels.size + this.#patterns.size === 0) await this.#messages.leave(this.#receive);
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new QuorateError('client-closed', 'the QuoratePubSub is closed');
  }

  readonly #receive = (received: unknown, position: Position): void => {
    const [channel, message] = Array.isArray(received) ? (received as unknown[]) : [];
    if (typeof channel !== 'string' || typeof message !== 'string') {
      return this.#messages.warn('another program writes to its prefix', 'a value is not a message');
    }
    const groups = [this.#channels.get(channel)];
    for (const [pattern, listeners] of this.#patterns) if (matches(pattern, channel)) groups.push(listeners);
    for (const listeners of groups) {
      for (const [listener, { start }] of listeners ?? []) {
        // The watch is shared, and may still deliver messages that are older than this subscription.
        if (start !== null && isAfter(position, start)) callListener(listener, message, channel);
      }
    }
  };
}

/** Without names it removes everything, whatever the listener is, as node-redis does. */
function remove(all: Subscriptions, names: readonly string[] | null, listener?: PubSubListener): void {
  for (const name of names ?? all.keys()) {
    const listeners = all.get(name);
    if (names !== null && listener) listeners?.delete(listener);
    else listeners?.clear();
    if (listeners?.size === 0) all.delete(name);
  }
}

/** Takes the leftmost match of each part between two stars, which needs no backtracking. */
function matches(pattern: string, channel: string): boolean {
  const [first = '', ...parts] = pattern.split('*');
  const last = parts.pop();
  if (last === undefined) return channel === first;
  if (!channel.startsWith(first)) return false;
  let end = first.length;
  for (const part of parts) {
    const index = channel.indexOf(part, end);
    if (index < 0) return false;
    end = index + part.length;
  }
  return channel.slice(end).endsWith(last);
}

function toList(what: string, names: string | readonly string[]): string[] {
  return [names].flat().map((name) => checkText(what, name));
}

function checkText(what: string, value: unknown): string {
  if (typeof value === 'string') return value;
  const remedy = 'convert it with String, JSON.stringify or base64';
  throw new TypeError(`a ${what} must be a string, got ${value === null ? 'null' : typeof value}: ${remedy}`);
}
