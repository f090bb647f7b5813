import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';

type Answer<Result> = { readonly result: Result } | { readonly error: string };

/** A child process that calls `obeyOrders`. Give it one order at a time. Its disposal ends it. */
export class OrderProcess<Order extends object, Result> implements AsyncDisposable {
  readonly #name: string;
  readonly #signal: AbortSignal;
  readonly #child: ChildProcess;
  readonly #ended: Promise<Answer<Result>>;

  constructor(name: string, signal: AbortSignal, main: URL, nodeFlags: readonly string[] = []) {
    this.#name = name;
    this.#signal = signal;
    this.#child = fork(main, {
      execArgv: [...process.execArgv, ...nodeFlags],
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    });
    this.#ended = once(this.#child, 'exit').then(
      ([code, signal]) => ({ error: `its process ended with ${code ?? signal}` }),
      (error: unknown) => ({ error: String(error) }),
    );
  }

  /** Rejects if the order fails, the process ends or hangs, or the run is interrupted. */
  async send(order: Order, timeoutMs: number): Promise<Result> {
    const signal = AbortSignal.any([this.#signal, AbortSignal.timeout(timeoutMs)]);
    const answered = once(this.#child, 'message', { signal }).then(
      ([message]) => message as Answer<Result>,
      (error: unknown) => ({
        error: signal.aborted ? `no answer within ${timeoutMs / 1000} s` : String(error),
      }),
    );
    this.#child.send(order);
    const answer = await Promise.race([answered, this.#ended]);
    if ('error' in answer) throw new Error(`the load of ${this.#name} failed: ${answer.error}`);
    return answer.result;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#ended;
  }
}

/** Answers the orders of the parent's `OrderProcess`, and ends this process with its parent. */
export function obeyOrders<Order, Result>(obey: (order: Order) => Promise<Result>): void {
  const answer = (message: Answer<Result>): unknown => process.send?.(message);
  process.on('disconnect', () => process.exit());
  process.on('message', (order: Order) => {
    obey(order).then(
      (result) => answer({ result }),
      (error: unknown) => answer({ error: String(error) }),
    );
  });
}
