// The process of one system's load. It obeys one order at a time, and ends with its parent.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { Session } from 'node:inspector/promises';
import { obeyOrders } from './order-process.ts';
import type { Order, TurnResult } from './orders.ts';
import { StoreLoad } from './store-load.ts';

const profiler = new Session();
let load: StoreLoad | null = null;

async function obey(order: Order): Promise<TurnResult | null> {
  switch (order.kind) {
    case 'prepare':
      load = new StoreLoad(order.plan);
      await load.fill();
      return null;
    case 'turn':
      assert(load !== null, 'the load is not prepared');
      return load.run(order.turn);
    case 'start-profile':
      profiler.connect();
      await profiler.post('Profiler.enable');
      await profiler.post('Profiler.start');
      return null;
    case 'save-profile':
      await writeFile(order.file, JSON.stringify((await profiler.post('Profiler.stop')).profile));
      profiler.disconnect();
      return null;
  }
}

obeyOrders(obey);
