export type { HttpExchange } from './server/http-exchange.ts';
export { breakOff } from './server/server-call.ts';
