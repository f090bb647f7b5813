/**
 * Publishes the calls of public methods, with the same events as `TracingChannel.tracePromise`. That method is not
 * used, because it would put each result into the message, and does not support iterators.
 */
import {
  type Activity,
  asyncEnd,
  asyncStart,
  during,
  end,
  error,
  inBackground,
  isProgram,
  isTracing,
  start,
} from './call-context.ts';
import { namingErrors, type Rethrow } from './error-subjects.ts';
import { type TracedCall, toTracedError } from './messages.ts';

type Steps = AsyncGenerator<unknown, unknown, unknown>;
type Step = Promise<IteratorResult<unknown>>;
type Method = (this: unknown, ...values: unknown[]) => Promise<unknown> | Steps;

/**
 * Why a method is not published as a call:
 * - `no-call`: the method makes no request.
 * - `background`: the method returns an endless iterator, whose requests are background work.
 */
type Exception = 'no-call' | 'background';

/**
 * Wraps the methods of a class, so that they publish their calls and add their name to their errors. The methods of the
 * base class are wrapped too, and become the class's own. Each method must return a promise or an async generator,
 * unless it is listed in `exceptions`.
 */
export function traceMethods<Instance extends object>(
  { prototype }: { readonly prototype: Instance },
  prefix: string,
  exceptions: { readonly [Name in keyof Instance]?: Exception } = {},
): void {
  const base: object = Object.getPrototypeOf(prototype);
  const methods = {
    ...(base === Object.prototype ? {} : Object.getOwnPropertyDescriptors(base)),
    ...Object.getOwnPropertyDescriptors(prototype),
  };
  for (const [name, { value }] of Object.entries<PropertyDescriptor>(methods)) {
    const exception = exceptions[name as keyof Instance];
    if (typeof value !== 'function' || name === 'constructor' || exception === 'no-call') continue;
    const rethrow = namingErrors(prefix + name);
    const plain = wrap(value as Method, rethrow, null);
    const traced = exception === 'background' ? detached(name, plain) : published(prefix + name, plain);
    Object.defineProperty(prototype, name, {
      value: wrap(value as Method, rethrow, traced),
      configurable: true,
      writable: true,
    });
  }
}

/**
 * Wraps a method so that its errors go to `rethrow`. An iterator is returned unchanged, and must add the name to its
 * own errors. Without a subscriber, this is the only wrapper that runs. With one, the program's calls go to `traced`.
 */
function wrap(plain: Method, rethrow: Rethrow, traced: Method | null): Method {
  function method(this: unknown, first?: unknown, second?: unknown): ReturnType<Method> {
    // V8 allocates nothing for `arguments` that are only passed on by `apply`.
    if (traced !== null && isTracing() && isProgram())
      return traced.apply(this, arguments as unknown as unknown[]);
    const runsProgram = typeof first === 'function' || typeof second === 'function';
    try {
      const result = plain.apply(this, arguments as unknown as unknown[]);
      if (!('then' in result)) return result;
      return result.then(undefined, (thrown: unknown) => rethrow(thrown, this, first, runsProgram));
    } catch (thrown) {
      return rethrow(thrown, this, first, runsProgram);
    }
  }
  return Object.defineProperties(method, { name: { value: plain.name }, length: { value: plain.length } });
}

/** The methods that may run a callback several times, each with the index of the callback among its arguments. */
const workIndexes: Readonly<Record<string, number>> = { transact: 0, 'values.update': 1 };

function countingRuns(call: TracedCall, work: unknown): unknown {
  // Pass on anything but a function unchanged, so that the method refuses it.
  if (typeof work !== 'function') return work;
  return (...values: unknown[]): unknown => {
    call.runs = (call.runs ?? 0) + 1;
    return work(...values);
  };
}

function published(method: string, plain: Method): Method {
  const workIndex = workIndexes[method];
  return function (...values) {
    const call = new OpenCall(method);
    if (workIndex !== undefined) values[workIndex] = countingRuns(call.call, values[workIndex]);
    const label = method === 'transact' && (values[1] as { readonly label?: unknown } | undefined)?.label;
    if (typeof label === 'string') call.call.label = label;
    return start.runStores(call.call, () => {
      try {
        const result = during(call, () => plain.apply(this, values));
        return 'then' in result ? call.endWith(result) : aroundSteps(result, (step) => call.take(step));
      } catch (thrown) {
        call.fail(thrown);
        throw thrown;
      } finally {
        end.publish(call.call);
      }
    });
  };
}

function detached(name: string, plain: Method): Method {
  return function (...values) {
    return aroundSteps(plain.apply(this, values) as Steps, (step) => inBackground(name, step));
  };
}

/** Wraps each step of a generator, because a generator runs in the async context of whoever asks for its next item. */
function aroundSteps(steps: Steps, around: (step: () => Step) => Step): Steps {
  for (const name of ['next', 'return', 'throw'] as const) {
    const step: (value: unknown) => Step = steps[name].bind(steps);
    steps[name] = (value?: unknown) => around(() => step(value));
  }
  return steps;
}

class OpenCall implements Activity {
  readonly call: TracedCall;
  isEnded = false;

  constructor(method: string) {
    this.call = { method };
  }

  /** Returns a new promise, so that a rejection that the program ignores is still reported as unhandled. */
  endWith(result: Promise<unknown>): Promise<unknown> {
    return result.then(
      (value) => this.#settle(value),
      (thrown: unknown) => this.#reject(thrown),
    );
  }

  /** Runs one step of an iterator. The call ends with the last step. */
  take(step: () => Step): Step {
    if (this.isEnded) return step();
    return during(this, step).then(
      (item) => (item.done === true && !this.isEnded ? this.#settle(item) : item),
      (thrown: unknown) => this.#reject(thrown),
    );
  }

  fail(thrown: unknown): void {
    this.isEnded = true;
    this.call.error = toTracedError(thrown);
    error.publish(this.call);
  }

  #reject(thrown: unknown): never {
    if (this.isEnded) throw thrown;
    this.fail(thrown);
    throw this.#settle(thrown);
  }

  #settle<Value>(value: Value): Value {
    this.isEnded = true;
    asyncStart.runStores(this.call, () => asyncEnd.publish(this.call));
    return value;
  }
}
