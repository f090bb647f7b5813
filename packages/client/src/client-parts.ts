import { isBytes } from '@quorate/protocol/realms';
import { FastWriter } from './batching/fast-writer.ts';
import { GetBatcher } from './batching/get-batcher.ts';
import { putCall } from './batching/put-batch.ts';
import { PutBatcher } from './batching/put-batcher.ts';
import { type Bytes, toBytes } from './bytes.ts';
import { Caller } from './calls/caller.ts';
import type { Settings } from './client-options.ts';
import { probedKey } from './endpoints/probe.ts';
import { toPutResult } from './keys/operation.ts';
import { WatchPool, type WatchSource } from './keys/watch/watch-pool.ts';
import { NamespaceCaller } from './namespaces/namespace-caller.ts';
import { NamespaceWatches } from './namespaces/namespace-watches.ts';
import { findPrefixProblem } from './namespaces/prefix-end.ts';
import { wholeFastWrite, wholePut } from './namespaces/rewriting.ts';
import { describeType, QuorateError } from './quorate-error.ts';

/** What a client shares with all its namespaces. */
type Shared = {
  readonly gets: GetBatcher;
  readonly puts: PutBatcher;
  readonly fastWriter: FastWriter;
  readonly watches: WatchPool;
};

/**
 * The objects through which a client's reads, writes and watches reach the cluster. In a namespace, each adds the
 * prefix to the keys.
 */
export class ClientParts {
  readonly caller: Caller;
  readonly gets: Pick<GetBatcher, 'get'>;
  readonly puts: Pick<PutBatcher, 'put'>;
  readonly fastWriter: Pick<FastWriter, 'write' | 'close'>;
  readonly watches: WatchSource;
  readonly #shared: Shared;

  private constructor(caller: Caller, shared: Shared, own: Pick<ClientParts, keyof Shared>) {
    this.caller = caller;
    this.gets = own.gets;
    this.puts = own.puts;
    this.fastWriter = own.fastWriter;
    this.watches = own.watches;
    this.#shared = shared;
  }

  static of(settings: Settings): ClientParts {
    const caller = new Caller(settings);
    const puts = new PutBatcher(caller);
    const shared = {
      gets: new GetBatcher(caller),
      puts,
      fastWriter: new FastWriter(caller, puts),
      watches: new WatchPool(caller),
    };
    return new ClientParts(caller, shared, shared);
  }

  /** Creates the parts of a namespace. The parent keeps no reference to them. */
  below(prefix: Bytes): ClientParts {
    if (typeof prefix !== 'string' && !isBytes(prefix)) {
      const message = `the prefix of a namespace must be a string or a Uint8Array, got ${describeType(prefix)}`;
      throw new QuorateError('invalid-argument', message, { hint: "Write client.namespace('shop/')." });
    }
    const problem = isBytes(prefix) ? null : findPrefixProblem('namespace', prefix, (namespace) => namespace);
    if (problem !== null) throw new QuorateError('invalid-argument', problem);
    const caller = new NamespaceCaller(this.caller, toBytes(prefix));
    const { gets, puts, fastWriter, watches } = this.#shared;
    // The probe reads a key inside the namespace, because the user may have no permissions outside it.
    caller.sender.repair.probedKey = caller.wholeKey(probedKey);
    return new ClientParts(caller, this.#shared, {
      gets: {
        get: (key, options) =>
          caller.run(() => gets.get(caller.wholeKey(key), options, caller.prefix.bytes.length)),
      },
      puts: {
        put: (request, options) =>
          // A put with `prevKv` is never batched, and its result has a key from which the prefix must be removed.
          request.prevKv
            ? caller.callFor(putCall(request), options, toPutResult)
            : caller.run(() => puts.put(wholePut(caller.prefix, request), options)),
      },
      fastWriter: {
        write: (write, options) =>
          caller.run(() => fastWriter.write(wholeFastWrite(caller.prefix, write), options)),
        close: () => undefined,
      },
      watches: new NamespaceWatches(caller, watches),
    });
  }
}
