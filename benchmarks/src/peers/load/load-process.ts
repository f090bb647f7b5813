import assert from 'node:assert/strict';
import { requestTimeoutMs } from '../clients/store-client.ts';
import { OrderProcess } from './order-process.ts';
import type { Order, Turn, TurnResult } from './orders.ts';

/** A process for one system's client, so that the libraries share no heap and no compiled code. Its disposal ends it. */
export class LoadProcess extends OrderProcess<Order, TurnResult | null> {
  constructor(name: string, signal: AbortSignal) {
    super(name, signal, new URL('./load-main.ts', import.meta.url));
  }

  async run(turn: Turn): Promise<TurnResult> {
    const result = await this.order({ kind: 'turn', turn });
    assert(result !== null);
    return result;
  }

  order(order: Order): Promise<TurnResult | null> {
    return this.send(order, (order.kind === 'turn' ? order.turn.durationMs : 0) + 2 * requestTimeoutMs);
  }
}
