import { decodeCommand, StoreError, validateCommand } from '@quorate/kv';
import { messageOf } from '@quorate/protocol/realms';
import type { MemberId, Message, MonotonicMs, RaftCore } from '@quorate/raft';
import type { CoreObserver } from '../options/core-observer.ts';
import type { Clock, Logger } from '../ports.ts';
import type { DecodedCommands } from './decoded-commands.ts';

export type MessageCheckOptions = {
  readonly core: Pick<RaftCore, 'findFault'>;
  /** Decodes and caches the commands that a leader sends. */
  readonly decoded: Pick<DecodedCommands, 'add'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly nameOf: (id: MemberId) => string;
  readonly observer: Pick<CoreObserver, 'refused'> | undefined;
};

/** The shortest time between two warnings about the same peer. */
const warningPauseMs = 10_000;

/**
 * Checks the messages of peers before the core gets them. A message may come from another release, from a faulty host
 * or from an attacker. It must not crash this member, nor put a command into the log that the state machine cannot
 * execute.
 */
export class MessageCheck {
  readonly #options: MessageCheckOptions;
  readonly #silentUntilMs = new Map<MemberId, MonotonicMs>();

  constructor(options: MessageCheckOptions) {
    this.#options = options;
  }

  /** Whether the core may get the message in this iteration. Logs the reason if not. */
  passes(message: Message): boolean {
    const fault = this.#options.core.findFault(message) ?? this.#faultInCommands(message);
    if (fault === null) return true;
    this.#options.observer?.refused?.(message, fault);
    this.#report(message, fault);
    return false;
  }

  /**
   * Checks the commands in a message, because every member executes logged commands, and replays them after a restart.
   * A leader accepts from peers only what it accepts from its own clients. A follower accepts everything that this
   * release can read.
   */
  #faultInCommands(message: Message): string | null {
    try {
      if (message.type === 'append-request') {
        for (const entry of message.entries) {
          if (entry.kind === 'command') this.#options.decoded.add(entry.data);
        }
      } else if (message.type === 'forwarded-proposals') {
        for (const { data } of message.proposals) {
          const { requestId, body, timestampMs } = decodeCommand(data);
          if (timestampMs !== undefined) return 'it has a timestamp, which only a leader may add';
          if (requestId?.member !== message.from) return 'it has a command with the id of another member';
          if (body.$case === 'raiseVersion') return 'it raises the cluster version, which only a leader may';
          if (body.$case === 'switchNilext') return 'it switches the mode nilext, which only a leader may';
          if (body.$case === 'startTerm') return 'it starts a term, which only a leader may';
          if (body.$case === 'markTimes') return 'it has marks of time, which only a leader may make';
          validateCommand(body);
        }
      }
      return null;
    } catch (error) {
      if (error instanceof StoreError) return `it has an invalid command: ${error.message}`;
      return `it has a command that this release cannot read: ${messageOf(error)}`;
    }
  }

  #report({ from, type }: Message, fault: string): void {
    const { clock, logger, nameOf } = this.#options;
    const nowMs = clock.monotonicMs();
    if (nowMs < (this.#silentUntilMs.get(from) ?? 0)) return;
    this.#silentUntilMs.set(from, nowMs + warningPauseMs);
    const name = nameOf(from);
    logger.warn({ from: name, type }, `refused a message from ${name} (${type}): ${fault}`);
  }
}
