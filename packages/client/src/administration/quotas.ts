import { quotaPrefixMaxBytes, quotasService, quotasVersion } from '@quorate/protocol';
import { type Bytes, decodeText, toBytes } from '../bytes.ts';
import { type CallOptions, callOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { timeLimitOf } from '../calls/prepared-call.ts';
import { NamespaceCaller } from '../namespaces/namespace-caller.ts';
import { isGiven, OptionNames } from '../options/option-names.ts';
import { describeArgument, QuorateError, type QuorateErrorCode, restate } from '../quorate-error.ts';

/** The limits of a prefix. At least one must be given. With a limit of 0, the prefix can only shrink. */
export type QuotaLimits = {
  /** The most bytes of live keys and their values. A key counts in full, with the prefix of its namespace. */
  readonly maxBytes?: number | null | undefined;
  /** The most live keys. */
  readonly maxKeys?: number | null | undefined;
};

/** The limits of a prefix, and what its live keys use. */
export type Quota = {
  readonly prefix: Uint8Array;
  /** The prefix, decoded as UTF-8. */
  readonly prefixText: string;
  /** Null if the bytes are not limited. */
  readonly maxBytes: number | null;
  /** Null if the keys are not limited. */
  readonly maxKeys: number | null;
  readonly bytes: number;
  readonly keys: number;
  /** True until the first count has ended. Meanwhile `bytes` and `keys` are too low, and writes may exceed the limits. */
  readonly isCounting: boolean;
};

const { methods } = quotasService;
const countTimeoutMs = 300_000;
const [pollMinMs, pollMaxMs] = [10, 500];

const limitNames = new OptionNames<QuotaLimits>(
  { maxBytes: true, maxKeys: true },
  {
    spellings: { maxBytes: ['bytes', 'size', 'maxSize'], maxKeys: ['keys', 'count', 'maxCount'] },
    notes: { timeoutMs: 'Give it in the next argument.', signal: 'Give it in the next argument.' },
  },
);

const needsVersion = `quotas need Quorate with cluster version ${quotasVersion}`;
const messages: Partial<Record<QuorateErrorCode, string>> = {
  unimplemented: `${needsVersion}, and the server has no quotas`,
  'cluster-version-too-low': `${needsVersion}, and the cluster has a lower one`,
};

/**
 * Limits the live keys below prefixes: `client.quotas`. A write that would grow a prefix beyond a limit rejects with
 * `quota-exceeded`. In a namespace, prefixes are relative to it, and the empty prefix means the namespace itself.
 *
 * Every method rejects with `cluster-version-too-low` below cluster version 7, and with `unimplemented` on a server
 * that has no quotas.
 */
export class Quotas {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  /**
   * Sets the limits of a prefix, and replaces both earlier ones. Only root may. No key is deleted, even if the prefix is
   * above a limit already. The full prefix has 1 to 256 bytes, and a cluster has at most 1,024 quotas.
   *
   * Resolves when the existing keys are counted, because only then do the limits hold exactly. That wait ends after
   * `timeoutMs`, five minutes by default. The quota stays set if the wait fails, and it is safe to call `set` again.
   */
  async set(prefix: Bytes, limits: QuotaLimits, options: CallOptions = {}): Promise<Quota> {
    limitNames.check('quotas.set', limits);
    callOptions.check('quotas.set', options, arguments[3]);
    const request = { prefix: this.#checkedPrefix(prefix), ...checkedLimits(limits || {}) };
    const { settings } = this.#caller;
    const { deadlineMs } = timeLimitOf({ timeoutMs: options.timeoutMs ?? countTimeoutMs }, settings);
    await this.#caller.write(methods.set, request, options).catch(explain);
    return this.#counted(request.prefix, deadlineMs, options.signal).catch((error: unknown) => {
      if (!(error instanceof QuorateError)) throw error;
      // The outcome `none` would say that nothing has changed.
      const message = `the quota was set, but the wait for its first count failed: ${error.message}`;
      throw restate(error, message, 'unknown');
    });
  }

  /**
   * Lists the quotas of the prefixes that the user may read, sorted by prefix. A namespace lists its own quota and those
   * inside it. A quota of a shorter prefix limits the namespace too, but only the parent lists it.
   */
  async list(options: CallOptions = {}): Promise<readonly Quota[]> {
    callOptions.check('quotas.list', options, arguments[1]);
    return this.#listBelow(new Uint8Array(), options);
  }

  /** Removes the quota of a prefix, and none of its keys. Only root may. Resolves to false if there was no such quota. */
  async remove(prefix: Bytes, options: CallOptions = {}): Promise<boolean> {
    callOptions.check('quotas.remove', options, arguments[2]);
    const request = { prefix: this.#checkedPrefix(prefix) };
    return (await this.#caller.write(methods.remove, request, options).catch(explain)).removed;
  }

  #checkedPrefix(prefix: Bytes): Uint8Array {
    const bytes = Uint8Array.from(toBytes(prefix));
    const { length } = this.#caller instanceof NamespaceCaller ? this.#caller.prefix.before(bytes) : bytes;
    if (length >= 1 && length <= quotaPrefixMaxBytes) return bytes;
    const message = `the prefix of a quota must have 1 to ${quotaPrefixMaxBytes} bytes, got ${length}`;
    const hint = "The members' option quota-backend-bytes limits the whole store.";
    throw new QuorateError('invalid-argument', message, length === 0 ? { hint } : {});
  }

  async #listBelow(prefix: Uint8Array, options: CallOptions): Promise<readonly Quota[]> {
    const { quotas } = await this.#caller.read(methods.list, { prefix }, options).catch(explain);
    return quotas.map((quota) => ({
      prefix: quota.prefix,
      prefixText: decodeText(quota.prefix),
      maxBytes: quota.maxBytes ?? null,
      maxKeys: quota.maxKeys ?? null,
      bytes: quota.bytes,
      keys: quota.keys,
      isCounting: quota.isCounting,
    }));
  }

  async #counted(prefix: Uint8Array, deadlineMs: number, signal: AbortSignal | undefined): Promise<Quota> {
    const { settings, sender } = this.#caller;
    const leftMs = (): number => Math.ceil(deadlineMs - settings.clock.nowMs());
    for (let pauseMs = pollMinMs; leftMs() > 0; pauseMs = Math.min(2 * pauseMs, pollMaxMs)) {
      const timeoutMs = Math.max(1, Math.min(leftMs(), settings.timeoutMs));
      const [quota] = await this.#listBelow(prefix, { timeoutMs, signal });
      if (quota?.prefix.length !== prefix.length)
        throw new QuorateError('failed-precondition', 'the quota was removed meanwhile');
      if (!quota.isCounting) return quota;
      await sender.pauses.wait(Math.max(1, Math.min(pauseMs, leftMs())), signal);
    }
    throw new QuorateError('deadline-exceeded', 'the count did not end in time', {
      hint: 'The cluster goes on counting. Set the quota again to wait for the end.',
    });
  }
}

function checkedLimits({ maxBytes, maxKeys }: QuotaLimits): Record<keyof QuotaLimits, number | undefined> {
  if (!isGiven(maxBytes) && !isGiven(maxKeys)) {
    const hint = 'To lift all limits of a prefix, call quotas.remove.';
    throw new QuorateError('invalid-argument', 'a quota needs maxBytes, maxKeys or both', { hint });
  }
  return { maxBytes: checkedLimit('maxBytes', maxBytes), maxKeys: checkedLimit('maxKeys', maxKeys) };
}

function checkedLimit(name: string, limit: number | null | undefined): number | undefined {
  if (!isGiven(limit)) return undefined;
  if (Number.isSafeInteger(limit) && limit >= 0) return limit;
  const message = `${name} must be a whole number from 0 to 2^53 - 1, got ${describeArgument(limit)}`;
  throw new QuorateError('invalid-argument', message);
}

function explain(error: unknown): never {
  if (!(error instanceof QuorateError)) throw error;
  if (error.code === 'permission-denied')
    throw Object.assign(restate(error, error.message), {
      hint: 'Only a user with the role root may set or remove quotas.',
    });
  const message = messages[error.code];
  throw message === undefined ? error : restate(error, message);
}
