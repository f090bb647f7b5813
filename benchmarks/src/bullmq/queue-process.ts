import { requestTimeoutMs } from '../peers/clients/store-client.ts';
import { OrderProcess } from '../peers/load/order-process.ts';
import type { Order, Orders } from './queue-main.ts';

/** The process of a producer or of a worker. */
export class QueueProcess extends OrderProcess<Order, unknown> {
  constructor(name: string, signal: AbortSignal) {
    super(name, signal, new URL('./queue-main.ts', import.meta.url), ['--expose-gc']);
  }

  call<Name extends keyof Orders>(name: Name, ...args: Parameters<Orders[Name]>): ReturnType<Orders[Name]> {
    return this.send({ name, args }, 5 * requestTimeoutMs) as ReturnType<Orders[Name]>;
  }
}
