import { type Leadership, type Lock, QuorateError } from '@quorate/client';
import { guardKey } from '@quorate/client/internal';
import { tellBesideChild } from '../child-command.ts';
import { messageOf } from '../cli-error.ts';
import type { Context } from '../context.ts';

/** Notices that a lock or a leadership is lost. Its lease alone does not tell that somebody has deleted the key. */
export class OwnershipLoss implements AsyncDisposable {
  readonly signal: AbortSignal;
  readonly #end = new AbortController();
  readonly #guarding: Promise<void>;

  constructor(owner: Lock | Leadership, context: Context) {
    const deletion = new AbortController();
    this.signal = AbortSignal.any([owner.lost, deletion.signal]);
    const stop = AbortSignal.any([owner.lost, this.#end.signal]);
    this.#guarding = guardKey(owner, stop).catch((error: unknown) => {
      if (stop.aborted) return;
      if (error instanceof QuorateError && error.code === 'not-owner') deletion.abort(error);
      else tellBesideChild(context, `a deletion of the owner's key will not be noticed: ${messageOf(error)}`);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#end.abort();
    await this.#guarding;
  }
}
